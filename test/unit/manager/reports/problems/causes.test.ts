import { describe, expect, test } from 'vitest';

import { createOp } from '../../../../../manager/store/ops.ts';
import { updateClusterChange } from '../../../../../manager/controlapi/cluster/cluster.ts';
import { problemsFor } from '../../../../../manager/access/stack-tokens/scoped-reports.ts';
import { newSecret, NodeState, TaskState } from '../../../../../proto/gen/objects.ts';
import { newClusterSpec, newSecretSpec, NodeAvailability } from '../../../../../proto/gen/specs.ts';
import { groupProblems } from '../../../../../proto/http/problem-groups.ts';
import { ProblemsRig } from '../../../../lib/manager/problems-rig.ts';

const minuteMs = 60_000;

describe('causes', () => {
  const labels = { 'com.docker.stack.namespace': 'shop' };
  const groups = (rig, sources = {}) =>
    groupProblems(rig.all(sources)).map(({ level, cause, effects }) => [
      level,
      ...[cause, ...effects].map(({ Kind, Subject }) => `${Kind} ${Subject.Name}`),
    ]);
  const failing = (rig, forMs, lastMs = forMs) => {
    const streak = { firstMs: 0, lastMs, errors: 9, abandoned: 0, taskless: 0, missing: 0 };
    return { failingRoutes: [{ serviceId: rig.serviceNamed('web').id, forMs, streak }] };
  };

  /** `db` has its data on n1, which goes down. */
  function outage(lock?: object) {
    const rig = new ProblemsRig();
    rig.create('db', { mounts: ['data'], labels });
    rig.create('web', { labels, constraints: ['node.hostname==n2'] });
    rig.run(20 * minuteMs);
    if (lock) {
      const spec = newSecretSpec({
        name: 'shoal-cluster-lock',
        labels: new Map(Object.entries(lock)),
      });
      rig.fixture.change({
        ops: [createOp({ kind: 'config', value: newSecret({ id: 'lock', spec }) })],
      });
    }
    expect(rig.all()).toEqual([]);
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(minuteMs);
    return rig;
  }

  test('a dead node explains its volume, its service and the site, but no older failure', () => {
    const rig = outage();
    expect(groups(rig, failing(rig, minuteMs))).toEqual([
      [
        'critical',
        'node-down n1',
        'volume-home-unavailable data',
        'service-down db',
        'route-failing web',
      ],
    ]);
    expect(
      rig
        .all()
        .map(({ Cause }) => Cause)
        .join(),
    ).not.toContain('give up');
    expect(groups(rig, failing(rig, 10 * minuteMs))).toHaveLength(2);
  });

  test('a volume that a service needs comes before an unused one', () => {
    const rig = new ProblemsRig();
    for (const name of ['archive', 'data'])
      rig.create(name, { mounts: [name], constraints: ['node.hostname==n1'] });
    rig.remove('archive');
    rig.nodeState('n1', NodeState.nodeDown);
    const volumes = rig.all().filter(({ Kind }) => Kind === 'volume-home-unavailable');
    expect(volumes.map(({ Subject }) => Subject.Name)).toEqual(['data', 'archive']);
  });

  test('a drain explains the services that it has stopped, but none that fails afterwards', () => {
    const rig = new ProblemsRig();
    rig.create('db', { mounts: ['data'] });
    rig.create('pinned', { constraints: ['node.hostname==n1'] });
    rig.run(minuteMs);
    rig.nodeSpec('n1', { availability: NodeAvailability.drain });
    rig.run(1000);
    rig.stopForOperation();
    rig.run(minuteMs);
    const drain = ['critical', 'node-draining n1'];
    expect(groups(rig)).toEqual([[...drain, 'service-down db', 'service-down pinned']]);
    expect(rig.all().at(-1).Cause).toContain('1 moving, 1 without another node');
    rig.finishOperation();
    rig.copy('n1', 'data', undefined);
    rig.run(10_000);
    rig.end('db');
    expect(groups(rig)).toEqual([
      ['critical', 'service-down db'],
      [...drain, 'service-down pinned'],
    ]);
    rig.remove('pinned');
    rig.run(minuteMs);
    expect(rig.all()).toEqual([]);
  });

  test('a stack token gets no link to a node', () => {
    const rig = outage();
    const own = problemsFor(
      rig.fixture.view,
      { scope: { stacks: ['shop'], grants: [] } },
      rig.all(),
    );
    expect(own).not.toEqual([]);
    expect(JSON.stringify(own)).not.toContain('node-down');
  });

  test('the failures of a quiet site end when its database returns, unless they go on', () => {
    const rig = outage();
    rig.report(rig.live('db'), TaskState.failed, 'exit 255');
    rig.nodeState('n1', NodeState.nodeReady);
    for (let step = 0; step < 6; step += 1) rig.run(10_000);
    expect(rig.kinds(failing(rig, 2 * minuteMs, minuteMs))).toEqual([]);
    expect(rig.kinds(failing(rig, 2 * minuteMs))).toEqual(['route-failing web']);
  });

  test('a restart of the database hides no failures that began long before it, or that go on', () => {
    const rig = new ProblemsRig();
    rig.create('db', { mounts: ['data'], labels });
    rig.create('web', { labels });
    rig.run(20 * minuteMs);
    rig.change('db', { mounts: ['data'], labels, image: 'db:2' });
    rig.run(5000);
    expect(rig.kinds(failing(rig, 10_000, 4000))).toEqual([]);
    expect(rig.kinds(failing(rig, 2 * minuteMs, minuteMs))).toEqual(['route-failing web']);
    expect(rig.kinds(failing(rig, 10_000))).toEqual(['route-failing web']);
    rig.run(20_000);
    expect(rig.kinds(failing(rig, 30_000, 10_000))).toEqual([]);
  });

  test('maintenance lasts while there is a leader and the command renews its lock', () => {
    const rig = outage({ verb: 'reboot', node: 'n1' });
    expect(rig.all().map(({ Maintenance, Remedy }) => [Maintenance, Remedy])).toEqual(
      [1, 2, 3, 4].map(() => [true, '']),
    );
    expect(rig.all({ hasLeader: false }).filter((one) => one.Maintenance)).toEqual([]);
    rig.nodeState('n3', NodeState.nodeDown);
    expect(groups(rig).map(([level]) => level)).toEqual(['maintenance', 'warning']);
    rig.run(2 * minuteMs);
    expect(groups(rig).map(([level]) => level)).toEqual(['critical', 'warning']);
  });

  test.each(['upgrade', 'reboot'])(
    'only a live upgrade excuses its heartbeat period: %s',
    (verb) => {
      const rig = outage({ verb, node: 'n1' });
      const row = rig.fixture.view.cluster();
      const spec = newClusterSpec({
        name: 'default',
        nodeCertExpiryNs: 3600e9,
        heartbeatPeriodNs: 40e9,
        labels: new Map([['shoal.upgrade.heartbeat', '5000']]),
      });
      rig.fixture.change(updateClusterChange(row, row.specVersion, spec));
      expect(rig.kinds().includes('command-unfinished')).toBe(verb === 'reboot');
      rig.run(2 * minuteMs);
      expect(rig.kinds()).toContain('command-unfinished');
    },
  );

  test.each([{ verb: 'rm' }, { node: '' }, { node: 'n3' }, labels])(
    'a lock with %o excuses nothing',
    (fields) => {
      const rig = outage({ verb: 'upgrade', node: 'n1', ...fields });
      expect(groups(rig).map(([level]) => level)).toEqual(['critical']);
    },
  );

  test('a problem that returns unseen does not keep the start of the earlier one', () => {
    const rig = new ProblemsRig();
    const since = () => Date.parse(rig.all({ warnings: ['full'] })[0].Since);
    const first = since();
    rig.advance(20 * minuteMs);
    expect(since() - first).toBe(20 * minuteMs);
  });
});
