// Changes and rollbacks that do less, or more, than their author may expect.
import { expect, it } from 'vitest';
import { runSteps } from '../../../../common/pure/steps.ts';
import { changeWarnings } from '../../../../manager/controlapi/services/change-warnings.ts';
import { ProblemList } from '../../../../manager/reports/problems/problem-list.ts';
import {
  newHttpRoute,
  newRouteGuards,
  newServiceSpec,
  UpdateFailureAction,
} from '../../../../proto/gen/specs.ts';
import { admit } from '../../../lib/manager/admission.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const warningsOf = async (plan) => (await plan).Warnings.map(({ Message }) => Message).join('\n');

it('warns that new driver_opts do not change a volume that exists', async () => {
  const rig = new ReleasesRig();
  const db = { volumes: [{ type: 'volume', source: 'data', target: '/data' }] };
  const using = (driver_opts) => ({ volumes: { data: { name: 'shop_data', driver_opts } } });
  await rig.deploy({ db }, using({ type: 'nfs', device: ':/a' }));
  const plan = (device) =>
    rig.plan({ db: { ...db, image: 'db:2' } }, using({ device, type: 'nfs' }));
  expect(await warningsOf(plan(':/b'))).toContain('options of volume shop_data have changed');
  expect(await warningsOf(plan(':/a'))).not.toContain('options of volume');
});

it('warns when a loopback port opens on every address', async () => {
  const rig = new ReleasesRig();
  const port = { target: 5432, published: '5432', protocol: 'tcp' };
  const ports = [{ ...port, host_ip: '127.0.0.1' }];
  await rig.deploy({ db: { ports } });
  expect(await warningsOf(rig.plan({ db: { ports: [port] } }))).toContain(
    'port 5432 was open only on 127.0.0.1, and this change opens it on every address',
  );
  for (const db of [{}, { ports, image: 'db:2' }])
    expect(await warningsOf(rig.plan({ db }))).not.toContain('every address');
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
