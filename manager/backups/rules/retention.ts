/** How many snapshots to keep by each of restic's `--keep-*` rules. A snapshot stays if any rule keeps it. */
export interface KeepRules {
  readonly last: number;
  readonly hourly: number;
  readonly daily: number;
  readonly weekly: number;
  readonly monthly: number;
  readonly yearly: number;
}

/** The meaning of a value of `shoal.backup.keep`. */
export type Retention = KeepRules | 'all';

const units: readonly (readonly [unit: string, rule: keyof KeepRules])[] = [
  ['', 'last'],
  ['h', 'hourly'],
  ['d', 'daily'],
  ['w', 'weekly'],
  ['m', 'monthly'],
  ['y', 'yearly'],
];

function rulesOf(count: (rule: keyof KeepRules) => number): KeepRules {
  return {
    last: count('last'),
    hourly: count('hourly'),
    daily: count('daily'),
    weekly: count('weekly'),
    monthly: count('monthly'),
    yearly: count('yearly'),
  };
}

/** Parses `10`, `7d,4w,6m` or `all`. An empty text keeps all. Returns undefined for anything else, such as 0 or a repeated unit. */
export function parseRetention(text: string): Retention | undefined {
  const value = text.trim().toLowerCase();
  if (value === '' || value === 'all') return 'all';
  const counts = new Map<keyof KeepRules, number>();
  for (const item of value.split(',')) {
    const [, digits, unit] = /^([1-9]\d{0,5})([a-z]?)$/.exec(item.trim()) ?? [];
    const rule = units.find(([each]) => each === unit)?.[1];
    if (rule === undefined || counts.has(rule)) return undefined;
    counts.set(rule, Number(digits));
  }
  return rulesOf((rule) => counts.get(rule) ?? 0);
}

export function formatRetention(retention: Retention): string {
  if (retention === 'all') return retention;
  return units
    .filter(([, rule]) => retention[rule] > 0)
    .map(([unit, rule]) => `${retention[rule]}${unit}`)
    .join(',');
}

/** The smallest retention that keeps every snapshot that `left` or `right` keeps. */
export function widerRetention(left: Retention, right: Retention): Retention {
  if (left === 'all' || right === 'all') return 'all';
  return rulesOf((rule) => Math.max(left[rule], right[rule]));
}

/** True when `next` may remove a snapshot that `before` keeps. */
export function lowersRetention(before: Retention, next: Retention): boolean {
  return formatRetention(widerRetention(before, next)) !== formatRetention(next);
}
