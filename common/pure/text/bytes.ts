/** Joins `parts` into one new array. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const joined = new Uint8Array(length);
  let offset = 0;
  for (const part of parts) {
    joined.set(part, offset);
    offset += part.length;
  }
  return joined;
}

/**
 * Frees the memory of `bytes` immediately, leaving the array empty. Use it for large, short-lived
 * buffers: garbage collection frees them late and runs often, and fresh memory costs more than
 * processing it.
 */
export function freeBytes(bytes: Uint8Array): void {
  const { buffer, length } = bytes;
  if (length > 0 && buffer instanceof ArrayBuffer && length === buffer.byteLength)
    buffer.transfer(0);
}

/** True when both hold the same bytes. Not for secrets: it stops at the first difference. */
export function equalBytes(left: Uint8Array, right: Uint8Array): boolean {
  return left.length === right.length && left.every((byte, index) => byte === right[index]);
}
