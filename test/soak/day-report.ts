import type { ProcessSample, Sample } from './samples.ts';
import { floorGrowth, trendOf } from './trend.ts';

const megabyte = 1024 * 1024;
/**
 * Allowed growth of the trend line over the second half of the run. For descriptors and threads,
 * which fluctuate, it applies to the minimum.
 */
const growthMax = { pssMegabytes: 12, descriptors: 3, threads: 2 } as const;
/** Allowed growth of the daemon's heap after garbage collection, which has no noise. */
const heapGrowthMax = 3;
/**
 * Size limits for files on disk. The Raft log holds two 16 MB segments, a spare one and a snapshot;
 * the journal is rewritten when it exceeds its content by 1 MB.
 */
const bytesMax = { dataRoot: 120 * megabyte, journal: 8 * megabyte } as const;

/** Lists the growth limits that one process exceeded in the second half of the run. */
export function judge(samples: readonly Sample[]): string[] {
  const late = secondHalf(samples);
  return [
    ...judgeHeap(late),
    ...judgeProcess(
      'daemon',
      late.map(({ daemon }) => daemon),
    ),
    ...judgeProcess(
      'proxy',
      late.map(({ proxy }) => proxy),
    ),
    ...late.flatMap(({ round, dataRootBytes, journalBytes }) => [
      ...(dataRootBytes > bytesMax.dataRoot
        ? [`round ${String(round)}: the data root has ${mb(dataRootBytes)} MB`]
        : []),
      ...(journalBytes > bytesMax.journal
        ? [`round ${String(round)}: the journal has ${mb(journalBytes)} MB`]
        : []),
    ]),
  ];
}

/** The samples of the second half, in which neither daemon nor proxy is restarted. */
function secondHalf(samples: readonly Sample[]): readonly Sample[] {
  const middle = (samples.at(-1)?.atMinutes ?? 0) / 2;
  return samples.filter(({ atMinutes }) => atMinutes > middle);
}

function judgeHeap(samples: readonly Sample[]): string[] {
  const growth = growthOf(samples.map(({ heapBytes }) => heapBytes / megabyte));
  return growth > heapGrowthMax ? [`daemon: its heap grows by ${growth.toFixed(1)} MB`] : [];
}

function judgeProcess(name: string, samples: readonly ProcessSample[]): string[] {
  if (new Set(samples.map(({ pid }) => pid)).size > 1) return [`${name}: another process serves`];
  const growth = {
    pssMegabytes: growthOf(samples.map(({ pssBytes }) => pssBytes / megabyte)),
    descriptors: floorGrowth(samples.map(({ descriptors }) => descriptors)),
    threads: floorGrowth(samples.map(({ threads }) => threads)),
  };
  return (Object.keys(growthMax) as (keyof typeof growthMax)[]).flatMap((what) =>
    growth[what] > growthMax[what]
      ? [
          `${name}: ${what} grow by ${growth[what].toFixed(1)} over ${String(samples.length)} rounds`,
        ]
      : [],
  );
}

function growthOf(values: readonly number[]): number {
  const { first, last } = trendOf(values);
  return last - first;
}

/** Prints one line per round, and then the trend over the second half of the run. */
export function printTable(samples: readonly Sample[]): void {
  say(
    '\n| round | minutes | daemon MB | heap MB | fds | threads | proxy MB | fds | data root MB | log MB | journal kB |',
  );
  say('|---|---|---|---|---|---|---|---|---|---|---|');
  for (const sample of samples) {
    const { round, atMinutes, daemon, heapBytes, proxy, dataRootBytes, logBytes, journalBytes } =
      sample;
    const cells = [
      round,
      atMinutes,
      mb(daemon.pssBytes),
      mb(heapBytes),
      daemon.descriptors,
      daemon.threads,
      mb(proxy.pssBytes),
      proxy.descriptors,
      mb(dataRootBytes),
      mb(logBytes),
      (journalBytes / 1024).toFixed(0),
    ];
    say(`| ${cells.join(' | ')} |`);
  }
  const late = secondHalf(samples);
  const lines = {
    daemon: late.map(({ daemon }) => daemon.pssBytes),
    'heap of the daemon': late.map(({ heapBytes }) => heapBytes),
    proxy: late.map(({ proxy }) => proxy.pssBytes),
  };
  for (const [name, bytes] of Object.entries(lines)) {
    const { first, last } = trendOf(bytes);
    say(
      `${name}, line through ${String(late.length)} rounds of the second half: ${mb(first)} to ${mb(last)} MB`,
    );
  }
}

export function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

function mb(bytes: number): string {
  return (bytes / megabyte).toFixed(1);
}
