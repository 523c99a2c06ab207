/** What resolv.conf(5) configures. */
export interface DnsSettings {
  readonly nameservers: readonly string[];
  readonly search: readonly string[];
  readonly options: readonly string[];
}

export const noDnsSettings: DnsSettings = { nameservers: [], search: [], options: [] };

/** Reads resolv.conf without validating its values. The last `search` or `domain` line counts. */
export function parseResolvConf(text: string): DnsSettings {
  const lines = text.split('\n').map((line) => wordsOf([line.replace(/[#;].*/s, '')]));
  const valuesOf = (...keywords: string[]): string[][] =>
    lines.filter(([keyword = '']) => keywords.includes(keyword)).map((words) => words.slice(1));
  return {
    nameservers: valuesOf('nameserver').flatMap((values) => values.slice(0, 1)),
    search: valuesOf('search', 'domain').at(-1) ?? [],
    options: valuesOf('options').flat(),
  };
}

/** As in the engine, each list of `own` that is not empty replaces the inherited one. */
export function overrideDns(inherited: DnsSettings, own: DnsSettings): DnsSettings {
  const pick = (list: keyof DnsSettings): readonly string[] =>
    wordsOf(own[list].length > 0 ? own[list] : inherited[list]);
  return { nameservers: pick('nameservers'), search: pick('search'), options: pick('options') };
}

/** Writes resolv.conf as the engine would: `.` stands for no search domain, and `ndots` is 0 unless it is set. */
export function formatResolvConf({ nameservers, search, options }: DnsSettings): string {
  const domains = search.filter((domain) => domain !== '.');
  return [
    ...nameservers.map((address) => `nameserver ${address}\n`),
    ...(domains.length === 0 ? [] : [`search ${domains.join(' ')}\n`]),
    `options ${[...options, ...(options.some(isNdots) ? [] : ['ndots:0'])].join(' ')}\n`,
  ].join('');
}

export function isNdots(option: string): boolean {
  return option.startsWith('ndots:');
}

function wordsOf(texts: readonly string[]): string[] {
  return texts.flatMap((text) => text.split(/\s+/)).filter((word) => word !== '');
}
