import { crc32 } from 'node:zlib';

/** Eight hex digits that keep shortened names apart. Clusters store such names: never change the rule. */
export function nameChecksum(text: string): string {
  return crc32(text).toString(16).padStart(8, '0');
}
