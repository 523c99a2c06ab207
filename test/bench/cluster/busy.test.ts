// Shows, with known traces, which part of a stall is attributed to Shoal's own work.
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { taken } from './busy.ts';
import { readCollectorTrace } from './collector-trace.ts';

const stall = { kind: 'slice', atMs: 0, fromUs: 100_000, toUs: 190_000, cpuMs: 90 } as const;

test.for([
  ['a step of marking is taken off', 'MC_INCREMENTAL', 101_000, 80_000, 10, 0],
  ['one whose end is lost counts, and is marked', 'MC_INCREMENTAL', 101_000, 0, 90, 90],
  ['which marks no later stall', 'MC_INCREMENTAL', 99_000, 0, 90, 0],
  ['nor does what really takes no time', 'HEAP_PROLOGUE', 101_000, 0, 90, 0],
] as const)('%s', async ([, name, ts, dur, ownMs, mixedMs]) => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'shoal-trace-'));
  const path = join(directory.path, 'trace');
  const event = { tid: 7, ts, tts: 0, ph: 'X', cat: 'v8', name: `V8.GC_${name}`, dur, tdur: dur };
  await writeFile(path, JSON.stringify({ traceEvents: [event] }));
  const works = (await readCollectorTrace(path)).get(7) ?? [];
  expect(works).toHaveLength(1);
  expect(taken(stall, { works, standstills: [] })).toMatchObject({ lateMs: 90, ownMs, mixedMs });
});
