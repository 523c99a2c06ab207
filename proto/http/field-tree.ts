import { isJsonObject, type JsonObject, type JsonValue } from '../../common/pure/text/json.ts';

interface Branch<Mark> {
  /** Child branches by lower-case field name; `*` matches every element of an array. */
  readonly children: Map<string, Branch<Mark>>;
  readonly marks: Mark[];
}

/**
 * A trie of JSON field paths, which finds any number of marked fields in one traversal.
 *
 * A path such as `Mounts.*.Type` starts at the root. Names match case-insensitively, as in
 * `JsonFields`.
 */
export class FieldTree<Mark> {
  readonly #root: Branch<Mark> = newBranch();

  constructor(fields: Iterable<readonly [path: string, mark: Mark]>) {
    for (const [path, mark] of fields) {
      let branch = this.#root;
      for (const step of path.toLowerCase().split('.')) {
        const next = branch.children.get(step) ?? newBranch();
        branch.children.set(step, next);
        branch = next;
      }
      branch.marks.push(mark);
    }
  }

  /** Calls `found` for each marked field that is present in `root`. */
  visit(root: JsonValue, found: (mark: Mark, value: JsonValue) => void): void {
    visit(this.#root, root, found);
  }

  /** Returns `root` without the marked fields, or the same object if it has none. */
  without(root: JsonValue): JsonValue {
    return without(this.#root, root);
  }
}

function newBranch<Mark>(): Branch<Mark> {
  return { children: new Map(), marks: [] };
}

function visit<Mark>(
  { children, marks }: Branch<Mark>,
  value: JsonValue,
  found: (mark: Mark, value: JsonValue) => void,
): void {
  for (const mark of marks) found(mark, value);
  if (children.size === 0) return;
  if (Array.isArray(value)) {
    const child = children.get('*');
    if (child !== undefined) {
      for (const item of value as readonly JsonValue[]) visit(child, item, found);
    }
  } else if (isJsonObject(value)) {
    for (const key of Object.keys(value)) {
      const child = children.get(key.toLowerCase());
      if (child !== undefined) visit(child, value[key] ?? null, found);
    }
  }
}

function without<Mark>({ children }: Branch<Mark>, value: JsonValue): JsonValue {
  if (children.size === 0) return value;
  if (Array.isArray(value)) {
    const child = children.get('*');
    const items = value as readonly JsonValue[];
    return child === undefined ? items : items.map((item) => without(child, item));
  }
  return isJsonObject(value) ? objectWithout(children, value) : value;
}

function objectWithout<Mark>(
  children: ReadonlyMap<string, Branch<Mark>>,
  value: JsonObject,
): JsonObject {
  const changed = new Map<string, JsonValue | undefined>();
  for (const key of Object.keys(value)) {
    const child = children.get(key.toLowerCase());
    if (child === undefined) continue;
    const before = value[key] ?? null;
    const after = child.marks.length > 0 ? undefined : without(child, before);
    if (after !== before) changed.set(key, after);
  }
  if (changed.size === 0) return value;
  const entries = Object.entries(value).flatMap(([key, item]): [string, JsonValue][] => {
    const now = changed.has(key) ? changed.get(key) : item;
    return now === undefined ? [] : [[key, now]];
  });
  return Object.fromEntries(entries);
}
