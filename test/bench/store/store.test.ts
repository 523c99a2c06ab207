// Runs the bench of the store once, small; `SHOAL_BENCH=full` runs it with a million tasks. Only a gross regression fails the test.
import { describe, expect, it } from 'vitest';
import { describePlacement, measurePlacement } from './placement.ts';
import { describeStore, measureStore } from './store.ts';
import { describeWaiting, measureWaiting } from './waiting.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';

describe('the store against a plain Map of the same objects', () => {
  it('applies at a fraction of its speed that does not collapse', async () => {
    const bench = await measureStore(isFull ? 1_000_000 : 2000);
    console.log(describeStore(bench));
    expect(bench.rates.store).toBeGreaterThan(bench.rates.map / 50);
    expect(bench.rates.watched).toBeGreaterThan(bench.rates.store / 10);
    expect(bench.reconcile.pass.count).toBeGreaterThan(0);
  });
});

describe('tasks that wait for a node', () => {
  it('cost one change a service when another node does not fit either', async () => {
    const services = isFull ? 300 : 2;
    const bench = await measureWaiting(services * 1000);
    console.log(describeWaiting(bench));
    expect(bench.node.sets).toBeLessThanOrEqual(services);
  });
});

describe('placement', () => {
  it.each(isFull ? [10_000, 100_000] : [400])('spreads %i tasks evenly', async (tasks) => {
    const bench = await measurePlacement({ tasks, nodes: tasks / 20 });
    console.log(describePlacement(bench));
    expect(bench.scheduler.tasksPerNode).toEqual([20]);
    expect(bench.all.tasksPerNode).toEqual([20]);
  });
});
