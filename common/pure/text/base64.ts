import { unlessThrown } from '../errors.ts';

/**
 * Decodes base64 as Go does: it needs its padding, and may have line breaks but no other white
 * space. Undefined for any other text.
 */
export function decodeBase64(encoded: string): Uint8Array | undefined {
  const text = encoded.replaceAll(/[\r\n]/g, '');
  if (text.length % 4 !== 0 || /\s/.test(text)) return undefined;
  return unlessThrown(() => Uint8Array.fromBase64(text));
}
