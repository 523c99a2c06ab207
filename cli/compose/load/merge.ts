import { childShape, distinct, free, type Shape } from './shape.ts';
import { isList, isMapping, mapChildren, type Tree } from './tree.ts';

/** Merges the long form of a later file, or of a service that extends another, into an earlier one. */
export function mergeTrees(earlier: Tree | undefined, later: Tree, shape: Shape): Tree {
  if (earlier === undefined || later.replaces === true) return later;
  const special = shape.merge?.(earlier, later);
  if (special !== undefined) return special;
  if (later.value === null && earlier.value !== undefined) return earlier;
  if (isList(earlier.value) && isList(later.value)) {
    const known = new Set(shape.identity === undefined ? earlier.value.map(contentOf) : []);
    const added = later.value.filter((item) => !known.has(contentOf(item)));
    return { ...later, value: distinct([...earlier.value, ...added], shape) };
  }
  if (!isMapping(earlier.value) || !isMapping(later.value)) return later;
  const entries = new Map(earlier.value);
  for (const [key, child] of later.value)
    entries.set(key, mergeTrees(entries.get(key), child, childShape(shape, key) ?? free));
  return { ...later, value: entries };
}

/** Equal for equal values. */
function contentOf({ value }: Tree): string {
  if (isList(value)) return `[${value.map(contentOf).join(',')}]`;
  if (!isMapping(value)) return JSON.stringify(String(value));
  return `{${[...value]
    .map(([key, child]) => `${key}:${contentOf(child)}`)
    .sort()
    .join(',')}}`;
}

/** For values that a later file replaces whole. */
export function laterWins(_: Tree, later: Tree): Tree {
  return later;
}

/** Removes the effect of `!reset` and `!override` on further merges, and the keys that were reset. */
export function settled(tree: Tree): Tree {
  let kept: Map<string, Tree> | undefined;
  if (isMapping(tree.value))
    for (const [key, { replaces, value }] of tree.value)
      if (replaces === true && value === undefined) (kept ??= new Map(tree.value)).delete(key);
  const result = mapChildren(kept ? { ...tree, value: kept } : tree, settled);
  return result.replaces === true ? { ...result, replaces: false } : result;
}
