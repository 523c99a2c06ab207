import { expect, test } from 'vitest';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { BatchDelay } from '../../../../manager/proposer/batch-delay.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { proposerGatherMs } from '../../../../manager/proposer/batch-delay.ts';

class Rig implements AsyncDisposable {
  readonly clock = new VirtualClock();
  readonly #group = new TaskGroup();
  timesOver = 0;
  readonly batchDelay = new BatchDelay({
    clock: this.clock,
    spawn: (name, job) => {
      this.#group.spawn(name, job);
    },
    factor: 2,
    over: () => {
      this.timesOver += 1;
    },
  });

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#group[Symbol.asyncDispose]();
  }
}

test('behind many that came back together fewer than twice as many wait, as long as it took', async () => {
  await using rig = new Rig();
  expect(rig.batchDelay.isHolding(0)).toBe(false);
  rig.batchDelay.begin(8, 4);
  expect([15, 16].map((queued) => rig.batchDelay.isHolding(queued))).toEqual([true, false]);
  await rig.clock.advance(3.9);
  expect([rig.batchDelay.isHolding(15), rig.timesOver]).toEqual([true, 0]);
  await rig.clock.advance(0.1);
  expect([rig.batchDelay.isHolding(0), rig.timesOver]).toEqual([false, 1]);
});

test('behind few, or what took no time, none wait', async () => {
  await using rig = new Rig();
  rig.batchDelay.begin(3, 4);
  rig.batchDelay.begin(8, 0);
  expect(rig.batchDelay.isHolding(0)).toBe(false);
});

test('nobody waits longer than the limit', async () => {
  await using rig = new Rig();
  rig.batchDelay.begin(8, 500);
  await rig.clock.advance(proposerGatherMs);
  expect(rig.timesOver).toBe(1);
});

test('a wait that has ended does not end the next one', async () => {
  await using rig = new Rig();
  rig.batchDelay.begin(8, 4);
  rig.batchDelay.end();
  expect(rig.batchDelay.isHolding(0)).toBe(false);
  await rig.clock.advance(3);
  rig.batchDelay.begin(8, 4);
  await rig.clock.advance(3);
  expect([rig.batchDelay.isHolding(0), rig.timesOver]).toEqual([true, 0]);
  await rig.clock.advance(1);
  expect(rig.timesOver).toBe(1);
});
