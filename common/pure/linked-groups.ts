/** Splits the items into groups, so that two items with a common link are in one group. The order of the items stays. */
export function linkedGroups<Item>(
  items: readonly Item[],
  linksOf: (item: Item) => readonly string[],
): readonly (readonly Item[])[] {
  const links = new Map(items.map((item) => [item, linksOf(item)]));
  const byLink = Map.groupBy(
    [...links].flatMap(([item, all]) => all.map((link) => ({ item, link }))),
    ({ link }) => link,
  );
  const firsts = new Map<Item, Item>();
  for (const first of items) {
    if (firsts.has(first)) continue;
    const group = new Set([first]);
    for (const item of group) {
      firsts.set(item, first);
      for (const link of links.get(item) ?? [])
        for (const other of byLink.get(link) ?? []) group.add(other.item);
    }
  }
  return [...Map.groupBy(items, (item) => firsts.get(item)).values()];
}
