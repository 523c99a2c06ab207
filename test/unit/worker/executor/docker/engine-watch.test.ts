// Shows how often the executor reconnects to an engine that keeps dropping its event stream, by
// counting resyncs on a virtual clock.
import { expect, it } from 'vitest';
import { seededRandom } from '../../../../../common/pure/random.ts';
import { DockerExecutor } from '../../../../../worker/executor/docker/docker-executor.ts';
import { FakeEngine } from '../../../../lib/fakes/engine/fake-engine.ts';
import { KeptLog } from '../../../../lib/fakes/kept-log.ts';
import { plainNetworks } from '../../../../lib/worker/plain-networks.ts';
import { VirtualClock } from '../../../../lib/fakes/virtual-clock.ts';
import { MemoryFiles } from '../../../../lib/fakes/memory-files.ts';
import { engineBackoffMsMax } from '../../../../../worker/executor/docker/engine-watch.ts';

it('asks an engine whose stream ends at once ever more rarely, and one that was well at once', async () => {
  const clock = new VirtualClock();
  const engine = new FakeEngine({ clock, random: seededRandom(1), images: [] });
  const executor = new DockerExecutor({
    files: new MemoryFiles(),
    engine,
    networks: plainNetworks(engine, clock),
    clock,
    random: seededRandom(2),
    log: new KeptLog(),
    nodeId: 'node1',
    hostname: 'alpha',
  });
  const ending = new AbortController();
  let resyncs = 0;
  const reading = (async () => {
    for await (const event of executor.events(ending.signal))
      if (event.kind === 'resync') resyncs += 1;
  })();
  await clock.settle();
  for (let turn = 0; turn < 600; turn += 1) {
    engine.breakEvents();
    await clock.advance(100);
  }
  expect(resyncs).toBeLessThan(20);
  await clock.advance(2 * engineBackoffMsMax);
  const before = resyncs;
  engine.breakEvents();
  await clock.settle();
  expect(resyncs).toBe(before + 1);
  ending.abort(new Error('test is over'));
  await reading;
});
