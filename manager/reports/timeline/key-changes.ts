import { shortList } from '../../../common/pure/text/phrases.ts';

export type Pairs = Iterable<readonly [string, string]>;

/** Lists keys as `+added`, `-removed` and `~changed`. */
export function keyChanges(
  field: string,
  before: Pairs = [],
  after: Pairs = [],
): readonly string[] {
  const old = new Map(before);
  const now = new Map(after);
  const keys = [
    ...[...old.keys()].filter((key) => !now.has(key)).map((key) => `-${key}`),
    ...[...now]
      .filter(([key, value]) => old.get(key) !== value)
      .map(([key]) => `${old.has(key) ? '~' : '+'}${key}`),
  ];
  return keys.length === 0 ? [] : [`${field} ${shortList(keys)}`];
}
