import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  type LineCounter,
  type Node,
  type YAMLMap,
} from 'yaml';

import { suggestion } from './suggestion.ts';
import {
  isList,
  isMapping,
  type Origin,
  type Problems,
  refuse,
  textSize,
  type Tree,
} from './tree.ts';
import { plainValue } from './yaml-scalars.ts';
import { describeError, parseLeniently } from './yaml-syntax.ts';

const depthMax = 100;
const tooDeep = `it is nested more than ${depthMax} levels deep`;

/** Parses the documents of a YAML file and expands aliases and merge keys. Undefined after an error of syntax. */
export function parseYaml(text: string, file: string, problems: Problems): Tree[] | undefined {
  const check = (token: string, depth: number, isRepair = false): void => {
    if (depth > depthMax) refuse(tooDeep);
    if (isRepair) return;
    // A line `KEY: VALUE` has three tokens, and five of white space and the lexer's marks.
    problems.count('text', { file }, textSize(token));
    problems.count('parse', { file }, /^[^\s\p{Cc}#]/u.test(token) ? 0.5 : 0.08);
  };
  const parsed = problems.attempt({ file }, () => parseLeniently(text, check));
  if (parsed === undefined) return undefined;
  // Later errors of syntax mostly follow from the first.
  const {
    documents,
    lines,
    errors: [error],
  } = parsed;
  if (error !== undefined) {
    const { line, message } = describeError(parsed, error, text);
    problems.error({ file, line }, message);
    return undefined;
  }
  const expansion = new Expansion(file, lines, problems);
  const trees = documents.map((document) => expansion.expand(document));
  return trees.every((tree) => tree !== undefined) ? trees : undefined;
}

/** Converts the documents of one file to trees. */
class Expansion {
  readonly #file: string;
  readonly #lines: LineCounter;
  readonly #problems: Problems;
  readonly #targets = new Map<Alias, Node>();
  readonly #anchors = new Map<string, Node>();
  readonly #expanding = new Set<Alias>();
  /** The expanded size of each anchored node. */
  readonly #sizes = new Map<Node, number>();
  #depth = 0;

  constructor(file: string, lines: LineCounter, problems: Problems) {
    this.#file = file;
    this.#lines = lines;
    this.#problems = problems;
  }

  expand(document: Document): Tree | undefined {
    const origin = { file: this.#file, line: this.#lineOf(document.contents), key: '' };
    return this.#problems.attempt({ file: this.#file }, () => {
      this.#problems.count('alias', { file: this.#file }, this.#measure(document.contents));
      return this.#convert(document.contents, origin);
    });
  }

  /** Returns the expanded size of `node` without expanding it, and finds the target of each alias. */
  #measure(node: unknown): number {
    if (isPair(node)) return this.#measure(node.key) + this.#measure(node.value);
    if (!isNode(node)) return 0;
    if (isAlias(node)) {
      const target = this.#anchors.get(node.source);
      const size = target && this.#sizes.get(target);
      if (target !== undefined && size !== undefined) this.#targets.set(node, target);
      else {
        const cause = target
          ? 'is inside its own anchor'
          : `has no anchor before it${suggestion(node.source, this.#anchors.keys())}`;
        this.#problems.error(
          { file: this.#file, line: this.#lineOf(node) },
          `the alias *${node.source} ${cause}`,
        );
      }
      return size ?? 0;
    }
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, node);
    let size = 1;
    if (isScalar(node)) size += textSize(node.source);
    else for (const item of node.items) size += this.#measure(item);
    if (node.anchor !== undefined) this.#sizes.set(node, size);
    return size;
  }

  #convert(node: unknown, origin: Origin): Tree {
    if (isAlias(node)) {
      const target = this.#targets.get(node);
      this.#expanding.add(node);
      const tree = target && this.#convert(target, origin);
      this.#expanding.delete(node);
      return tree ?? { value: undefined, origin };
    }
    if (!isScalar(node) && !isSeq(node) && !isMap(node)) return { value: null, origin };
    if (node.tag === '!reset') return { value: undefined, origin, replaces: true };
    const replaces = node.tag === '!override';
    if (isScalar(node)) {
      const written = node.source ?? '';
      const isTyped = node.tag !== undefined && /:(?:int|float|bool|null)$/.test(node.tag);
      const isPlain = node.type === 'PLAIN' && (node.tag === undefined || written === '');
      const value = isPlain || isTyped ? plainValue(written) : written;
      return {
        value,
        origin: { file: origin.file, line: origin.line, key: origin.key, written },
        replaces,
      };
    }
    if (this.#depth >= depthMax) refuse(tooDeep);
    this.#depth += 1;
    const value = isMap(node) ? this.#entries(node, origin) : this.#items(node.items, origin);
    this.#depth -= 1;
    return { value, origin, replaces };
  }

  #items(items: readonly unknown[], { file, key }: Origin): Tree[] {
    return items
      .map((item, index) =>
        this.#convert(item, { file, line: this.#lineOf(item), key: `${key}[${index}]` }),
      )
      .filter((item) => item.value !== undefined);
  }

  #entries(map: YAMLMap, parent: Origin): Map<string, Tree> {
    const entries = new Map<string, Tree>();
    const inherited: (readonly Tree[])[] = [];
    for (const pair of map.items) {
      const keyNode = isAlias(pair.key) ? this.#targets.get(pair.key) : pair.key;
      const place = { file: parent.file, line: this.#lineOf(pair.key), key: parent.key };
      if (!isScalar(keyNode)) {
        this.#problems.error(place, 'a key must be text; quote a value that starts with {');
        continue;
      }
      const name = keyNode.source ?? '';

      if (name === '<<' && keyNode.type === 'PLAIN') {
        const merged = this.#convert(pair.value, place);
        inherited.push(isList(merged.value) ? merged.value : [merged]);
        continue;
      }
      const origin = { ...place, key: parent.key === '' ? name : `${parent.key}.${name}` };
      const first = entries.get(name)?.origin.line;
      if (first === undefined) {
        const tree = this.#convert(pair.value, origin);
        const isAnchor = parent.key === 'x-shoal' && this.#isCopied(keyNode, pair.value);
        entries.set(name, isAnchor ? { ...tree, origin: { ...tree.origin, isAnchor } } : tree);
      } else this.#problems.error(origin, `the key is already set in line ${first}`);
    }
    for (const { value, origin } of inherited.flat()) {
      if (isMapping(value)) {
        for (const [name, child] of value) if (!entries.has(name)) entries.set(name, child);
      } else if (value !== undefined)
        this.#problems.error(origin, '<< takes a mapping or a list of mappings');
    }
    return entries;
  }

  /** True if an alias copies some of an entry. The alias that is being expanded does not count. */
  #isCopied(key: Node, value: unknown): boolean {
    this.#problems.count('alias', { file: this.#file }, this.#targets.size / 100);
    const start = key.range?.[0] ?? 0;
    const end = (isNode(value) ? value : key).range?.[1] ?? 0;
    return [...this.#targets].some(
      ([alias, { range }]) =>
        !this.#expanding.has(alias) && (range?.[0] ?? 0) < end && start < (range?.[1] ?? 0),
    );
  }

  #lineOf(node: unknown): number {
    return this.#lines.linePos((node as Node | null)?.range?.[0] ?? 0).line;
  }
}
