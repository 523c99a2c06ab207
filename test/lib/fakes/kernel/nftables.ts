// A model of the nftables table `ip shoal`. It runs the scripts that Shoal writes, and rejects them
// where `nft` would.

interface Collection {
  readonly kind: string;
  readonly elements: Map<string, string>;
}

interface Table {
  /** The nftables rules of each chain, by chain name. */
  readonly chains: Map<string, string[]>;
  readonly collections: Map<string, Collection>;
}

/** The error of a simulated command (such as `ip` or `nft`) that exits with a failure. */
export class Refusal extends Error {}

export class FakeNftables {
  table: Table | undefined;

  /** Runs an nft script atomically: if one line fails, the table stays unchanged. */
  transact(script: string, isCheckOnly = false): void {
    const before = this.table;
    this.table = structuredClone(before);
    try {
      for (const line of script.trim().split('\n')) this.#run(line);
    } catch (error) {
      this.table = before;
      throw error;
    }
    if (isCheckOnly) this.table = before;
  }

  elements(name: string): ReadonlyMap<string, string> {
    return this.table?.collections.get(name)?.elements ?? new Map();
  }

  /** The elements of an nftables set, formatted as in the output of `nft list set`. */
  listSet(name: string): string {
    return [...present(this.table?.collections.get(name)).elements.keys()].join(', ');
  }

  /** The fake table in the format of `nft -j list table`. */
  list(): string {
    const { chains, collections } = present(this.table);
    const nftables = [
      ...[...collections].map(([name, { kind, elements }]) => {
        const elem = [...elements].map(([key, value]) =>
          kind === 'map' ? [jsonOf(key), jsonOf(value)] : jsonOf(key),
        );
        return { [kind]: { name, elem } };
      }),
      ...[...chains].flatMap(([name, rules]) => [
        { chain: { name } },
        ...rules.map((rule) => ({
          rule: { chain: name, comment: /comment "(.*)"$/.exec(rule)?.[1] },
        })),
      ]),
    ];
    return JSON.stringify({ nftables });
  }

  #run(line: string): void {
    const [, action = '', name = '', rest = ''] =
      /^(\w+ \w+) ip shoal(?: (\w+))?(?: (.*))?$/.exec(line) ?? [];
    if (action === 'add table') this.table ??= { chains: new Map(), collections: new Map() };
    const { chains, collections } = present(this.table);
    if (action === 'delete table') this.table = undefined;
    else if (action === 'flush table') for (const rules of chains.values()) rules.length = 0;
    else if (action === 'add set' || action === 'add map')
      collections.set(name, { kind: action.slice(4), elements: new Map() });
    else if (action === 'add chain') chains.set(name, chains.get(name) ?? []);
    else if (action === 'add rule') present(chains.get(name)).push(this.#resolved(rest));
    else if (action === 'flush chain') present(chains.get(name)).length = 0;
    else if (action === 'delete chain') this.#deleteChain(name);
    else if (action.endsWith(' element')) this.#changeElements(action, name, rest);
    else if (action !== 'add table') throw new Error(`the model of nft does not know: ${line}`);
  }

  #deleteChain(name: string): void {
    const { chains, collections } = present(this.table);
    present(chains.get(name));
    const values = [...collections.values()].flatMap(({ elements }) => [...elements.values()]);
    if (values.includes(`goto ${name}`)) throw new Refusal('Device or resource busy');
    chains.delete(name);
  }

  #changeElements(action: string, name: string, list: string): void {
    const { elements } = present(this.table?.collections.get(name));
    for (const element of list.slice(2, -2).split(', ')) {
      const [key = '', value = ''] = element.split(' : ');
      if (action === 'delete element') {
        present(elements.get(key));
        elements.delete(key);
      } else if ((elements.get(key) ?? value) === value) elements.set(key, this.#resolved(value));
      else throw new Refusal('File exists');
    }
  }

  /**
   * Returns an nft rule or map value unchanged, or throws if it names a chain or set that does not
   * exist.
   */
  #resolved(text: string): string {
    const { chains, collections } = present(this.table);
    for (const [, chain = ''] of text.matchAll(/\b(?:goto|jump) (\w+)/g))
      present(chains.get(chain));
    for (const [, name = ''] of text.matchAll(/@(?!th,)(\w+)/g)) present(collections.get(name));
    return text;
  }
}

function present<Value>(value: Value | undefined): Value {
  if (value === undefined) throw new Refusal('Error: No such file or directory');
  return value;
}

function jsonOf(text: string): unknown {
  if (text.includes(' . ')) return { concat: text.split(' . ').map(jsonOf) };
  if (text.startsWith('goto ')) return { goto: { target: text.slice(5) } };
  const [addr, length] = text.split('/');
  if (length !== undefined) return { prefix: { addr, len: Number(length) } };
  return /^\d+$/.test(text) ? Number(text) : text;
}
