// The shapes of single values, and of lists and mappings of them.
import { parseByteSize } from '../../../common/pure/text/byte-size.ts';
import { parseDuration, formatDuration } from '../../../common/pure/time/duration.ts';
import { laterWins } from './merge.ts';
import { resolvePath } from './posix-path.ts';
import { kindOf, type Reading, type Shape } from './shape.ts';
import { suggestion } from './suggestion.ts';
import {
  entriesOf,
  isList,
  isMapping,
  isScalar,
  type Plain,
  refuse,
  type Scalar,
  textAt,
  type Tree,
  treeOf,
} from './tree.ts';
import { integerValue, scalarText } from './yaml-scalars.ts';

/** Keeps a value in the model even if it is zero, because that differs from its absence. */
export function kept(shape: Shape): Shape {
  return { ...shape, keepsZero: true };
}

/** Refuses unquoted numbers, because YAML would turn `1.10` into `1.1`. */
function textOf(value: Scalar): string {
  return typeof value === 'string' ? value : refuse('it must be text; put it in quotes');
}

export const text: Shape = { scalar: textOf };
export const anyText: Shape = { scalar: scalarText };

export function matching(pattern: RegExp, description: string): Shape {
  return {
    scalar: (value) => (pattern.test(textOf(value)) ? value : refuse(`it must be ${description}`)),
  };
}

export function oneOf(...words: string[]): Shape {
  const refusal = `it must be one of ${words.join(', ')}`;
  return {
    scalar: (value) =>
      words.includes(String(value)) ? value : refuse(refusal + suggestion(String(value), words)),
  };
}

/** Reads a boolean in any spelling that Compose accepts. */
export function flagOf(value: unknown): boolean | undefined {
  const word = typeof value === 'string' || typeof value === 'boolean' ? String(value) : '';
  if (/^(?:true|yes|y|on)$/i.test(word)) return true;
  return /^(?:false|no|n|off)$/i.test(word) ? false : undefined;
}

export const flag: Shape = {
  scalar: (value) => flagOf(value) ?? refuse('it must be true or false'),
};

export function integerIn(min: number, max: number): Shape {
  const range = max === Infinity ? `of at least ${min}` : `from ${min} to ${max}`;
  const refusal = `it must be a whole number${min === -Infinity ? '' : ` ${range}`}`;
  return {
    scalar: (value) => {
      const number = /^[-+]?\d+$/.test(String(value)) ? Number(value) : NaN;
      return number >= min && number <= max ? number : refuse(refusal);
    },
  };
}

export const integer: Shape = integerIn(-Infinity, Infinity);
export const count: Shape = integerIn(0, Infinity);

export const decimal: Shape = {
  scalar: (value) =>
    /^[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?$/i.test(String(value))
      ? Number(value)
      : refuse('it must be a number'),
};

export const bytes: Shape = {
  scalar: (value) => {
    const amount = String(value).replace(/^\+?[\d.]+(?:e[-+]?\d+)?/i, (all) => String(Number(all)));
    const size = amount === '-1' ? -1 : parseByteSize(amount);
    return size ?? refuse('it must be a size such as 512m or 2g');
  },
  present: (size) => (size === 0 ? undefined : JSON.stringify(size)),
};

export const duration: Shape = {
  scalar: (value) =>
    formatDuration(
      parseDuration(String(value).replace(/^\+/, '').replaceAll('\u03BC', 'u')) ??
        refuse('it must be a duration with a unit, such as 30s or 1m30s'),
    ),
};

/** A duration for which zero is the same as none. */
export const period: Shape = { ...duration, present: (value) => (value === '0s' ? '' : value) };

/** A number of microseconds, which may be written as a duration. */
export const microseconds: Shape = {
  scalar: (value) =>
    /^[-+]?\d+$/.test(String(value))
      ? Number(value)
      : (parseDuration(String(value)) ?? refuse('it must be a number or a duration')) / 1000,
};

/** Permission bits. Text is octal, with or without a leading zero, unless it starts with `0x` or `0b`. */
export const fileMode: Shape = {
  scalar: (value) => {
    const mode =
      typeof value === 'string' ? integerValue(value.replace(/^(?=[1-9]|$)/, '0')) : value;
    return typeof mode === 'bigint' && mode >= 0n
      ? Number(mode)
      : refuse('it must be an octal mode such as 0440');
  },
};

/** Makes a path of the user's machine absolute. An absolute path stays as it is. */
export function localPath(path: string, { directory, home }: Reading): string {
  if (path.startsWith('/')) return path;
  if (path.startsWith('~') && home !== undefined) return resolvePath(home, `./${path.slice(1)}`);
  return resolvePath(directory, path);
}

export const path: Shape = { scalar: (value, reading) => localPath(textOf(value), reading) };

/** A build context: a path, unless it is a URL or names an image or a service. */
export function contextPath(value: string, reading: Reading): string {
  return /:\/\/|^(?:git@|github\.com\/|service:)/.test(value) ? value : localPath(value, reading);
}

export function listOf(item: Shape): Shape {
  return { item };
}

/** A list without repetitions. */
export function setOf(item: Shape): Shape {
  return { item, identity: (tree) => textAt(tree) };
}

/** Lets a single value stand for a list of one. */
export function oneOrMore(list: Shape): Shape {
  return {
    ...list,
    forms: 'a single value or a list',
    expand: (tree) => (isScalar(tree.value) ? { ...tree, value: [tree] } : tree),
  };
}

/** Lets a single value stand for what `parse` makes of it. */
export function withShortForm(shape: Shape, parse: (text: string) => Plain): Shape {
  return {
    ...shape,
    forms: `a single value or ${shape.item === undefined ? 'a mapping' : 'a list'}`,
    expand: (tree) =>
      isScalar(tree.value) ? treeOf(parse(scalarText(tree.value)), tree.origin) : tree,
  };
}

/** A mapping that may be written as a list, whose items `parse` splits into key and value. */
export function mappingOrList(entry: Shape, parse: (item: string) => [string, Plain]): Shape {
  const expand = (tree: Tree, { problems }: Reading): Tree => {
    if (!isList(tree.value)) return tree;
    const entries = new Map<string, Tree>();
    for (const { value, origin } of tree.value) {
      if (typeof value === 'string') {
        const [key, parsed] = parse(value);
        entries.set(key, treeOf(parsed, origin));
      } else if (value !== undefined) problems.error(origin, itemRefusal(value));
    }
    return { ...tree, value: entries };
  };
  return { entry, expand, forms: 'a mapping or a list' };
}

function itemRefusal(value: Tree['value']): string {
  if (isScalar(value)) return 'it must be text; put it in quotes';
  const advice = isMapping(value) ? '; remove the dash, or quote the whole item' : '';
  return `it must be text, but it is ${kindOf(value)}${advice}`;
}

/** Splits `KEY=VALUE`. The value of a bare key is null. */
export function splitPair(item: string): [string, string | null] {
  const equals = item.indexOf('=');
  return equals === -1 ? [item, null] : [item.slice(0, equals), item.slice(equals + 1)];
}

const variable: Shape = { ...anyText, isNullable: true, merge: laterWins };
const label: Shape = { ...variable, present: (value) => value ?? '' };

/** Variables. One without a value is null until it is looked up. */
export const variables: Shape = {
  ...mappingOrList(variable, splitPair),
  refine: (tree, { problems }) => {
    for (const [name, { origin }] of entriesOf(tree))
      if (/\s$/.test(name)) problems.error(origin, 'remove the space after the name');
    return tree;
  },
};
export const labels: Shape = mappingOrList(label, splitPair);
export const options: Shape = { entry: label };
