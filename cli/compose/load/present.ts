import { childShape, free, type Shape } from './shape.ts';
import { isList, isMapping, type Mapping, type Plain, type Problems, type Tree } from './tree.ts';

/** Converts a merged tree to the model's data, with defaults. Reports required keys that no file gave. */
export function presentTree(tree: Tree, shape: Shape, problems: Problems): Plain {
  const { value } = tree;
  let plain: Plain;
  if (isList(value)) plain = value.map((item) => presentTree(item, shape.item ?? free, problems));
  else if (isMapping(value)) {
    for (const key of shape.required ?? [])
      if (!value.has(key)) problems.error(tree.origin, `it needs the key "${key}"`);
    plain = presentEntries(value, shape, problems);
  } else plain = typeof value === 'bigint' ? Number(value) : value;
  return plain === undefined || shape.present === undefined ? plain : shape.present(plain);
}

function presentEntries(entries: Mapping, shape: Shape, problems: Problems): Plain {
  const shown = new Map(Object.entries(shape.defaults ?? {}));
  for (const [key, child] of entries) {
    const known = childShape(shape, key) ?? free;
    const value = presentTree(child, known, problems);
    if (value === undefined) continue;
    if (shape.fields === undefined || known.keepsZero === true || !isZero(value, known))
      shown.set(key, value);
    else if (typeof value === 'boolean') shown.delete(key);
  }
  return Object.fromEntries(shown);
}

function isZero(value: Plain, shape: Shape): boolean {
  if (typeof value !== 'object' || value === null) return !value;
  return shape.fields === undefined && Object.keys(value).length === 0;
}
