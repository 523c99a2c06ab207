import { shortList } from '../../common/pure/text/phrases.ts';
import type { Problem } from './problems.ts';

type Linked = Omit<Problem, 'Remedy'>;

/** A cause with its direct and indirect effects. */
export interface ProblemGroup<Entry = Problem> {
  readonly cause: Entry;
  readonly effects: readonly Entry[];
  /** The highest severity in the group. */
  readonly level: Problem['Severity'] | 'maintenance';
}

/** Groups a list in the order of its entries. An entry whose cause is not listed counts as a cause. */
export function groupProblems<Entry extends Linked>(all: readonly Entry[]): ProblemGroup<Entry>[] {
  const byId = new Map(all.map((one) => [one.ID, one]));
  const rootOf = (one: Entry, seen: readonly Entry[]): Entry => {
    const cause = byId.get(one.CausedBy ?? '');
    return cause === undefined || seen.includes(cause) ? one : rootOf(cause, [...seen, one]);
  };
  return [...Map.groupBy(all, (one) => rootOf(one, []))].map(([cause, members]) => {
    const worst = members.find(({ Severity }) => Severity === 'critical') ?? cause;
    const level = cause.Maintenance ? 'maintenance' : worst.Severity;
    return { cause, effects: members.filter((one) => one !== cause), level };
  });
}

/** The number of causes that need a person. */
export function countCauses(all: readonly Linked[]): number {
  return groupProblems(all).filter(({ level }) => level !== 'maintenance').length;
}

/** One line for each kind of effect: the sentence of a single one, or the names of several. */
export function effectLines(effects: readonly Linked[]): string[] {
  return [...Map.groupBy(effects, ({ Kind }) => Kind)].map(([kind, same]) => {
    const names = shortList(same.map(({ Subject }) => Subject.Name || 'the cluster'));
    return `- ${same.length === 1 ? same[0]?.Cause : `${kind.replaceAll('-', ' ')}: ${names}`}`;
  });
}
