import { mean } from '../bench/cost.ts';

/** Rounds in which the bounded histories fill: releases, tasks, images, the timeline and the store's events. */
export const warmUpRounds = 12;
/** The fewest samples in each compared period. It spans a cycle of Raft snapshots, and a leak of one item a round exceeds the tolerances. */
const periodSamplesMin = 8;
export const roundsMin: number = warmUpRounds + 2 * periodSamplesMin;

const floor = (values: readonly number[]): number => Math.min(...values);
const peak = (values: readonly number[]): number => Math.max(...values);

/** How the samples of a period are summarised, and by how much that may grow. The minimum ignores work in flight and compaction cycles. */
const rules = {
  'daemon heap, MiB': [mean, 1.5],
  'consensus heap, MiB': [floor, 2],
  'proxy heap, MiB': [mean, 0.5],
  'daemon descriptors': [floor, 4],
  'proxy descriptors': [floor, 2],
  'child processes': [floor, 0],
  'data root without raft/, MiB': [floor, 1],
  // The log is deleted in segments of 16 MiB.
  'raft/, MiB': [floor, 17],
  'data root files': [floor, 7],
  // Archives move to another node while one is down, so the fullest node counts. An image has 7 files.
  'image archive files': [peak, 7],
  'store rows': [floor, 6],
  'nft rules': [floor, 0],
  'nft elements': [floor, 2],
  'links and routes': [floor, 2],
  mounts: [floor, 3],
  containers: [floor, 3],
  images: [floor, 2],
  volumes: [floor, 2],
} as const;

type Quantity = keyof typeof rules;

/** One node at the end of a round. A worker lacks the quantities of managers. */
export interface Sample {
  readonly round: number;
  readonly node: string;
  readonly values: Readonly<Partial<Record<Quantity, number>>>;
}

interface Verdict {
  readonly quantity: string;
  readonly node: string;
  readonly earlier: number;
  readonly later: number;
  readonly tolerance: number;
  readonly verdict: 'level' | 'grows' | 'too few rounds';
}

/** Skips the warm-up, which is at least a third of the run, and compares the two halves of the rest. */
export function judge(samples: readonly Sample[]): Verdict[] {
  const skipped = Math.max(warmUpRounds, (samples.at(-1)?.round ?? 0) / 3);
  return Object.entries(rules).flatMap(([quantity, [summary, tolerance]]) => {
    const having = samples.filter(({ values }) => quantity in values);
    return [...Map.groupBy(having, ({ node }) => (summary === peak ? 'fullest' : node))].map(
      ([node, own]) => {
        const series = own
          .filter(({ round }) => round > skipped)
          .map(({ values }) => values[quantity as Quantity] ?? Number.NaN);
        const half = Math.floor(series.length / 2);
        const earlier = half === 0 ? Number.NaN : summary(series.slice(0, half));
        const later = half === 0 ? Number.NaN : summary(series.slice(-half));
        const trend = later - earlier <= tolerance ? 'level' : 'grows';
        const verdict = half < periodSamplesMin ? 'too few rounds' : trend;
        return { quantity, node, earlier, later, tolerance, verdict };
      },
    );
  });
}
