// The list of problems, on three nodes with all deciders.
import { describe, expect, test } from 'vitest';

import { runSteps } from '../../../../../common/pure/steps.ts';
import { machinesChange } from '../../../../../manager/store/node-machines.ts';
import { createOp, homeOf, putOp } from '../../../../../manager/store/ops.ts';
import { beginOperation } from '../../../../../manager/volumes/rules/changes.ts';
import {
  Impairment,
  newMachine,
  newMemoryPressure,
  newNetwork,
  newNodeCertificate,
  newNodeMachines,
  newTaskRestart,
  newTaskStatus,
  NodeState,
  TaskState,
  VolumeOperationKind,
} from '../../../../../proto/gen/objects.ts';
import * as specs from '../../../../../proto/gen/specs.ts';
import { HomesRig, volumeSpec } from '../../../../lib/manager/homes-rig.ts';
import { ProblemsRig as Rig } from '../../../../lib/manager/problems-rig.ts';

const minuteMs = 60_000;
const hourMs = 3_600_000;
const dayMs = 86_400_000;
const never = {
  restart: specs.newRestartPolicy({ condition: specs.RestartCondition.restartNone }),
};
const job = {
  mode: {
    mode: {
      kind: 'replicatedJob',
      value: specs.newReplicatedJobMode({ maxConcurrent: 1, totalCompletions: 1 }),
    },
  },
};
const afterMigration = { labels: { 'shoal.depends-on': 'migrate:completed' } };

describe('services', () => {
  test('no step of a start, a scaling, a rollout or a requested rollback is a problem', () => {
    const rig = new Rig();
    const seen = rig.record();
    // Each new task has to wait for the old one to free its node.
    const task = { placement: specs.newPlacement({ maxReplicas: 1 }) };
    rig.create('web', { ...afterMigration, replicas: 2, task });
    rig.create('migrate', { spec: job });
    rig.run(10_000);
    rig.end('migrate', TaskState.complete);
    rig.change('web', { replicas: 3, task });
    rig.change('web', { replicas: 3, task, image: 'db:2' });
    rig.run(30_000);
    rig.rollBack('web');
    rig.run(30_000);
    expect([rig.running('web').length, [...seen]]).toEqual([3, []]);
    rig.end('web');
    expect([...seen]).toContainEqual(expect.stringContaining('runs 2 of 3 tasks'));
  });

  test('an update during an outage does not delay its report', () => {
    const rig = new Rig();
    rig.create('db');
    rig.run(5 * minuteMs);
    const report = rig.report.bind(rig);
    rig.report = (task, state) => state === TaskState.running || report(task, state);
    for (const image of ['db:2', 'db:3']) {
      expect(rig.kinds()).toEqual([]);
      rig.change('db', { image });
      rig.run(30_000);
    }
    expect(rig.kinds()).toEqual(['service-down db']);
  });

  test('a start may take five minutes, or two if no replica runs, as for the alert', () => {
    const rig = new Rig();
    rig.create('api');
    rig.report = () => undefined;
    rig.change('api', { replicas: 2 });
    rig.create('web');
    rig.advance(1.5 * minuteMs);
    expect(rig.kinds()).toEqual([]);
    rig.advance(2.5 * minuteMs);
    expect(rig.all()).toMatchObject([{ Cause: expect.stringContaining('web.1 is assigned') }]);
    rig.advance(2 * minuteMs);
    expect(rig.kinds()).toEqual(['service-down web', 'service-degraded api']);
  });

  test('a task without a node gets the change that explain suggests', () => {
    const rig = new Rig();
    rig.create('web', { replicas: 4, task: { placement: specs.newPlacement({ maxReplicas: 1 }) } });
    expect(rig.all()).toMatchInlineSnapshot(`
      [
        {
          "Cause": "service web runs 3 of 4 tasks: web.4 is pending: no suitable node (max replicas per node limit exceed)",
          "ID": "service-degraded/service/web1",
          "Kind": "service-degraded",
          "Remedy": "allow 2 replicas per node: shoal service update --replicas-max-per-node 2 web",
          "Severity": "warning",
          "Since": "2026-01-01T00:00:00Z",
          "Subject": {
            "ID": "web1",
            "Name": "web",
            "Type": "service",
          },
        },
      ]
    `);
  });

  test('a crash loop stays one problem with one start, until the task has run for a while', () => {
    const rig = new Rig();
    rig.create('web');
    rig.run(minuteMs);
    rig.end('web');
    const [{ ID, Since }] = rig.all();
    rig.run(5000);
    for (let crash = 0; crash < 8; crash += 1) {
      rig.end('web');
      while (rig.running('web').length === 0) rig.run(1000);
      expect(rig.all()).toMatchObject([{ ID, Since, Kind: 'service-down' }]);
    }
    expect(rig.all()[0].Cause).toMatchInlineSnapshot(
      `"service web runs 1 of 1 task, but not steadily: web.1 is in a crash loop, and last failed on n1: exit 1"`,
    );
    rig.run(31_000);
    expect(rig.kinds()).toEqual([]);
  });

  test('a crash every 45 s is one problem from the third, until ten minutes after the last', () => {
    const rig = new Rig();
    rig.create('web');
    rig.run(minuteMs);
    const listed = [];
    for (let crash = 0; crash < 8; crash += 1) {
      rig.run(25_000);
      rig.end('web');
      rig.run(20_000);
      listed.push(rig.kinds().join());
    }
    expect(listed).toEqual(['', '', ...Array.from({ length: 6 }, () => 'service-crashing web')]);
    expect(rig.all()[0].Cause).toMatch(/every 45 s: web.1 last failed on n.: exit 1$/);
    rig.advance(9 * minuteMs);
    expect(rig.kinds()).toEqual(['service-crashing web']);
    expect(rig.kinds({ nowMs: rig.fixture.wallMs + minuteMs })).toEqual([]);
    rig.change('web', { image: 'db:2' });
    expect(rig.kinds()).toEqual([]);
  });

  test.each([
    ['crashes every 45 s', { failures: 3 }, ['service-crashing web']],
    ['has left a crash loop', { failures: 3, loopMs: 90_000 }, []],
    ['is a timer', { failures: 0, error: '' }, []],
  ])('a container that restarts in place and %s', (_name, fields, kinds) => {
    const rig = new Rig();
    rig.create('web');
    rig.run(5 * minuteMs);
    const latest = [100_000, 55_000, 10_000].map((ms) => ({ atMs: rig.fixture.wallMs - ms }));
    const restart = newTaskRestart({ exits: 3, latest, error: 'exit 1', ...fields });
    const status = { state: TaskState.running, timestampMs: rig.fixture.wallMs, restart };
    const value = newTaskStatus(status);
    const key = rig.live('web').id;
    rig.fixture.change({
      ops: [putOp({ ...homeOf.taskStatus, key }, { kind: 'taskStatus', value })],
    });
    expect(rig.kinds()).toEqual(kinds);
  });

  test.each([
    ['its node is cut off', true, []],
    ['it crashes', false, ['service-crashing web']],
  ])('a container that ends with 255 three times because %s', (_name, isCut, kinds) => {
    const rig = new Rig();
    rig.create('web');
    for (let round = 0; round < 3; round += 1) {
      rig.run(minuteMs);
      const { id: key, nodeId } = rig.live('web');
      if (isCut) rig.nodeState(nodeId, NodeState.nodeDown);
      rig.run(minuteMs);
      rig.nodeState(nodeId, NodeState.nodeReady);
      const value = newTaskStatus({ state: TaskState.failed, exitCode: 255 });
      rig.fixture.change({
        ops: [putOp({ ...homeOf.taskStatus, key }, { kind: 'taskStatus', value })],
      });
    }
    rig.run(minuteMs);
    expect(rig.kinds()).toEqual(kinds);
  });

  test('replicas that crash together count as one crash', () => {
    const rig = new Rig();
    rig.create('web', { replicas: 3 });
    rig.run(minuteMs);
    for (const task of rig.tasks(rig.serviceNamed('web').id))
      rig.report(task, TaskState.failed, 'exit 1');
    rig.run(20_000);
    expect(rig.kinds()).toEqual([]);
  });

  test('a global service lacks replicas, or has no eligible node', () => {
    const rig = new Rig();
    const spec = { mode: { mode: { kind: 'global', value: {} } } };
    rig.create('agent', { spec, task: never });
    rig.create('nowhere', { spec, constraints: ['node.labels.gpu==yes'] });
    rig.end('agent');
    rig.run(minuteMs);
    expect(rig.all().map(({ Cause, Remedy }) => [Cause, Remedy])).toMatchInlineSnapshot(`
      [
        [
          "service agent runs 2 of 3 tasks: agent.n1 failed on n1: exit 1; the restart policy does not replace it",
          "see "shoal service logs agent"",
        ],
        [
          "global service nowhere has no task, because no node is eligible",
          "label n1 with gpu=yes: shoal node update --label-add gpu=yes n1",
        ],
      ]
    `);
  });
});

describe('jobs and updates', () => {
  function migrated(task) {
    const rig = new Rig();
    rig.create('migrate', { spec: job, task });
    rig.end('migrate', TaskState.complete);
    rig.create('web', afterMigration);
    rig.change('migrate', { spec: job, task, image: 'db:2' });
    rig.change('web', { ...afterMigration, image: 'db:2' });
    rig.run(10 * minuteMs);
    expect(rig.kinds()).toEqual([]);
    rig.end('migrate');
    return rig;
  }

  test('a failed migration and the update that it holds last until a run completes', () => {
    const rig = migrated(never);
    expect(rig.all().map(({ Kind, Cause, Remedy }) => [Kind, Cause, Remedy]))
      .toMatchInlineSnapshot(`
      [
        [
          "job-failed",
          "the last run of job migrate failed: migrate.n2 failed on n2: exit 1",
          "see "shoal service logs migrate", then update the job or run "shoal job run migrate"",
        ],
        [
          "update-held",
          "the update of service web is waiting for migrate to complete (its last run failed)",
          "fix migrate: see "shoal service logs migrate", then update the job or run "shoal job run migrate"",
        ],
      ]
    `);
    rig.change('migrate', { spec: job, task: never, image: 'db:3' });
    expect(rig.kinds()).toEqual(['job-failed migrate']);
    rig.end('migrate', TaskState.complete);
    expect(rig.kinds()).toEqual([]);
  });

  test('a migration that is retried without limit holds the update too', () => {
    expect(migrated({}).kinds()).toEqual(['job-stuck migrate', 'update-held web']);
  });

  test('an update and a run that take very long', () => {
    const rig = new Rig();
    rig.create('backup', { spec: job });
    const spec = { update: specs.newUpdateConfig({ parallelism: 1, delayNs: dayMs * 1e6 }) };
    rig.create('web', { replicas: 2, spec });
    rig.change('web', { replicas: 2, spec, image: 'db:2' });
    rig.advance(2 * hourMs);
    expect(rig.kinds()).toEqual(['update-slow web']);
    rig.advance(5 * hourMs);
    expect(rig.kinds()).toEqual(['job-stuck backup', 'update-slow web']);
  });

  function updatedBadly(config, options = {}) {
    const rig = new Rig();
    const spec = { update: specs.newUpdateConfig({ parallelism: 1, monitorNs: 5e9, ...config }) };
    rig.create('web', { spec });
    rig.change('web', { spec, image: 'db:2', ...options });
    return rig;
  }

  test('a paused update names the failure', () => {
    const rig = updatedBadly({ failureAction: specs.UpdateFailureAction.updatePause });
    rig.end('web');
    rig.run(minuteMs);
    expect(rig.all()).toMatchObject([
      {
        Kind: 'update-paused',
        Cause: expect.stringMatching(/is paused: web.1 failed on n.: exit 1$/),
      },
    ]);
  });

  test('an automatic rollback lasts until the next update, or for a day', () => {
    const rig = updatedBadly({ failureAction: specs.UpdateFailureAction.updateRollback });
    rig.end('web');
    rig.run(minuteMs);
    expect(rig.all()).toMatchObject([
      {
        Kind: 'update-rolled-back',
        Cause: expect.stringMatching(/back: web.1 failed on n.: exit 1$/),
      },
    ]);
    expect(rig.kinds({ nowMs: rig.fixture.wallMs + dayMs })).toEqual([]);
    rig.update(rig.serviceNamed('web').id, rig.serviceNamed('web').current.spec);
    expect(rig.kinds()).toEqual([]);
  });

  test('a start-first update whose new task has no node is held, and the service is whole', () => {
    const rig = updatedBadly(
      { order: specs.UpdateOrder.startFirst },
      { constraints: ['node.hostname==none'] },
    );
    expect(rig.kinds()).toEqual(['update-held web']);
  });
});

describe('the cluster', () => {
  test('a lost node, its volume and its service, with the start that the store records', () => {
    const rig = new Rig();
    rig.create('db', { mounts: ['data'] });
    const home = rig.volume().home.nodeId;
    rig.run(minuteMs);
    rig.nodeState(home, NodeState.nodeDown);
    const Since = new Date(rig.fixture.wallMs).toISOString().slice(0, 19);
    rig.run(10_000);
    expect(rig.kinds()).toEqual([
      'volume-home-unavailable data',
      'service-down db',
      `node-down ${home}`,
    ]);
    expect(rig.all().map((problem) => problem.Since.slice(0, 19))).toEqual([Since, Since, Since]);
    const [ofVolume, , ofNode] = rig.all();
    expect(ofVolume.Remedy).toMatch(/"shoal status" there.*volume recover/);
    expect(ofNode.Remedy).toMatch(/"shoal status" there.*cluster rm/);
    rig.nodeSpec(home, { availability: specs.NodeAvailability.drain });
    expect(rig.kinds().at(-1)).toBe(`drained-node-down ${home}`);
  });

  test.each([
    [['a', 'a'], 'node n3 has joined again, and its old entry n3 is down'],
    [['a', 'b'], 'node n3 (n3) is down, and another node has its name'],
    [[], 'node n3 (n3) is down, and another node has its name'],
  ])('a node that is down beside its namesake, on the machines %j', (holders, Cause) => {
    const rig = new Rig();
    rig.nodeState('n3', NodeState.nodeDown);
    rig.run(minuteMs);
    rig.node('new', { description: { hostname: 'n3' } });
    for (const [at, id] of holders.entries()) {
      const machines = newNodeMachines({ holder: newMachine({ id }) });
      rig.fixture.change(machinesChange(rig.fixture.view.node(['n3', 'new'][at]), machines));
    }
    const Remedy = expect.stringMatching(/may still run.* Only if .*"shoal cluster rm n3"$/);
    expect(rig.all()).toMatchObject([{ Cause, Remedy }]);
  });

  test('a remedy names a node by its id while its name is shared', () => {
    const rig = new Rig();
    rig.node('original', { description: { hostname: 'web' } });
    const machines = newNodeMachines({
      undecided: [newMachine({ id: 'b', address: '192.0.2.2' })],
    });
    rig.fixture.change(machinesChange(rig.fixture.view.node('original'), machines));
    expect(rig.all()[0].Remedy).toContain('"shoal node keep web 192.0.2.2"');
    rig.node('clone', { description: { hostname: 'web' } });
    expect(rig.all()).toMatchObject([
      { Remedy: expect.stringContaining('"shoal node keep original 192.0.2.2"') },
    ]);
  });

  test('the warnings of another node, bounded and on one line, while it is ready', () => {
    const rig = new Rig();
    rig.nodeDescription('n2', { warnings: ['disk\n\u001B[2Jfull', 'port 80'] });
    expect(rig.all()).toMatchObject([
      {
        Kind: 'node-warning',
        Cause: 'node n2: disk  [2Jfull; port 80',
        Warnings: ['disk  [2Jfull', 'port 80'],
      },
    ]);
    rig.nodeDescription('n2', { warnings: Array.from({ length: 30 }, () => 'x'.repeat(2000)) });
    expect(rig.all()[0].Cause).toMatch(/^node n2: (x{499}…; ){9}21 more: /);
    rig.nodeState('n2', NodeState.nodeDown);
    expect(rig.kinds()).toEqual(['node-down n2']);
  });

  test('an impaired node is named with its cause, also if that cannot be stored', () => {
    const rig = new Rig();
    rig.nodeDescription('n2', { impairment: Impairment.engineStalled });
    expect(rig.all({ impairment: Impairment.diskStalled }).map(({ Cause }) => Cause)).toEqual([
      'node n1 is impaired: its disk does not answer',
      'node n2 is impaired: its Docker Engine does not answer',
    ]);
    rig.nodeDescription('n2', { engineAvailable: false });
    expect(rig.kinds()).toEqual(['node-down n2']);
  });

  test('no remedy gives up a suspect node or its data', () => {
    const rig = new Rig();
    HomesRig.prototype.create.call(rig, 'db');
    const { id, status } = rig.view.node(rig.live('db').nodeId);
    const remedies = (mayReturn) => {
      const value = { ...status, state: NodeState.nodeDown, mayReturn };
      rig.fixture.change({
        ops: [putOp({ ...homeOf.nodeStatus, key: id }, { kind: 'nodeStatus', value })],
      });
      return rig
        .all()
        .map(({ Remedy }) => Remedy)
        .join();
    };
    expect(remedies(true)).not.toMatch(/recover|cluster rm/);
    expect(remedies(false)).toMatch(/recover.*cluster rm/);
  });

  test('memory pressure names its service, unless that is too small to be the cause', () => {
    const rig = new Rig();
    rig.create('leak');
    const [{ id }] = rig.fixture.view.services();
    const shown = (fields) => {
      rig.nodeDescription('n2', {
        memoryBytes: 2 ** 30,
        memoryPressure: newMemoryPressure(fields),
      });
      const { Cause, Remedy } = rig.all().find(({ Kind }) => Kind === 'memory-pressure');
      return `${Cause}: ${Remedy}`;
    };
    expect(shown({ killed: true, killedServiceId: id })).toMatch(
      /killed a task of service leak: give leak a memory limit.* 512M leak/,
    );
    expect(shown({ largestServiceId: id, largestBytes: 2 ** 29 })).toMatch(
      /is short of memory; service leak used the most, 512.*mem_limit/,
    );
    expect(shown({ largestServiceId: id, largestBytes: 2 ** 20 })).not.toContain('leak');
    expect(shown({ outsideTasks: true, outsideProcess: 'java (pid 7)' })).toContain(
      'the process java (pid 7), which belongs to no task, took the memory: Shoal kills only',
    );
    rig.nodeState('n2', NodeState.nodeDown);
    expect(shown({})).toContain('was short of memory at its last report');
  });

  test('an unreachable manager, a missing leader and own warnings', () => {
    const rig = new Rig();
    for (const id of ['n1', 'n2', 'n3']) rig.nodeRole(id, specs.NodeRole.manager);
    const isReachable = ({ id }) => id !== 'n3';
    expect(rig.kinds({ isReachable })).toEqual([]);
    rig.advance(minuteMs);
    expect(rig.all({ isReachable, warnings: ['a', 'b'] }).map(({ Cause }) => Cause)).toEqual([
      '1 of 3 managers cannot be reached (n3), and the cluster loses its quorum if another one fails',
      'node n1: a; b',
    ]);
    expect(rig.kinds({ isReachable, hasLeader: false })).toEqual(['no-leader']);
  });

  test('only a manager that does not vote yet gets time to connect', () => {
    const rig = new Rig();
    for (const id of ['n1', 'n2', 'n3']) rig.nodeRole(id, specs.NodeRole.manager);
    const kinds = (voters) =>
      rig.kinds({ consensus: { voters, heard: [] }, isReachable: ({ id }) => id !== 'n3' });
    expect(kinds([])).toEqual([]);
    expect(kinds([rig.view.node('n3').lifecycle.raftId])).toEqual(['quorum-at-risk']);
  });

  test('slow managers are told from missing ones', () => {
    const rig = new Rig();
    for (const id of ['n1', 'n2', 'n3']) rig.nodeRole(id, specs.NodeRole.manager);
    rig.advance(minuteMs);
    const voters = rig.view.nodes().map(({ lifecycle }) => lifecycle.raftId);
    const shown = (hasLeader: boolean, reached: string[], heard: number[]) => {
      const consensus = { knowsLeader: hasLeader, voters, heard, writeMs: 1200 };
      const isReachable = ({ id }) => reached.includes(id);
      const [{ Cause, Remedy }] = rig.all({ hasLeader, consensus, isReachable });
      return `${Cause}\n${Remedy}`;
    };
    expect(shown(false, ['n1'], [])).toContain('--force-new-cluster');
    expect(shown(false, ['n1', 'n2'], [])).toMatch(/reach n3. 2 of 3 managers answer.* 1.2 s/);
    expect(shown(false, ['n1', 'n2'], [])).not.toContain('--force-new-cluster');
    expect(shown(false, ['n1'], voters)).not.toContain('--force-new-cluster');
    expect(shown(true, ['n1', 'n2'], voters)).toContain('do not answer calls in time (n3)');
  });

  test('certificates that have failed or expire soon', () => {
    const rig = new Rig();
    const { wallMs } = rig.fixture;
    const ExpiresAt = new Date(wallMs + dayMs).toISOString();
    const certificates = [
      { Host: 'new.test', Source: 'auto', State: 'pending' },
      { Host: 'short.test', Source: 'auto', State: 'valid', ExpiresAt },
      { Host: 'own.test', Source: 'secret:own', State: 'valid', ExpiresAt },
      { Host: 'bad.test', Source: 'auto', State: 'failed', Error: 'refused' },
    ];
    for (const [id, days] of [
      ['n1', 17],
      ['n2', 19],
    ])
      rig.nodeDescription(id, {
        certificate: newNodeCertificate({
          notBeforeMs: wallMs - (90 - days) * dayMs,
          notAfterMs: wallMs + days * dayMs,
        }),
      });
    expect(rig.kinds({ certificates, rootExpiresMs: wallMs + 89 * dayMs })).toEqual([
      'route-certificate bad.test',
      'route-certificate own.test',
      'node-certificate n1',
      'root-expiring',
    ]);
  });

  test('a certificate that stays pending', () => {
    const rig = new Rig();
    const route = specs.newHttpRoute({ hosts: ['new.test'], tls: specs.RouteTls.auto });
    rig.service('web', volumeSpec('web', { mounts: [], replicas: 0, spec: { route } }));
    const certificates = [{ Host: 'new.test', Source: 'auto', State: 'pending' }];
    rig.advance(9 * minuteMs);
    expect(rig.kinds({ certificates })).toEqual([]);
    rig.advance(2 * minuteMs);
    expect(rig.kinds({ certificates })).toEqual(['route-certificate new.test']);
  });

  test('a network is nearly full from nine tenths of its addresses', () => {
    const rig = new Rig();
    const spec = specs.newNetworkSpec({ name: 'front', driver: 'overlay', subnet: '10.9.0.0/27' });
    rig.fixture.change({
      ops: [createOp({ kind: 'network', value: newNetwork({ id: 'front', spec }) })],
    });
    const task = { networks: [specs.newNetworkAttachmentConfig({ target: 'front' })] };
    rig.create('web', { task, replicas: 25 });
    expect(rig.kinds()).toEqual([]);
    rig.change('web', { task, replicas: 26 });
    expect(rig.all()).toMatchObject([
      { Cause: expect.stringContaining('uses 27 of its 29 addresses') },
    ]);
    rig.change('web', { task, replicas: 29 });
    expect(rig.kinds()).toEqual(['service-degraded web', 'network-nearly-full front']);
  });
});

test('a service that is removed between two steps of the list is left out', () => {
  const rig = new Rig();
  for (const name of ['one', 'two']) rig.create(name, { task: never });
  rig.run();
  for (const name of ['one', 'two']) rig.end(name);
  expect(rig.kinds()).toEqual(['service-down one', 'service-down two']);
  const [first, second] = rig.fixture.view.services().map(({ current }) => current.spec.name);
  const steps = rig.steps();
  steps.next();
  rig.remove(second);
  expect(runSteps(steps).map(({ Subject }) => Subject.Name)).toEqual([first]);
});

test('a move that keeps a service stopped is named', () => {
  const rig = new Rig();
  rig.create('db', { mounts: ['data'] });
  const operation = {
    id: 'o',
    kind: VolumeOperationKind.operationMove,
    toNodeId: 'n3',
    startedAtMs: 1,
  };
  rig.fixture.change({ ops: beginOperation([rig.volume()], operation) });
  rig.run(minuteMs);
  rig.stopForOperation();
  rig.run(10_000);
  expect(rig.kinds()).toEqual([]);
  rig.run(10_000);
  expect(rig.all().map(({ Cause }) => Cause)).toEqual([
    'service db runs 0 of 1 task: db.1 waits: volume data is being moved to n3',
  ]);
  rig.finishOperation();
  expect(rig.kinds()).not.toContain('service-down db');
});

test('the copy of a per-node update that was rolled back is named', () => {
  const rig = new Rig();
  rig.create('db', { mounts: ['data'] });
  const update = specs.newUpdateConfig({
    failureAction: specs.UpdateFailureAction.updateRollback,
    monitorMs: minuteMs,
  });
  const labels = { 'shoal.volumes': 'per-node' };
  rig.change('db', { mounts: ['data'], labels, constraints: ['node.id==n3'], spec: { update } });
  expect(rig.running('db')).toEqual(['1@n3']);
  rig.end('db');
  rig.run(minuteMs);
  expect(rig.running('db')).toEqual(['1@n1']);
  expect(rig.kinds()).toContain('volume-diverged data');
});
