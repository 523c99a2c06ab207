import { crc32 } from './crc.ts';
import { encodeUtf8 } from './utf8.ts';

/** Eight hex digits that keep shortened names apart. Clusters store such names: never change the rule. */
export function nameChecksum(text: string): string {
  return crc32(encodeUtf8(text)).toString(16).padStart(8, '0');
}
