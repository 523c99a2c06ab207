/** Number of items scanned per page of keys. */
const pageSize = 256;

/**
 * Yields the keys of `items` in pages, for `Decider.allKeys`. Skips items for which `keyOf` returns
 * undefined.
 */
export function* keyPages<Item>(
  items: Iterable<Item>,
  keyOf: (item: Item) => string | undefined,
): Generator<readonly string[]> {
  let keys: string[] = [];
  let looked = 0;
  for (const item of items) {
    const key = keyOf(item);
    if (key !== undefined) keys.push(key);
    looked += 1;
    if (looked % pageSize !== 0) continue;
    yield keys;
    keys = [];
  }
  if (keys.length > 0) yield keys;
}
