// What a service's rollback restores after stops, starts and restarts.
import { expect, test } from 'vitest';
import { serviceSpecs } from '../../../../manager/images/pushed/needed-images.ts';
import { isStopped } from '../../../../manager/store/replicas.ts';
import { SnapshotInstaller } from '../../../../manager/store/snapshot-installer.ts';
import { captureSnapshot } from '../../../../manager/store/snapshot.ts';
import { Store } from '../../../../manager/store/store.ts';
import { newServiceLifecycle, UpdateState } from '../../../../proto/gen/objects.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const imageOf = (spec) => spec?.task.container.image.split('@')[0];

class Rig extends ReleasesRig {
  async release(...tags) {
    for (const tag of tags) {
      await this.deploy({ web: { image: `web:${tag}` } });
      this.run(60_000);
    }
    return this;
  }

  /** `stop` and `start` are a stack's commands, and `force` is the Restart of a service. */
  async do(...verbs) {
    for (const Verb of verbs) {
      const Waves = [[this.named('web').id]];
      if (Verb === 'force' || Verb === 'rollback') await this.#update(Verb === 'rollback');
      else await this.api.stacks.command(this.caller, 'shop', { Verb, Waves });
      this.run(60_000);
    }
  }

  async #update(rollback) {
    const { meta, spec } = await this.api.getService(context, 'shop_web');
    const task = { ...spec.task, forceUpdate: spec.task.forceUpdate + 1 };
    await this.api.updateService(context, meta.id, meta.version, { ...spec, task }, { rollback });
  }

  async previous() {
    return imageOf((await this.api.getService(context, 'shop_web')).previousSpec);
  }

  get state() {
    const { spec } = this.named('web').current;
    return [imageOf(spec), isStopped(spec) ? 'stopped' : 'started'];
  }
}

test.each([
  [['stop', 'start'], 'started'],
  [['force'], 'started'],
  [['force', 'stop'], 'stopped'],
])(
  'after %s, a rollback undoes the last change, and the service stays %s',
  async (verbs, state) => {
    const rig = await new Rig().release(1, 2);
    await rig.do(...verbs);
    expect(await rig.previous()).toBe('web:1');
    await rig.do('rollback');
    expect([rig.state, await rig.previous()]).toEqual([['web:1', state], 'web:2']);
  },
);

test('the previous spec and its image outlast any number of restarts, and a snapshot', async () => {
  const rig = await new Rig().release(1, 2);
  await rig.do(...Array.from({ length: 12 }, () => 'force'));
  expect(await rig.previous()).toBe('web:1');
  expect(serviceSpecs(rig.view).map(imageOf)).toContain('web:1');
  const { id, earlier } = rig.named('web');
  const cut = captureSnapshot(rig.fixture.store);
  const installer = new SnapshotInstaller();
  while (!cut.isDone) installer.feed(cut.encodeSlice(100));
  while (installer.step(100));
  const store = new Store();
  store.replace(installer.finish());
  expect(store.state.service(id).earlier.version).toBe(earlier.version);
  expect(store.state.contentChecksum).toBe(rig.fixture.store.state.contentChecksum);
});

test('a restart gives no previous spec to a service that had none, or whose last one has failed', async () => {
  const rig = await new Rig().release(1);
  await rig.do('stop', 'start');
  expect(await rig.previous()).toBeUndefined();
  await rig.release(2, 3);
  const { id, previous } = rig.named('web');
  const failure = { updateState: UpdateState.rollbackCompleted, failedVersion: previous.version };
  const value = newServiceLifecycle(failure);
  rig.fixture.change({ ops: [putValue(id, { kind: 'serviceLifecycle', value })] });
  await rig.do('force', 'force');
  expect(await rig.previous()).toBeUndefined();
});

test('a rollback undoes a restart whose update has paused', async () => {
  const rig = await new Rig().release(1, 2);
  await rig.do('force');
  const value = newServiceLifecycle({ updateState: UpdateState.paused });
  rig.fixture.change({ ops: [putValue(rig.named('web').id, { kind: 'serviceLifecycle', value })] });
  await rig.do('rollback');
  expect([rig.state, await rig.previous()]).toEqual([['web:2', 'started'], 'web:1']);
});

test.each([
  ['an update that has paused', 'web:crash', 'web:2'],
  ['a spec that had worked', 'web:3', 'web:3'],
])(
  'a rollback after failed restarts of %s restores the last working spec',
  async (_, image, good) => {
    const rig = await new Rig().release(1, 2);
    const { meta, spec } = await rig.api.getService(context, 'shop_web');
    const task = { ...spec.task, container: { ...spec.task.container, image } };
    await rig.api.updateService(context, meta.id, meta.version, { ...spec, task }, {});
    rig.run(60_000);
    rig.crashes = () => true;
    for (let retry = 0; retry < 2; retry += 1) {
      await rig.do('force');
      expect(rig.named('web').lifecycle.updateState).toBe(UpdateState.paused);
      expect(await rig.previous()).toBe(good);
    }
  },
);

test('the rollback of a deploy that has started a stopped service leaves it running', async () => {
  const rig = await new Rig().release(1);
  await rig.do('stop');
  await rig.release(2);
  await rig.do('rollback');
  expect(rig.state).toEqual(['web:1', 'started']);
});

test('beside a manager of the last release, the store keeps no more, and a rollback stops nothing', async () => {
  const rig = await new Rig({ level: 7 }).release(1, 2);
  await rig.do('stop', 'start');
  expect(rig.named('web').earlier).toBeUndefined();
  await rig.do('rollback');
  expect(rig.state).toEqual(['web:2', 'started']);
});
