// The vocabulary of the table of keys, and the check of a file's values against it.
import { suggestion } from './suggestion.ts';
import {
  isList,
  isMapping,
  isScalar,
  mapChildren,
  type Mapping,
  type Plain,
  type PlainObject,
  type Problems,
  refuse,
  type Scalar,
  type Tree,
  withValue,
} from './tree.ts';

/** What reading a value needs to know about its file. */
export interface Reading {
  readonly problems: Problems;
  /** Relative paths start here. */
  readonly directory: string;
  readonly home: string | undefined;
  /** Collects the sources of mounts that were relative, as absolute paths. */
  readonly relativeSources: Set<string>;
}

/** Describes one key: its long form, its short forms, how files merge it and how the model shows it. */
export interface Shape {
  /** Checks and normalises a scalar. */
  readonly scalar?: (value: Scalar, reading: Reading) => Scalar;
  /** A list of these. */
  readonly item?: Shape;
  /** A mapping with these keys, and any that start with `x-`. */
  readonly fields?: Readonly<Record<string, Shape>>;
  /** A mapping from names of the user's choice to these. */
  readonly entry?: Shape;
  /** Any value. */
  readonly isFree?: boolean;
  readonly isNullable?: boolean;
  /** Rewrites a short form as the long form. The short form of a list's item may stand for several. */
  readonly expand?: (tree: Tree, reading: Reading) => Tree;
  /** Checks or adjusts the long form after its parts have been read. */
  readonly refine?: (tree: Tree, reading: Reading) => Tree;
  /** The accepted forms, for errors, if they are more than the long form. */
  readonly forms?: string;

  /** An item of a list replaces an earlier one with the same identity. */
  readonly identity?: (item: Tree) => string | undefined;
  /** Merges a later file's value into an earlier one. Undefined selects the usual rules. */
  readonly merge?: (earlier: Tree, later: Tree) => Tree | undefined;

  readonly required?: readonly string[];
  readonly defaults?: PlainObject;
  /** The model omits a field that is zero, false or empty, unless this is set. */
  readonly keepsZero?: boolean;
  /** Converts the merged value to the model's form. */
  readonly present?: (value: Plain) => Plain;
}

export const free: Shape = { isFree: true, isNullable: true, keepsZero: true };

/** The shape of the value that `key` has in a mapping. */
export function childShape({ fields, entry, isFree }: Shape, key: string): Shape | undefined {
  if (fields === undefined) return isFree === true ? free : entry;
  if (Object.hasOwn(fields, key)) return fields[key];
  return key.startsWith('x-') ? free : undefined;
}

/** Checks `tree`, reports its errors, and returns its long form. */
export function readTree(tree: Tree, shape: Shape, reading: Reading): Tree {
  if (tree.value === undefined || shape.isFree === true) return tree;
  reading.problems.count('read', tree.origin, 1);
  const value = reading.problems.attempt(tree.origin, () => {
    const long = shape.expand?.(tree, reading) ?? tree;
    if (isScalar(tree.value) && isList(long.value) && shape.fields !== undefined)
      return long.value.map((item) => readTree(item, shape, reading));
    if (long.value === null) return null;
    const read = withValue(tree, readValue(long, shape, reading));
    return (shape.refine?.(read, reading) ?? read).value;
  });
  return withValue(tree, value);
}

function readValue({ value }: Tree, shape: Shape, reading: Reading): Tree['value'] {
  const { scalar, item } = shape;
  if (isScalar(value) && scalar !== undefined) return scalar(value, reading);
  if (isMapping(value) && (shape.fields ?? shape.entry) !== undefined)
    return readEntries(value, shape, reading);
  if (isList(value) && item !== undefined) {
    const items = value.map((child) => readTree(child, item, reading));
    return distinct(
      items.flatMap((child) => (isList(child.value) ? child.value : [child])),
      shape,
    );
  }
  return refuse(mismatch(value, shape));
}

function mismatch(value: Tree['value'], { item, scalar, forms }: Shape): string {
  const long = item === undefined ? 'a mapping' : 'a list';
  return `it must be ${forms ?? (scalar === undefined ? long : 'a single value')}, but it is ${kindOf(value)}`;
}

/** Reports the keys that are still empty after merging, in which an empty key keeps an earlier value. */
export function withoutEmptyKeys(tree: Tree, shape: Shape, problems: Problems): Tree {
  if (tree.value === null && shape.isNullable !== true) {
    problems.error(tree.origin, mismatch(null, shape));
    return { ...tree, value: undefined };
  }
  return mapChildren(tree, (child, key) =>
    withoutEmptyKeys(child, shape.item ?? childShape(shape, key) ?? free, problems),
  );
}

export function kindOf(value: Tree['value']): string {
  if (isScalar(value)) return 'a single value';
  if (isList(value)) return 'a list';
  return isMapping(value) ? 'a mapping' : 'empty';
}

function readEntries(entries: Mapping, shape: Shape, reading: Reading): Mapping {
  const read = new Map<string, Tree>();
  for (const [key, child] of entries) {
    const known = childShape(shape, key);
    if (known !== undefined) read.set(key, readTree(child, known, reading));
    else {
      const hint = suggestion(key, Object.keys(shape.fields ?? {}));
      reading.problems.error(child.origin, `unknown key${hint}`);
    }
  }
  return read;
}

/** Keeps the last of the items with one identity, at the position of the first. */
export function distinct(items: readonly Tree[], { identity }: Shape): readonly Tree[] {
  const valid = items.filter((item) => item.value !== undefined);
  if (identity === undefined) return valid;
  return [...new Map(valid.map((item) => [identity(item) ?? item, item])).values()];
}
