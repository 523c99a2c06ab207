// The values of a Compose project, each with the place where it was written.
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { KeyPath } from '../model.ts';

export interface Origin {
  /** An absolute path. */
  readonly file: string;
  readonly line?: number | undefined;
  /** The keys that lead to the value in its file, such as `services.web.ports[0]`. */
  readonly key?: string | undefined;
  /** A scalar before interpolation. Messages quote only this, so they reveal no variable's value. */
  readonly written?: string;
  /** The variables that the value was made from. */
  readonly reads?: readonly VariableRead[];
  /** The `env_file` from which an entry of `environment` comes. */
  readonly envFile?: string | undefined;
  /** Set for a key of the top-level `x-shoal` that an alias copies, wholly or in part. */
  readonly isAnchor?: boolean | undefined;
}

export interface VariableRead {
  readonly name: string;
  /** Undefined if the variable is not set. */
  readonly value: string | undefined;
  /** The text that has taken the place of an unset or empty variable, as in `${NAME:-text}`. */
  readonly fallback?: string;
  /** True for a name without a value, as in `environment: [NAME]`. Compose leaves it out if it is unset. */
  readonly isBare?: boolean;
  /** The name may be a part of a password with a dollar sign, so it must not be shown or recorded. */
  readonly isHidden?: boolean;
}

/** YAML's integers are `bigint`, which keeps their digits and tells them from floats. */
export type Scalar = string | number | bigint | boolean;
export type Mapping = ReadonlyMap<string, Tree>;

export interface Tree {
  /** Undefined if the value is reset, or its error has been reported. */
  readonly value: Scalar | null | readonly Tree[] | Mapping | undefined;
  readonly origin: Origin;
  /** Set by `!reset` and `!override`: the value replaces an earlier one instead of merging with it. */
  readonly replaces?: boolean;
}

/** Data without origins. */
export type Plain = Scalar | null | undefined | readonly Plain[] | PlainObject;
export interface PlainObject {
  readonly [key: string]: Plain;
}

export function isList(value: Tree['value']): value is readonly Tree[] {
  return Array.isArray(value);
}

export function isMapping(value: Tree['value']): value is Mapping {
  return value instanceof Map;
}

export function isScalar(value: Tree['value']): value is Scalar {
  return value !== undefined && typeof value !== 'object';
}

export function itemsOf(tree: Tree | undefined): readonly Tree[] {
  return isList(tree?.value) ? tree.value : [];
}

const noEntries: Mapping = new Map();

export function entriesOf(tree: Tree | undefined): Mapping {
  return isMapping(tree?.value) ? tree.value : noEntries;
}

export function treeAt(tree: Tree | undefined, ...path: KeyPath): Tree | undefined {
  let found = tree;
  for (const key of path)
    found = typeof key === 'number' ? itemsOf(found)[key] : entriesOf(found).get(key);
  return found;
}

export function textAt(tree: Tree | undefined, ...path: KeyPath): string | undefined {
  const value = treeAt(tree, ...path)?.value;
  return isScalar(value) ? String(value) : undefined;
}

/** Returns a copy of a mapping in which `key` has `value`, or is absent. */
export function withEntry(tree: Tree, key: string, value: Tree | undefined): Tree {
  const entries = new Map(entriesOf(tree));
  if (value === undefined) entries.delete(key);
  else entries.set(key, value);
  return { ...tree, value: entries };
}

/** Replaces each child of a list or mapping. Copies only what changes. */
export function mapChildren(tree: Tree, change: (child: Tree, key: string) => Tree): Tree {
  const { value } = tree;
  if (typeof value !== 'object' || value === null) return tree;
  if (isList(value)) {
    const items = value.map((item) => change(item, ''));
    return items.every((item, at) => item === value[at]) ? tree : withValue(tree, items);
  }
  let entries: Map<string, Tree> | undefined;
  value.forEach((child, key) => {
    const changed = change(child, key);
    if (changed !== child) (entries ??= new Map(value)).set(key, changed);
  });
  return entries === undefined ? tree : withValue(tree, entries);
}

export function withValue(tree: Tree, value: Tree['value']): Tree {
  return value === tree.value
    ? tree
    : { value, origin: tree.origin, replaces: tree.replaces === true };
}

/** Gives all of `plain` one origin. Undefined fields are left out. */
export function treeOf(plain: Plain, origin: Origin): Tree {
  if (typeof plain !== 'object' || plain === null) return { value: plain, origin };
  if (Array.isArray(plain))
    return { value: plain.map((item: Plain) => treeOf(item, origin)), origin };
  const given = Object.entries(plain).filter(([, value]) => value !== undefined);
  return { value: new Map(given.map(([key, value]) => [key, treeOf(value, origin)])), origin };
}

/** An error or a warning about a place in a project's files. */
export interface Diagnostic extends Partial<Pick<Origin, 'file' | 'line' | 'key'>> {
  readonly message: string;
}

/** Throws the error that `Problems.attempt` records. */
export function refuse(message: string): never {
  throw new ShoalError('invalidArgument', message);
}

/** Parsing a value takes several times as long as copying it. */
const written = { max: 50_000, text: 'the Compose files have more than 50,000 keys and values' };
const expanded = {
  max: 200_000,
  text: 'with its aliases, variables, includes, extends and env files expanded, the project has more than 200,000 values or 20 MB of text',
};
const charactersPerValue = 100;
const errorsMax = 200;

/** The steps of loading in which a project can grow. Each is counted by itself. */
type Step =
  | 'parse'
  | 'text'
  | 'alias'
  | 'env'
  | 'copy'
  | 'substitute'
  | 'read'
  | 'merge'
  | 'merged'
  | 'model'
  | 'trace';

/** The number of values that a text counts as. */
export function textSize(text: unknown): number {
  return typeof text === 'string' ? text.length / charactersPerValue : 0;
}

export function sizeOf({ value }: Tree): number {
  let size = 1 + textSize(value);
  if (isList(value)) for (const item of value) size += sizeOf(item);
  if (isMapping(value)) value.forEach((child, key) => (size += textSize(key) + sizeOf(child)));
  return size;
}

/** Collects the errors and warnings of one run, and ends a run that exceeds the limits. */
export class Problems {
  readonly errors: Diagnostic[] = [];
  readonly warnings: Diagnostic[] = [];
  /** The variables that are unset and have no default, each with its first use. */
  readonly unset: Map<string, Origin> = new Map();
  /** The variables whose `${NAME:?}` has failed. */
  readonly missing: Set<string> = new Set();
  readonly #seen = new Set<string>();
  readonly #counts = new Map<Step, number>();
  #errorsLeft = errorsMax;
  #isBounded = false;

  error(origin: Origin | undefined, message: string): void {
    if (this.#errorsLeft > 0) this.#add(this.errors, origin, message);
    this.#errorsLeft -= 1;
    if (this.#errorsLeft <= 0 && this.#isBounded) throw new ShoalError('cancelled', message);
  }

  /** Counts `size` values. Beyond the limit, records the run's last error. */
  count(step: Step, origin: Origin | undefined, size: number): void {
    const total = (this.#counts.get(step) ?? 0) + size;
    this.#counts.set(step, total);
    const { max, text } = step === 'parse' ? written : expanded;
    if (total <= max) return;
    this.#errorsLeft = Math.min(this.#errorsLeft, 1);
    this.error(origin, text);
  }

  /** Runs `load`. After the last error that a run may have, the outermost call returns undefined at once. */
  bounded<Result>(load: () => Result): Result | undefined {
    if (this.#isBounded) return load();
    this.#isBounded = true;
    try {
      return load();
    } catch (error) {
      if (isShoalError(error, 'cancelled')) return undefined;
      throw error;
    } finally {
      this.#isBounded = false;
    }
  }

  warn(origin: Origin | undefined, message: string): void {
    this.#add(this.warnings, origin, message);
  }

  /** Runs `step`. If it refuses, records the error and returns undefined. */
  attempt<Result>(origin: Origin | undefined, step: () => Result): Result | undefined {
    try {
      return step();
    } catch (error) {
      if (!isShoalError(error, 'invalidArgument')) throw error;
      this.error(origin, error.message);
      return undefined;
    }
  }

  /** An anchor's problem is reported once, however often the anchor is used. */
  #add(list: Diagnostic[], origin: Origin | undefined, message: string): void {
    const { written: _, reads: __, ...place } = origin ?? {};
    const id = [origin?.file, origin?.line, origin?.key?.split('.').at(-1), message].join('\n');
    if (!this.#seen.has(id)) list.push({ ...place, message });
    this.#seen.add(id);
  }
}
