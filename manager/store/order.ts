/**
 * Compares strings by UTF-16 code unit, so that the order is the same on every manager regardless
 * of locale.
 */
export function compareText(left: string, right: string): number {
  if (left < right) return -1;
  return left > right ? 1 : 0;
}

/** Order of rows by id. */
export function compareIds(left: { readonly id: string }, right: { readonly id: string }): number {
  return compareText(left.id, right.id);
}
