const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';

/** `bytes` as base64 with padding (RFC 4648, section 4). */
export function encodeBase64(bytes: Uint8Array): string {
  let text = '';
  for (let index = 0; index < bytes.length; index += 3) {
    const rest = bytes.length - index;
    const group =
      ((bytes[index] ?? 0) << 16) | ((bytes[index + 1] ?? 0) << 8) | (bytes[index + 2] ?? 0);
    text += alphabet.charAt(group >>> 18) + alphabet.charAt((group >>> 12) & 63);
    text += rest > 1 ? alphabet.charAt((group >>> 6) & 63) : '=';
    text += rest > 2 ? alphabet.charAt(group & 63) : '=';
  }
  return text;
}

/** Decodes base64 with padding; undefined for any other text. Line breaks are ignored, as Go's decoder ignores them. */
export function decodeBase64(encoded: string): Uint8Array | undefined {
  const text = encoded.replaceAll(/[\r\n]/g, '');
  if (text.length % 4 !== 0) return undefined;
  const digits = text.replace(/={1,2}$/, '');
  const bytes = new Uint8Array(Math.floor((digits.length * 3) / 4));
  let bits = 0;
  for (let index = 0; index < digits.length; index += 1) {
    const value = alphabet.indexOf(digits.charAt(index));
    if (value < 0) return undefined;
    bits = (bits << 6) | value;
    // Every digit but the first of a group of four completes a byte.
    const place = index % 4;
    if (place > 0) bytes[Math.floor((index * 3) / 4)] = bits >>> (6 - 2 * place);
  }
  return bytes;
}
