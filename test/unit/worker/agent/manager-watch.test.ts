// Shows on virtual time when a late answer makes the agent look for another manager.
import { expect, test } from 'vitest';
import { leastPatienceMs, ManagerWatch } from '../../../../worker/agent/manager-watch.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const never = new AbortController().signal;

/** @param stallMs how late the first timer of the watch fires */
function newRig(stallMs = 0) {
  const clock = new VirtualClock();
  const stalls = [stallMs];
  let searches = 0;
  const watch = new ManagerWatch({
    clock: {
      nowMs: () => clock.nowMs(),
      wallMs: () => clock.wallMs(),
      sleep: (durationMs, signal) => clock.sleep(durationMs + (stalls.pop() ?? 0), signal),
    },
    replaceManager: async (signal) => {
      searches += 1;
      await clock.sleep(60_000, signal);
    },
  });
  /** Returns true if an answer that takes `tookMs` starts a search. */
  const isOverdue = async (tookMs: number, hasChoice = true, lateMs = 0): Promise<boolean> => {
    const before = searches;
    const waiting = watch.wait(clock.sleep(tookMs, never), { periodMs: 5000, hasChoice, lateMs });
    await clock.advance(tookMs);
    await waiting;
    return searches > before;
  };
  return { clock, watch, isOverdue };
}

test('the patience grows with slow answers, up to a heartbeat period, and shrinks again', async () => {
  const { clock, isOverdue } = newRig();
  expect(await isOverdue(leastPatienceMs + 100)).toBe(true);
  expect(await isOverdue(3000)).toBe(false);
  expect(await isOverdue(4900)).toBe(false);
  expect(await isOverdue(5100)).toBe(true);
  await clock.advance(180_000);
  expect(await isOverdue(leastPatienceMs + 100)).toBe(true);
});

test('a sole manager gets a whole heartbeat period', async () => {
  expect(await newRig().isOverdue(4900, false)).toBe(false);
  expect(await newRig().isOverdue(5100, false)).toBe(true);
});

test('a stall of the node itself does not count against the manager', async () => {
  expect(await newRig(10_000).isOverdue(10_600)).toBe(false);
});

test('after a pause of the node, it soon tries a new connection, also to a sole manager', async () => {
  expect(await newRig(10_000).isOverdue(10_800, false)).toBe(true);
  expect(await newRig().isOverdue(300, false, 10_000)).toBe(true);
});

test('a node has no manager after 20 s of waiting for one, however often it tries', async () => {
  const { clock, watch } = newRig();
  await clock.advance(60_000);
  for (let attempt = 0; attempt < 4; attempt += 1) {
    expect(watch.isLost).toBe(false);
    watch.expectContact();
    await clock.advance(5000);
  }
  expect(watch.isLost).toBe(true);
  watch.noteContact();
  expect(watch.isLost).toBe(false);
});
