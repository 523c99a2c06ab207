// The `shoal.scale.*` labels in the control API, and what updates and deploys do to the autoscaler's count.
import { withRollout } from '../../../../manager/controlapi/services/rollout.ts';
import { withRoute } from '../../../../manager/controlapi/services/route.ts';
import { withScaling } from '../../../../manager/controlapi/services/scaling.ts';
import { isExclusive } from '../../../../manager/volumes/rules/mounts.ts';
import { clusterSamples } from '../../../../manager/reports/metrics/cluster-samples.ts';
import { SnapshotInstaller } from '../../../../manager/store/snapshot-installer.ts';
import { captureSnapshot } from '../../../../manager/store/snapshot.ts';
import { Store } from '../../../../manager/store/store.ts';
import { describe, expect, test } from 'vitest';
import { serviceView } from '../../../../manager/controlapi/views.ts';
import { createOp, homeOf, putOp } from '../../../../manager/store/ops.ts';
import { replicasOf } from '../../../../manager/store/replicas.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import { newCluster, newClusterLifecycle, newServiceScale } from '../../../../proto/gen/objects.ts';
import { newClusterSpec, newGlobalMode, newServiceMode } from '../../../../proto/gen/specs.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { HomesRig, volumeSpec } from '../../../lib/manager/homes-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const labelsOf = (scale) =>
  Object.fromEntries(Object.entries(scale).map(([key, value]) => [`shoal.scale.${key}`, value]));
const byCpu = { max: '9', cpu: '70%' };
const options = (scale, more = {}) => ({ mounts: [], labels: labelsOf(scale), ...more });

function scaleTo(rig, { id }, replicas) {
  const value = { kind: 'serviceScale', value: newServiceScale({ replicas }) };
  rig.fixture.change({ ops: [putOp({ ...homeOf.serviceScale, key: id }, value)] });
  rig.run();
}

describe('labels', () => {
  test('read like clean ones with spaces, units and a carriage return', () => {
    const rig = new HomesRig();
    rig.create('web', options({ min: ' 2', max: '9\r', cpu: '70 %', 'down-after': '2M ' }));
    const { scaling } = rig.serviceNamed('web').current.spec;
    expect(scaling).toMatchObject({ min: 2, max: 9, cpu: 70, downAfterMs: 120_000 });
    expect(rig.tasks(rig.serviceNamed('web').id)).toHaveLength(2);
  });

  test('refuse sleep for a service whose backups need a running task', () => {
    const labels = {
      ...labelsOf({ min: '0', max: '1' }),
      'shoal.http.host': 'wiki.example.com',
      'shoal.http.port': '80',
      'shoal.backup.command': 'dump',
    };
    expect(() => new HomesRig().create('wiki', { labels })).toThrow(
      'label shoal.scale.min=0 cannot be used with shoal.backup.command',
    );
  });

  test.each([
    [{ ...byCpu, min: '10' }, 'label shoal.scale.min=10 is above shoal.scale.max=9'],
    [{ ...byCpu, min: '-1' }, '"-1" for label shoal.scale.min'],
    [{ ...byCpu, min: '0' }, 'label shoal.scale.min=0 needs a route'],
    [{ min: '0', max: '2' }, 'label shoal.scale.max needs a target'],
    [{ ...byCpu, min: '0', idle: '15' }, '"15" for label shoal.scale.idle'],
    [{ ...byCpu, max: '2.5' }, '"2.5" for label shoal.scale.max'],
    [{ ...byCpu, max: '99999999' }, 'shoal.scale.max: must be at most'],
    [{ ...byCpu, cpu: '0.5' }, '"0.5" for label shoal.scale.cpu: must be a percentage'],
    [{ ...byCpu, rate: '0' }, '"0" for label shoal.scale.rate'],
    [{ ...byCpu, requests: '' }, '"" for label shoal.scale.requests'],
    [{ ...byCpu, 'down-after': '60' }, '"60" for label shoal.scale.down-after'],
    [{ cpu: '70%' }, 'label shoal.scale.cpu needs shoal.scale.max'],
    [{ max: '9' }, 'label shoal.scale.max needs a target'],
    [{ max: '9', requests: '5' }, 'label shoal.scale.requests needs a route'],
    [{ max: '9', rate: '5/s' }, 'label shoal.scale.rate needs a route'],
  ])('%o is refused', (scale, message) => {
    expect(() => new HomesRig().create('web', options(scale))).toThrow(message);
  });

  test('are refused for a global service', () => {
    const mode = newServiceMode({ mode: { kind: 'global', value: newGlobalMode() } });
    expect(() => new HomesRig().create('web', options(byCpu, { spec: { mode } }))).toThrow(
      'can only be used with a replicated service',
    );
  });

  test('are refused for an exclusive volume above one replica', () => {
    const rig = new HomesRig();
    expect(() => rig.create('db', { labels: labelsOf(byCpu) })).toThrow(
      /shoal.scale.max=9 cannot be used while volume .* is exclusive/,
    );
    rig.create('one', { labels: labelsOf({ ...byCpu, max: '1' }) });
  });

  test('make a first volume exclusive, whatever the count is at that moment', () => {
    const rig = new HomesRig();
    rig.create('web', options(byCpu));
    scaleTo(rig, rig.serviceNamed('web'), 6);
    expect(() => rig.change('web', { labels: labelsOf(byCpu), replicas: 6 })).toThrow(
      'is exclusive: set the label shoal.volumes',
    );
    rig.create('one', { labels: labelsOf({ ...byCpu, max: '1' }), replicas: 2 });
    expect(isExclusive(rig.serviceNamed('one').current.spec)).toBe(true);
  });

  test.each([
    ['shoal.scale.idle', '1D', '24h'],
    ['shoal.scale.down-after', '.5d', '12h'],
    ['shoal.update.canary', '10%:1d', '10%:24h'],
    ['shoal.http.rate-limit', '5/d', '5 / 24H'],
    ['shoal.http.rate-limit', '5/1m30s', '5/90s'],
  ])('%s=%s means %s', (name, form, plain) => {
    const settings = (text: string) => {
      const { view, fixture } = new DeciderRig();
      const value = newCluster({
        id: 'c',
        spec: newClusterSpec(),
        lifecycle: newClusterLifecycle({ level: newestLevel }),
      });
      fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
      const spec = volumeSpec('web', options({ min: '0', max: '3', rate: '5' }));
      const labels = new Map(spec.labels)
        .set('shoal.http.host', 'web.test')
        .set('shoal.http.port', '80')
        .set(name, text);
      const { route, scaling, rollout } = withRollout(
        view,
        withScaling(withRoute(view, { ...spec, labels })),
      );
      return { route, scaling, rollout };
    };
    expect(settings(form)).toEqual(settings(plain));
  });

  test('that an older release stored have no effect, and the update says so', () => {
    const rig = new HomesRig();
    rig.createOld('web', options({ max: 'many' }));
    expect(rig.change('web', options({ max: 'many' }, { replicas: 3 }))).toEqual([
      expect.stringContaining('shoal.scale.max was stored by an older version'),
    ]);
    expect(replicasOf(rig.serviceNamed('web'))).toBe(3);
  });
});

describe('the count', () => {
  test('is shown in the spec, and survives updates, manual scaling and rollbacks', () => {
    const rig = new HomesRig();
    rig.create('web', options(byCpu, { replicas: 2 }));
    const row = () => rig.serviceNamed('web');
    scaleTo(rig, row(), 6);
    expect(serviceView(row()).spec.mode.mode.value.replicas).toBe(6);
    for (const replicas of [6, 2])
      expect(rig.change('web', options(byCpu, { replicas }))).toEqual([]);
    expect(rig.change('web', options(byCpu, { replicas: 3 }))).toEqual([
      expect.stringContaining('the replica count 3 has no effect'),
    ]);
    rig.rollBack('web');
    expect(rig.tasks(row().id)).toHaveLength(6);
    expect(replicasOf(row())).toBe(6);
    rig.change('web', options({}, { replicas: 3 }));
    expect(replicasOf(row())).toBe(3);
  });

  test('is in the metrics with its bounds', () => {
    const rig = new HomesRig();
    rig.create('web', options(byCpu));
    scaleTo(rig, rig.serviceNamed('web'), 6);
    const values = [...clusterSamples(rig.view)].map(({ spec, value }) => [spec.name, value]);
    expect(Object.fromEntries(values)).toMatchObject({
      shoal_service_replicas_desired: 6,
      shoal_service_replicas_min: 1,
      shoal_service_replicas_max: 9,
    });
  });

  test('survives a snapshot', () => {
    const rig = new HomesRig();
    rig.create('web', options(byCpu));
    scaleTo(rig, rig.serviceNamed('web'), 6);
    const cut = captureSnapshot(rig.fixture.store);
    const installer = new SnapshotInstaller();
    const store = new Store();
    while (!cut.isDone) installer.feed(cut.encodeSlice(100));
    while (installer.step(100));
    store.replace(installer.finish());
    const { id, scale, scaleVersion } = rig.serviceNamed('web');
    expect(store.view.service(id)).toMatchObject({ scale, scaleVersion });
  });

  test('is no change to a deploy, and a release replaces all replicas', async () => {
    const rig = new ReleasesRig();
    const web = { 'x-shoal': { scale: { min: 2, max: 9, cpu: '70%' } } };
    await rig.deploy({ web });
    scaleTo(rig, rig.named('web'), 5);
    expect((await rig.plan({ web })).Services).toMatchObject([{ Action: 'unchanged' }]);
    await rig.deploy({ web: { ...web, image: 'web:2' } });
    expect(rig.running()).toEqual(Array(5).fill('web web:2'));
    await rig.rollBack();
    expect(rig.running()).toEqual(Array(5).fill('web web:1'));
  });
});
