import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  type LineCounter,
  type Node,
  visit,
  type YAMLMap,
} from 'yaml';

import { suggestion } from './suggestion.ts';
import { isList, isMapping, type Origin, type Problems, refuse, type Tree } from './tree.ts';
import { plainValue } from './yaml-scalars.ts';
import { lineOfError, parseLeniently } from './yaml-syntax.ts';

/** Limits of one file after its aliases are expanded. */
const valuesMax = 200_000;
const charactersMax = 16 * 1024 * 1024;
const depthMax = 100;

/** Parses the documents of a YAML file and expands aliases and merge keys. Undefined after an error of syntax. */
export function parseYaml(text: string, file: string, problems: Problems): Tree[] | undefined {
  const parsed = parseLeniently(text);
  // Later errors of syntax mostly follow from the first.
  const {
    documents,
    lines,
    errors: [error],
  } = parsed;
  if (error !== undefined) {
    const line = lineOfError(parsed, error);
    // Some messages end with a quotation, which may be a secret.
    problems.error({ file, line }, `invalid YAML: ${error.message.replace(/: "[^]*/, '')}`);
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
  readonly #targets = new Map<Alias, Node | undefined>();
  readonly #anchors = new Map<string, Node>();
  /** The collections that contain the value which is being converted. */
  readonly #open = new Set<Node>();
  #values = 0;
  #characters = 0;

  constructor(file: string, lines: LineCounter, problems: Problems) {
    this.#file = file;
    this.#lines = lines;
    this.#problems = problems;
  }

  expand(document: Document): Tree | undefined {
    // `Alias.resolve` would search the document once for each alias.
    visit(document, {
      Node: (_, node) => {
        if (isAlias(node)) this.#targets.set(node, this.#anchors.get(node.source));
        else if (node.anchor !== undefined) this.#anchors.set(node.anchor, node);
      },
    });
    const origin = { file: this.#file, line: this.#lineOf(document.contents), key: '' };
    return this.#problems.attempt({ file: this.#file }, () =>
      this.#convert(document.contents, origin),
    );
  }

  #convert(node: unknown, origin: Origin): Tree {
    this.#values += 1;
    if (isScalar(node)) this.#characters += node.source?.length ?? 0;
    if (this.#values > valuesMax || this.#characters > charactersMax)
      refuse(`with its aliases expanded, it has more than ${valuesMax} values or 16 MiB of text`);
    if (isAlias(node)) return this.#follow(node, origin);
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
    if (this.#open.size >= depthMax) refuse(`it is nested more than ${depthMax} levels deep`);
    this.#open.add(node);
    const value = isMap(node) ? this.#entries(node, origin) : this.#items(node.items, origin);
    this.#open.delete(node);
    return { value, origin, replaces };
  }

  #follow(alias: Alias, origin: Origin): Tree {
    const target = this.#targets.get(alias);
    if (target !== undefined && !this.#open.has(target)) return this.#convert(target, origin);
    const cause =
      target === undefined
        ? `has no anchor before it${suggestion(alias.source, this.#anchors.keys())}`
        : 'is inside its own anchor';
    this.#problems.error(origin, `the alias *${alias.source} ${cause}`);
    return { value: undefined, origin };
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
    const inherited: Tree[] = [];
    for (const pair of map.items) {
      const keyNode = isAlias(pair.key) ? this.#targets.get(pair.key) : pair.key;
      const place = { file: parent.file, line: this.#lineOf(pair.key), key: parent.key };
      if (!isScalar(keyNode)) {
        this.#problems.error(place, 'a key must be text; quote a value that starts with {');
        continue;
      }
      const name = keyNode.source ?? '';
      this.#characters += name.length;
      if (name === '<<' && keyNode.type === 'PLAIN') {
        const merged = this.#convert(pair.value, place);
        inherited.push(...(isList(merged.value) ? merged.value : [merged]));
        continue;
      }
      const origin = { ...place, key: parent.key === '' ? name : `${parent.key}.${name}` };
      const first = entries.get(name)?.origin.line;
      if (first === undefined) entries.set(name, this.#convert(pair.value, origin));
      else this.#problems.error(origin, `the key is already set in line ${first}`);
    }
    for (const { value, origin } of inherited) {
      if (isMapping(value)) {
        for (const [name, child] of value) if (!entries.has(name)) entries.set(name, child);
      } else if (value !== undefined)
        this.#problems.error(origin, '<< takes a mapping or a list of mappings');
    }
    return entries;
  }

  #lineOf(node: unknown): number {
    return this.#lines.linePos((node as Node | null)?.range?.[0] ?? 0).line;
  }
}
