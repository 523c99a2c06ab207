/** Number of trailing id characters that are hashed; they hold 51 random bits. */
const idChars = 10;

/**
 * Returns a 32-bit checksum of any row value. It detects bugs and is not cryptographic. The order
 * of fields and map keys does not matter.
 *
 * Default values (undefined, 0, '', false, an empty list) hash to 0, so a field added by a newer
 * version has no effect until it is set.
 */
export function contentChecksum(value: unknown): number {
  if (typeof value === 'number') return numberSum(value);
  if (typeof value === 'string') return textSum(value);
  if (typeof value === 'boolean') return value ? 1 : 0;
  return typeof value === 'object' && value !== null ? objectSum(value) : 0;
}

/** Checksum of a string, from index `from` on; 0 for the empty string. */
export function textSum(text: string, from = 0): number {
  if (text === '') return 0;
  let hash = 0x811c9dc5;
  for (let at = from; at < text.length; at += 1) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  }
  return spread(hash);
}

/** Checksum of a number; 0 for zero. */
export function numberSum(value: number): number {
  if (value === 0) return 0;
  return Number.isSafeInteger(value) ? placedNumber(0x811c9dc5, value) : textSum(String(value));
}

/** Checksum of an integer, seeded with `place`, the hash of its position; 0 for zero. */
export function placedNumber(place: number, value: number): number {
  if (value === 0) return 0;
  const high = Math.floor(value / 2 ** 32);
  return spread(Math.imul(place ^ (value | 0), 0x01000193) + Math.imul(high, 0x9e3779b1));
}

/**
 * Checksum of the last characters of an id. Ids are random, so those are enough to distinguish
 * them.
 */
export function idSum(id: string): number {
  return textSum(id, Math.max(0, id.length - idChars));
}

/** Combines a value's checksum with `place`, the hash of its position. A checksum of 0 stays 0. */
export function placedSum(place: number, value: number): number {
  return value === 0 ? 0 : mix(place, value);
}

/** Combines two hashes; the order matters. */
export function mix(first: number, second: number): number {
  return spread(Math.imul(first ^ 0x5bd1e995, 0x01000193) ^ second);
}

function objectSum(value: object): number {
  if (value instanceof Uint8Array) return bytesSum(value);
  if (Array.isArray(value)) return listSum(value);
  if (value instanceof Map) return value.size === 0 ? 0 : mapSum(value);
  let sum = 0;
  // An empty message hashes to a non-zero value, so it differs from an absent one.
  for (const name in value) {
    const held = contentChecksum(value[name as keyof typeof value]);
    if (held !== 0) sum = (sum + mix(textSum(name), held)) | 0;
  }
  return spread(sum ^ 0x27d4eb2f);
}

function mapSum(map: ReadonlyMap<unknown, unknown>): number {
  let sum = 0;
  for (const [key, held] of map) sum = (sum + mix(textSum(String(key)), contentChecksum(held))) | 0;
  return spread(sum ^ map.size);
}

function listSum(list: readonly unknown[]): number {
  if (list.length === 0) return 0;
  let hash = 0;
  for (const value of list) hash = mix(hash, contentChecksum(value));
  return mix(hash, list.length);
}

function bytesSum(bytes: Uint8Array): number {
  if (bytes.length === 0) return 0;
  let hash = 0x9e3779b9;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193);
  return spread(hash);
}

/** The MurmurHash3 finalizer (Appleby): every output bit depends on every input bit. */
export function spread(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
