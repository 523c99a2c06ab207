import { expect, onTestFinished, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { Impairment } from '../../../../proto/gen/objects.ts';
import { HealthWatch } from '../../../../worker/usage/health-watch.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

function watched(latencies = {}) {
  const clock = new VirtualClock();
  const stop = new AbortController();
  const node = { clock, diskMs: 1, engineMs: 1, lagMs: 0, writes: 0, verdicts: [], ...latencies };
  const sleep = (ms, signal = stop.signal) => clock.sleep(ms + node.lagMs, signal);
  const ping = async () => {
    await sleep(Math.min(node.engineMs, limits.enginePingMs));
    if (node.engineMs > limits.enginePingMs) throw new ShoalError('timeout', 'no answer');
  };
  const watch = new HealthWatch({
    clock: { nowMs: () => clock.nowMs(), sleep },
    engine: { ping },
    probeDisks: () => ((node.writes += 1), sleep(node.diskMs)),
    directories: () => [],
    log: { at: () => undefined },
    changed: () => node.verdicts.push(watch.impairment),
  });
  const running = watch.run(stop.signal);
  onTestFinished(() => (stop.abort(), running));
  return node;
}

test.each([
  [{}, []],
  [{ diskMs: 1200, engineMs: 1200 }, []],
  [{ diskMs: 3000 }, [Impairment.diskSlow]],
  [{ diskMs: 9000 }, [Impairment.diskStalled]],
  [{ engineMs: 3000 }, [Impairment.engineSlow]],
  [{ lagMs: 10_000 }, [Impairment.daemonSlow]],
])('a lasting %j is reported once, and blames only its own part', async (latencies, verdicts) => {
  const node = watched(latencies);
  await node.clock.advance(300_000);
  expect(node.verdicts).toEqual(verdicts);
});

test('a hung disk holds one write', async () => {
  const node = watched({ diskMs: 1e9 });
  await node.clock.advance(300_000);
  expect(node).toMatchObject({ writes: 1, verdicts: [Impairment.diskStalled] });
});

test('a hung engine is found within 15 s, and recovers in steps', async () => {
  const node = watched({ engineMs: 1e9 });
  await node.clock.advance(15_000);
  expect(node.verdicts.splice(0)).toEqual([Impairment.engineStalled]);
  node.engineMs = 1;
  await node.clock.advance(20_000);
  expect(node.verdicts).toEqual([Impairment.engineSlow, Impairment.unimpaired]);
});

test('a disk that is slow every other time changes no verdict', async () => {
  const node = watched();
  for (let turn = 0; turn < 20; turn += 1) {
    node.diskMs = turn % 2 === 0 ? 3000 : 1;
    await node.clock.advance(12_000);
  }
  expect(node.verdicts).toEqual([]);
});
