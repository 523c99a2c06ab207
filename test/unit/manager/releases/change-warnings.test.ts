// Changes and rollbacks that do less, or more, than their author may expect.
import { expect, it } from 'vitest';
import { runSteps } from '../../../../common/pure/steps.ts';
import { optionsChecksum } from '../../../../common/pure/volume-options.ts';
import { changeWarnings } from '../../../../manager/controlapi/services/change-warnings.ts';
import { ProblemList } from '../../../../manager/reports/problems/problem-list.ts';
import { newVolumeInventory } from '../../../../proto/gen/objects.ts';
import {
  newHttpRoute,
  newRouteGuards,
  newServiceSpec,
  UpdateFailureAction,
} from '../../../../proto/gen/specs.ts';
import { admit } from '../../../lib/manager/admission.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

it('refuses new driver_opts for a volume that exists, also after the removal of its stack', async () => {
  const rig = new ReleasesRig();
  const db = { volumes: [{ type: 'volume', source: 'data', target: '/data' }] };
  const using = (device, name = 'shop_data') => ({
    volumes: { data: { name, driver_opts: { type: 'nfs', device } } },
  });
  const errors = async (more) =>
    (await rig.plan({ db: { ...db, image: 'db:2' } }, more)).Errors.map(({ Message }) => Message);
  await rig.deploy({ db }, using(':/a'));
  const checksum = optionsChecksum(Object.entries({ device: ':/a', type: 'nfs' }));
  const devices = {
    deviceVolumes: ['shop_data'],
    deviceOptions: new Map([['shop_data', checksum]]),
  };
  rig.nodeDescription('n1', { volumes: newVolumeInventory(devices) });
  const refusal = [expect.stringContaining('set "name: shop_data-2"')];
  expect(await errors(using(':/b'))).toEqual(refusal);
  expect(await errors({ volumes: { data: { name: 'shop_data' } } })).toEqual(refusal);
  expect(await errors({ volumes: { data: { name: 'shop_data', external: true } } })).toEqual([]);
  expect(await errors(using(':/a'))).toEqual([]);
  expect(await errors(using(':/b', 'shop_data-2'))).toEqual([]);
  await rig.api.stacks.remove(rig.caller, 'shop', false, { spared: [] });
  rig.run(60_000);
  expect(await errors(using(':/a'))).toEqual([]);
  expect(await errors(using(':/b'))).toEqual(refusal);
});

const users = (id) => ({ authSecret: 'users', authSecretId: id });

it.each([
  [users('2'), {}, ['the rollback removes the password from a.example']],
  [users('2'), users('1'), ['the rollback restores the earlier users of a.example']],
  [
    { allow: ['::1'] },
    { allow: ['::1', '::2'] },
    ['the rollback restores the earlier allow list of a.example'],
  ],
  [{ allow: ['::1', '::2'] }, { allow: ['::1'] }, []],
  [users('1'), users('1'), []],
  [{}, users('1'), []],
])('names the guards that a rollback from %j to %j undoes', (from, to, expected) => {
  const [before, spec] = [from, to].map((guards) =>
    newServiceSpec({
      route: newHttpRoute({ hosts: ['a.example'], path: '/', guards: newRouteGuards(guards) }),
    }),
  );
  expect(changeWarnings(before, spec, true)).toEqual(expected);
});

const route = { 'shoal.http.host': 'a.example', 'shoal.http.port': '80' };
const removal = 'the rollback removes the allow list from a.example';

function causesOf({ view, fixture }) {
  const usual = { hasLeader: true, isReachable: () => true, warnings: [], certificates: [] };
  const sources = { ...usual, view, nowMs: fixture.wallMs, nodeId: 'n1' };
  return runSteps(new ProblemList().compute(sources, { suggests: false }))
    .map(({ Cause }) => Cause)
    .join('\n');
}

it('reports the guard that a failed release took with it', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web: { labels: route } });
  const labels = { ...route, 'shoal.http.allow': '10.0.0.0/8' };
  await rig.deploy({ web: { image: 'web:crash', labels } });
  expect(causesOf(rig)).toContain(`${removal}; web failed`);
});

it('reports the guard that a failed update took with it', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web: { labels: route } });
  const { id, current } = rig.named('web');
  const { labels, task, update } = current.spec;
  const spec = {
    ...current.spec,
    labels: new Map([...labels, ['shoal.http.allow', '10.0.0.0/8']]),
    task: { ...task, container: { ...task.container, image: 'web:crash' } },
    update: { ...update, failureAction: UpdateFailureAction.updateRollback },
  };
  rig.fixture.change(admit(rig.view, { kind: 'update', ref: id, version: current.version, spec }));
  rig.run(30_000);
  expect(causesOf(rig)).toContain(`was rolled back (${removal})`);
});
