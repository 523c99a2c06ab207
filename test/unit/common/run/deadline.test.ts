// Shows that a deadline aborts the work's signal, and then waits for the work to stop.
import { describe, expect, it } from 'vitest';
import { awaitWithin, withDeadline, withStallLimit } from '../../../../common/run/deadline.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const never = new AbortController().signal;

describe('withDeadline', () => {
  it('gives the result of work that ends in time, and leaves no timer', async () => {
    const clock = new VirtualClock();
    const result = await withDeadline({ clock, durationMs: 100, signal: never }, async () => 7);
    expect(result).toBe(7);
    expect(clock.nextDueMs()).toBeUndefined();
  });

  it('aborts late work with a timeout', async () => {
    const clock = new VirtualClock();
    const late = withDeadline({ clock, durationMs: 100, signal: never }, (signal) =>
      clock.sleep(1_000, signal),
    );
    const [outcome] = await Promise.all([
      late.catch((error: unknown) => error),
      clock.advance(100),
    ]);
    expect(outcome).toMatchObject({ code: 'timeout' });
  });

  it('aborts the work with the reason of the signal outside', async () => {
    const clock = new VirtualClock();
    const outer = new AbortController();
    const late = withDeadline({ clock, durationMs: 100, signal: outer.signal }, (signal) =>
      clock.sleep(1_000, signal),
    );
    outer.abort(new Error('enough'));
    await expect(late).rejects.toThrow('enough');
    expect(clock.nextDueMs()).toBeUndefined();
  });
});

describe('awaitWithin', () => {
  it('stops waiting for a late promise, with the error of the caller', async () => {
    const clock = new VirtualClock();
    const deadline = { clock, durationMs: 100, error: () => new Error('too slow') };
    const late = awaitWithin(deadline, new Promise(() => undefined));
    await Promise.all([expect(late).rejects.toThrow('too slow'), clock.advance(100)]);
    expect(await awaitWithin(deadline, Promise.resolve(7))).toBe(7);
    expect(clock.nextDueMs()).toBeUndefined();
  });

  it('handles a later rejection of the promise if the signal was already aborted', async () => {
    const unhandled: unknown[] = [];
    const record = (reason: unknown) => unhandled.push(reason);
    process.on('unhandledRejection', record);
    const { promise, reject } = Promise.withResolvers<void>();
    const clock = new VirtualClock();
    const signal = AbortSignal.abort(new Error('enough'));
    await expect(awaitWithin({ clock, durationMs: 100, signal }, promise)).rejects.toThrow(
      'enough',
    );
    reject(new Error('the connection was closed'));
    await clock.settle();
    process.off('unhandledRejection', record);
    expect(unhandled).toEqual([]);
  });
});

describe('a stall limit of 1 s', () => {
  it.each([
    ['a healthy machine', () => 0, 0, 1000],
    ['progress for 5 s', () => 0, 5000, 6000],
    ['a pause of a minute', (nowMs) => (nowMs === 0 ? 60_000 : 0), 0, 61_225],
    ['timers that are always late', () => 50, 0, 12_000],
  ])('ends the work, with %s', async (_, lateMs, advancesMs, endMs) => {
    const time = new VirtualClock();
    const nowMs = () => time.nowMs();
    const clock = { nowMs, sleep: (ms, signal) => time.sleep(ms + lateMs(nowMs()), signal) };
    const progress = () => Math.min(nowMs(), advancesMs);
    const ended = withStallLimit({ clock, durationMs: 1000, signal: never, progress }, (signal) =>
      time.sleep(1e6, signal),
    ).catch((error: unknown) => [error.code, nowMs()]);
    await time.advance(1e5);
    expect(await ended).toEqual(['timeout', endMs]);
  });
});
