import { expect, test } from 'vitest';

import { DaemonError } from '../../../../cli/commands/context.ts';
import { runTop } from '../../../../cli/commands/task/top.ts';

const idle = { Tasks: 1, Unmeasured: 0, CPUPercent: 0, MemoryBytes: 0 };
const usage = {
  Services: Array.from({ length: 30 }, (_, at) => ({ ...idle, Name: `s${at}`, CPUPercent: at })),
  Nodes: [{ ...idle, Hostname: 'n1', Tasks: 30, Capacity: { CPUs: 1, MemoryBytes: 0 } }],
  Missing: [{ Hostname: 'n2', Reason: `\u001b[2J${'long '.repeat(30)}` }],
};

/** Runs `top` until the daemon has given all `answers`, and then interrupts it. */
async function watch(answers, isTerminal) {
  const interrupt = new AbortController();
  const seen = { frames: [], out: '', err: '' };
  const call = async () => {
    if (answers.length === 0) interrupt.abort();
    interrupt.signal.throwIfAborted();
    const answer = answers.shift();
    if (answer instanceof Error) throw answer;
    return answer;
  };
  const context = {
    api: { call },
    clock: { sleep: async () => {} },
    out: (text) => (seen.out += text),
    err: (text) => (seen.err += text),
    sinks: { out: { isTerminal, write: async () => {} } },
    openScreen: () => ({
      columns: () => 70,
      rows: () => 12,
      draw: (lines) => seen.frames.push(lines),
    }),
  };
  const args = { services: [], flags: { sort: 'cpu', stream: true } };
  const error = await runTop(context, args, interrupt.signal).catch((thrown: unknown) => thrown);
  return { ...seen, error };
}

test('a terminal shows the busiest rows of both tables, and outlasts an election', async () => {
  const { frames, out, error } = await watch(
    [usage, new DaemonError(503, 'no leader'), usage],
    true,
  );
  expect(frames[0].map((line) => line.split('  ')[0])).toEqual([
    expect.stringMatching(/^WARNING: node n2 is missing: \\u001b\[2Jlong .{26}…$/),
    ...'SERVICE s29 s28 s27 s26 s25'.split(' '),
    '... and 25 more',
    '',
    'NODE',
    'n1',
  ]);
  expect(frames.slice(1)).toEqual([['Error response from daemon: no leader'], frames[0]]);
  expect([out, error.message, error.exitCode]).toEqual(['', '', 130]);
});

test('a pipe gets every measurement whole, until the service is gone', async () => {
  const gone = new DaemonError(404, 'service s1 not found');
  const { frames, out, error } = await watch([usage, usage, gone], false);
  expect(out.match(/^s\d+ /gm)).toHaveLength(60);
  expect([frames, error]).toEqual([[], gone]);
});
