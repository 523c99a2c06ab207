import { childShape, distinct, free, type Shape } from './shape.ts';
import { isList, isMapping, mapChildren, type Tree } from './tree.ts';

/** Merges the long form of a later file, or of a service that extends another, into an earlier one. */
export function mergeTrees(earlier: Tree | undefined, later: Tree, shape: Shape): Tree {
  if (earlier === undefined || later.replaces === true) return later;
  if (shape.isReplaced?.(earlier, later) === true) return later;
  if (later.value === null && earlier.value !== undefined) return earlier;
  if (isList(earlier.value) && isList(later.value))
    return { ...later, value: distinct([...earlier.value, ...later.value], shape) };
  if (!isMapping(earlier.value) || !isMapping(later.value)) return later;
  const entries = new Map(earlier.value);
  for (const [key, child] of later.value)
    entries.set(key, mergeTrees(entries.get(key), child, childShape(shape, key) ?? free));
  return { ...later, value: entries };
}

/** Removes the effect of `!reset` and `!override` from a tree that is used in another place. */
export function settled(tree: Tree): Tree {
  const { value, origin } = mapChildren(tree, settled);
  if (!isMapping(value) || !isMapping(tree.value)) return { value, origin };
  const before = tree.value;
  const isReset = (key: string): boolean =>
    before.get(key)?.replaces === true && before.get(key)?.value === undefined;
  return { value: new Map([...value].filter(([key]) => !isReset(key))), origin };
}
