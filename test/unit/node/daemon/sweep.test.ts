// Shows that a node which leaves its swarm leaves no orphaned container behind.
import { expect, test } from 'vitest';
import { asId } from '../../../../common/pure/ids.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { standDown, sweepNode } from '../../../../node/daemon/sweep.ts';
import { newAssignment } from '../../../../proto/gen/dispatcher.ts';
import { newJournalRecord } from '../../../../proto/gen/node.ts';
import { newContainerSpec, newTaskSpec } from '../../../../proto/gen/specs.ts';
import { Journal } from '../../../../worker/journal/journal.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { drive } from '../../../lib/drive.ts';
import { unreachable } from '../../../lib/fakes/engine/failure.ts';
import { FakeEngine } from '../../../lib/fakes/engine/fake-engine.ts';
import { fakeWebImage, webImage } from '../../../lib/fakes/engine/web-image.ts';
import { FakeKernel } from '../../../lib/fakes/kernel/fake-kernel.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const signal = new AbortController().signal;

/** A fake engine that restarts during the removal of the first container. */
class RestartingEngine extends FakeEngine {
  #hasRestarted = false;

  override async removeContainer(
    ...call: Parameters<FakeEngine['removeContainer']>
  ): Promise<void> {
    if (this.#hasRestarted) return await super.removeContainer(...call);
    this.#hasRestarted = true;
    throw unreachable('the connection to the engine broke');
  }
}

test('an engine that restarts meanwhile fails the sweep, and the next one takes the rest', async () => {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const engine = new RestartingEngine({ clock, random, images: [fakeWebImage()] });
  const sweep = (): Promise<void> =>
    drive(
      clock,
      sweepNode(
        { engine, commands: new FakeKernel(), log: new KeptLog() },
        asId<'node'>('n1'),
        signal,
      ),
    );
  for (const [name, node] of Object.entries({ one: 'n1', two: 'n1', other: 'n2' })) {
    const Labels = { 'com.docker.swarm.node.id': node };
    await drive(clock, engine.createContainer(name, { Image: webImage, Labels }, signal));
  }
  await expect(sweep()).rejects.toMatchObject({ code: 'engineUnavailable' });
  await sweep();
  expect(engine.containers().map(({ name }) => name)).toEqual(['other']);
});

test('a container that was replaced and kept stays, and is named', async () => {
  const clock = new VirtualClock();
  const engine = new FakeEngine({ clock, random: seededRandom(1), images: [fakeWebImage()] });
  const name = 'web.1.a.kept-0123456789ab';
  const Labels = { 'com.docker.swarm.node.id': 'n1' };
  await drive(clock, engine.createContainer(name, { Image: webImage, Labels }, signal));
  const parts = { engine, commands: new FakeKernel(), log: new KeptLog() };
  expect((await drive(clock, sweepNode(parts, 'n1', signal))).join()).toContain(
    `docker rm ${name}`,
  );
  expect(engine.containers()).toHaveLength(1);
});

test('a refused machine gives each container its own grace period', async () => {
  const disk = new MemoryDisk({ random: seededRandom(1) });
  const log = new KeptLog();
  const spec = newTaskSpec({ container: newContainerSpec({ stopGracePeriodNs: 300e9 }) });
  const journal = await Journal.open(disk, '/worker/journal', log);
  const value = newAssignment({ taskId: 'db', spec });
  journal.append([newJournalRecord({ record: { kind: 'assign', value } })]);
  await journal[Symbol.asyncDispose]();
  const graces = {};
  const engine = {
    listContainers: async () =>
      ['db', 'lost'].map((Id) => ({ Id, Labels: { 'com.docker.swarm.task.id': Id } })),
    stopContainer: async (id, seconds) => (graces[id] = seconds),
  };
  const parts = { engine, disk, log, commands: new FakeKernel(), paths: { worker: '/worker' } };
  await standDown(parts, { nodeId: 'n1', stopsTasks: true }, signal);
  expect(graces).toEqual({ db: 300, lost: 60 });
});
