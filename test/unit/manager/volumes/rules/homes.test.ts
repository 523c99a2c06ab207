import { removeNodeChange } from '../../../../../manager/controlapi/nodes/node.ts';
import { describe, expect, test } from 'vitest';

import { assignmentOf } from '../../../../../manager/agents/dispatcher/assignment.ts';
import {
  CopyState,
  newVolumeInventory,
  NodeState,
  Table,
  TaskState,
  newMachine,
  newNodeMachines,
} from '../../../../../proto/gen/objects.ts';
import {
  newResourceReservations,
  newRestartPolicy,
  newUpdateConfig,
  NodeAvailability,
  RestartCondition,
  UpdateOrder,
} from '../../../../../proto/gen/specs.ts';
import { HomesRig } from '../../../../lib/manager/homes-rig.ts';
import { machinesChange } from '../../../../../manager/store/node-machines.ts';

const startFirst = { update: newUpdateConfig({ order: UpdateOrder.startFirst, parallelism: 1 }) };
const drain = { availability: NodeAvailability.drain };
const active = { availability: NodeAvailability.active };
const exclusive = { 'shoal.volumes': 'exclusive' };
const parallelJob = {
  mode: { mode: { kind: 'replicatedJob', value: { maxConcurrent: 2, totalCompletions: 2 } } },
};

/** `db` runs on n1, which is also the busiest node, so plain spreading would pick another. */
function withDatabase(options = {}) {
  const rig = new HomesRig();
  rig.create('db', options);
  rig.create('load', { mounts: [], replicas: 3, constraints: ['node.hostname==n1'] });
  return rig;
}

const kinds = (rig) => rig.problems().map(({ Kind }) => Kind);

describe('a new single replica', () => {
  test('claims the home with its placement, and stays there over an update and a crash', () => {
    const rig = withDatabase();
    expect(rig.volume().rowVersion).toBe(rig.live('db').placementVersion);
    expect(rig.volume().home).toMatchObject({ nodeId: 'n1', generation: 1, established: true });
    expect(assignmentOf(rig.view, rig.live('db')).volumes).toMatchObject([
      { name: 'data', generation: 1, exclusive: true },
    ]);
    rig.change('db', { image: 'db:2' });
    rig.run(6000);
    rig.report(rig.live('db'), TaskState.failed);
    rig.run(6000);
    expect(rig.tasks('db1').map(({ nodeId }) => nodeId)).toEqual(['n1', 'n1', 'n1']);
    expect(rig.running('db')).toEqual(['1@n1']);
    expect(rig.problems()).toEqual([]);
  });

  test('never overlaps its predecessor, even start-first and long after the stop timeout', () => {
    const rig = withDatabase();
    rig.slowToStop.add('n1');
    const warnings = rig.change('db', { image: 'db:2', spec: startFirst });
    expect(warnings).toEqual([expect.stringMatching(/start-first has no effect.*shoal\.volumes/)]);
    rig.run(120_000);
    expect(rig.live('db').nodeId).toBe('');
    expect(rig.error('db')).toBe('volume data is still in use by the previous task');
    rig.slowToStop.clear();
    rig.run(1000);
    expect(rig.live('db')).toMatchObject({ nodeId: 'n1', reportedState: TaskState.running });
  });

  test.each([
    ['changes the image', { image: 'db:2' }, ['1@n1']],
    ['drops the volume', { mounts: [] }, []],
    ['gives each replica its own', { mounts: ['data{{.Task.Slot}}'], replicas: 3 }, []],
    ['adds readers', { mounts: ['data:ro'], replicas: 3 }, []],
  ])('is the only writer, at its home, while an update that %s waits', (_, change, running) => {
    const rig = withDatabase({ labels: exclusive });
    const { id } = rig.live('db');
    const labels = { ...(change.mounts?.length !== 0 && exclusive), 'shoal.depends-on': 'absent' };
    rig.change('db', { ...change, labels });
    expect(rig.running('db')).toEqual(['1@n1']);
    rig.report(rig.view.task(id), TaskState.failed);
    rig.run(10_000);
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(300_000);
    expect(rig.running('db')).toEqual(running);
  });

  test('waits for the task of a removed service with the same volume', () => {
    const rig = withDatabase();
    rig.slowToStop.add('n1');
    rig.remove('db');
    rig.create('db');
    expect(rig.running('db')).toEqual([]);
    rig.slowToStop.clear();
    rig.run();
    expect(rig.running('db')).toEqual(['1@n1']);
  });

  test('waits for the task of a removed service on the home before an adoption', () => {
    const rig = withDatabase();
    rig.slowToStop.add('n1');
    rig.adopt('data', 'n2');
    rig.remove('db');
    rig.create('db');
    expect(rig.running('db')).toEqual([]);
    rig.slowToStop.clear();
    rig.run();
    expect(rig.running('db')).toEqual(['1@n2']);
  });

  test('keeps its task while the home is down, and says so', () => {
    const rig = withDatabase();
    const { id } = rig.live('db');
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(300_000);
    expect(rig.error('db')).toMatch(/^volume data is on n1, which is down: .*volume recover data/);
    expect(rig.explain('db')).toMatchObject({ State: 'blocked', Waiting: [{ Cause: 'volume' }] });
    expect(rig.problems()).toMatchObject([{ Kind: 'home-unavailable', Services: ['db'] }]);
    rig.nodeState('n1', NodeState.nodeReady);
    rig.run(1000);
    expect(rig.tasks('db1')).toMatchObject([{ id, desiredState: TaskState.running }]);
  });

  test('starts elsewhere only after a recovery, and the old copy is diverged', () => {
    const rig = withDatabase();
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(10_000);
    rig.adopt('data', 'n3');
    expect(rig.live('db')).toMatchObject({ nodeId: 'n3', reportedState: TaskState.running });
    rig.nodeState('n1', NodeState.nodeReady);
    rig.run();
    expect(rig.running('db')).toEqual(['1@n3']);
    expect(kinds(rig)).toEqual(['diverged']);
    expect(rig.problems()[0].Remedy).toContain('"shoal volume export data data.tar --node n1"');
  });

  test('finds its home again on a node that has rejoined', () => {
    const rig = withDatabase();
    const { lineage } = rig.volume().home;
    rig.fixture.change(removeNodeChange(rig.view, 'n1', true));
    rig.copy('n2', 'data', { record: { lineage: 'other', generation: 9, state: 0 } });
    rig.run(10_000);
    expect(rig.error('db')).toMatch(/^volume data is on n1, which was removed/);
    rig.node('n4', { description: { hostname: 'n1', volumes: newVolumeInventory() } });
    rig.copy('n4', 'data', { record: { lineage, generation: 1, state: CopyState.copyLive } });
    rig.run();
    expect(rig.running('db')).toEqual(['1@n4']);
  });

  test.each([
    ['node.hostname==n1', /--to n2 --from empty" \(first change the constraints/],
    ['node.hostname!=n2', /--to n3 --from empty"$/],
  ])('has a remedy that respects %s', (constraint, remedy) => {
    const rig = withDatabase({ constraints: [constraint] });
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(60_000);
    expect(rig.problems()[0].Remedy).toMatch(remedy);
  });

  test('does not fail over to a node that was cloned from its home', () => {
    const rig = withDatabase();
    rig.copy('n3', 'data', { record: { ...rig.volume().home, state: CopyState.copyLive } });
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(10_000);
    expect(rig.running('db')).toEqual(['1@n1']);
    expect(rig.error('db')).toMatch(/if n3 is that machine .*"shoal volume adopt data n3"/);
  });

  test('does not fail over to a refused clone that has joined under the same host name', () => {
    const rig = withDatabase();
    const machines = newNodeMachines({ refused: [newMachine({ id: 'b' })] });
    rig.fixture.change(machinesChange(rig.view.node('n1'), machines));
    rig.node('n4', { description: { hostname: 'n1', volumes: newVolumeInventory() } });
    rig.copy('n4', 'data', { record: { ...rig.volume().home, state: CopyState.copyLive } });
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(10_000);
    expect(rig.running('db')).toEqual(['1@n1']);
    expect(rig.error('db')).toContain('"shoal volume adopt data n4"');
  });

  test.each([
    ['its own machine', 'a', 'n4'],
    ['a clone that the managers never saw', 'b', 'n1'],
  ])('when %s (%s) joins under the name of its removed home, stays on %s', (_, id, home) => {
    const rig = withDatabase();
    const hold = (node, holder) =>
      rig.fixture.change(machinesChange(rig.view.node(node), newNodeMachines({ holder })));
    hold('n1', newMachine({ id: 'a' }));
    rig.run();
    rig.fixture.change(removeNodeChange(rig.view, 'n1', true));
    rig.node('n4', { description: { hostname: 'n1', volumes: newVolumeInventory() } });
    hold('n4', newMachine({ id }));
    rig.copy('n4', 'data', { record: { ...rig.volume().home, state: CopyState.copyLive } });
    rig.run(10_000);
    expect(rig.volume().home.nodeId).toBe(home);
    expect(JSON.stringify(rig.problems()).includes('shoal volume adopt data n4')).toBe(id === 'b');
  });

  test('keeps running on a node that two machines claim, and its update waits', () => {
    const rig = withDatabase();
    const machines = newNodeMachines({ undecided: [newMachine({ id: 'b' })] });
    rig.fixture.change(machinesChange(rig.view.node('n1'), machines));
    const live = () => rig.view.tasksOfNode('n1').map(({ id }) => id);
    const before = live();
    rig.change('db', { image: 'db:2' });
    rig.run(60_000);
    expect(rig.running('db')).toEqual(['1@n1']);
    expect(live()).toEqual(before);
    rig.fixture.change(machinesChange(rig.view.node('n1'), newNodeMachines()));
    rig.run(10_000);
    expect(rig.running('db')).toEqual(['1@n1']);
    expect(live()).not.toEqual(before);
  });

  test('tries another node if the first one rejects it before the volume exists', () => {
    const rig = new HomesRig();
    rig.rejecting.add('n1');
    rig.create('db');
    rig.run(10_000);
    expect(rig.running('db')).toEqual(['1@n2']);
    rig.rejecting.add('n2');
    rig.copy('n2', 'data', undefined);
    rig.change('db', { image: 'db:2' });
    rig.run(400_000);
    expect(rig.running('db')).toEqual([]);
    expect(rig.volume().home).toMatchObject({ nodeId: 'n2', generation: 1 });
  });

  test.each([
    ['starts if its first home joins again without having created the volume', 'a', false, 1],
    ['waits if another machine joins under the name of such a home', 'b', false, 0],
    ['waits if a home that had created the volume joins again without it', 'a', true, 0],
  ])('%s', (_, id, wasCreated, running) => {
    const rig = new HomesRig();
    const hold = (node, holder) =>
      rig.fixture.change(machinesChange(rig.view.node(node), newNodeMachines({ holder })));
    hold('n1', newMachine({ id: 'a' }));
    if (!wasCreated) rig.silent.add('n1');
    rig.create('db');
    expect(rig.volume().home).toMatchObject({ nodeId: 'n1', established: wasCreated });
    rig.fixture.change(removeNodeChange(rig.view, 'n1', true));
    rig.node('n4', { description: { hostname: 'n1', volumes: newVolumeInventory() } });
    hold('n4', newMachine({ id }));
    rig.run(10_000);
    expect(rig.running('db')).toHaveLength(running);
  });

  test('does not run on a copy that was moved away, as after the restore of an old backup', () => {
    const rig = withDatabase();
    const { lineage } = rig.volume().home;
    rig.copy('n1', 'data', { record: { lineage, generation: 1, state: CopyState.copySealed } });
    rig.report(rig.live('db'), TaskState.rejected);
    rig.run(10_000);
    expect(rig.error('db')).toMatch(/was moved away/);
    rig.copy('n2', 'data', { record: { lineage, generation: 2, state: CopyState.copyLive } });
    rig.run();
    expect(rig.running('db')).toEqual(['1@n2']);
  });

  test('gets a line in the timeline when a volume without known data is removed', () => {
    const rig = withDatabase();
    rig.change('db', { replicas: 0 });
    rig.copy('n1', 'data', undefined);
    rig.run();
    expect(rig.fixture.store.timeline().at(-1).reason).toBe(
      'volume is gone, so the next task starts empty: data on n1',
    );
  });

  test('waits at a home without room, and explain suggests nothing on other nodes', () => {
    const rig = withDatabase();
    rig.nodeDescription('n1', { memoryBytes: 2 ** 26 });
    const reservations = newResourceReservations({ memoryBytes: 2 ** 28 });
    rig.change('db', { task: { reservations } });
    rig.run(1000);
    expect(rig.error('db')).toMatch(/^volume data is on n1: no suitable node \(insufficient/);
    const [{ Message, Changes }] = rig.explain('db').Waiting;
    expect(Message).toBe('does not fit on n1, the home of volume data');
    expect(Changes.map(({ Nodes }) => Nodes)).toEqual([['n1']]);
    expect(kinds(rig)).toEqual(['waiting']);
  });
});

describe('adoption', () => {
  test('takes the only copy with data', () => {
    const rig = new HomesRig();
    rig.copy('n2', 'data', { empty: true });
    rig.copy('n3', 'data', {});
    rig.create('db');
    expect(rig.running('db')).toEqual(['1@n3']);
  });

  test.each([
    ['several copies', (rig) => rig.copy('n2', 'data', {}), /has data on n2, n3: .*adopt data/],
    ['a node that is down', (rig) => rig.nodeState('n3', NodeState.nodeDown), /cannot be reached/],
    ['a plain container', (rig) => rig.copy('n3', 'data', { foreignContainer: 'c' }), /not a task/],
  ])('waits because of %s', (_, arrange, reason) => {
    const rig = new HomesRig();
    rig.copy('n3', 'data', {});
    arrange(rig);
    rig.create('db');
    expect(rig.volume()).toBeUndefined();
    expect(rig.error('db')).toMatch(reason);
    expect(rig.problems()).toHaveLength(1);
  });
});

describe('policies', () => {
  test('services with one volume run on one node, and readers follow', () => {
    const rig = new HomesRig();
    rig.create('web', { mounts: ['data:ro'], replicas: 3 });
    expect(rig.volume()).toBeUndefined();
    rig.create('db');
    rig.create('tool', { replicas: 2, labels: { 'shoal.volumes': ' Shared\r' } });
    const home = rig.volume().home.nodeId;
    const nodes = ['web', 'db', 'tool'].flatMap((name) => rig.running(name));
    expect(nodes.map((text) => text.split('@')[1])).toEqual(Array(6).fill(home));
  });

  test('a name with the slot gives each replica its own home', () => {
    const rig = new HomesRig();
    rig.create('mq', { mounts: ['q-{{.Task.Slot}}', 'log-{{.Node.ID}}'], replicas: 3 });
    const homes = rig.view.rows(Table.volumes).map(({ id, home }) => `${id}@${home.nodeId}`);
    expect(homes).toEqual(['q-1@n1', 'q-2@n2', 'q-3@n3']);
  });

  test('scaled by default, the first slot keeps the home and goes last', () => {
    const rig = new HomesRig();
    rig.create('db');
    expect(rig.changeWhileEmpty('db', { replicas: 4 })).toEqual([
      expect.stringMatching(/only replica 1/),
    ]);
    expect(rig.running('db').filter((text) => text.endsWith('n1'))).toEqual(['1@n1']);
    rig.nodeSpec('n1', { availability: NodeAvailability.pause });
    rig.report(rig.tasks('db1')[0], TaskState.failed);
    rig.change('db', { replicas: 1 });
    expect(rig.live('db').slot).toBe(1);
    expect(rig.error('db')).toMatch(/which is paused/);
  });

  test('an extra replica is a problem on another node, and stays off the home', () => {
    const rig = new HomesRig();
    rig.create('db');
    rig.changeWhileEmpty('db', { replicas: 2 });
    expect(rig.problems()).toMatchObject([{ Message: expect.stringContaining('other copies') }]);
    for (const id of ['n2', 'n3']) rig.nodeSpec(id, drain);
    rig.run(10_000);
    expect([rig.running('db'), kinds(rig)]).toEqual([['1@n1'], ['diverged', 'waiting']]);
    expect(rig.error('db')).toMatch(/fits only n1, where it would be a second writer .*scale db=1/);
    rig.change('db', { replicas: 2, labels: { 'shoal.volumes': 'shared' } });
    expect([rig.running('db'), kinds(rig)]).toEqual([['1@n1', '2@n1'], ['diverged']]);
  });

  test('an extra replica stays off a home that is created with it', () => {
    const rig = new HomesRig();
    const constraints = ['node.id==n1'];
    rig.create('db', { replicas: 0, constraints });
    rig.change('db', { replicas: 2, constraints });
    expect(rig.running('db')).toEqual(['1@n1']);
  });

  test('an extra replica of a database starts nowhere until a label allows it', () => {
    const rig = new HomesRig();
    const constraints = ['node.id==n1'];
    rig.create('db', { constraints });
    rig.changeWhileEmpty('db', { replicas: 2, constraints });
    rig.copy('n1', 'data', { database: 'PostgreSQL', databaseFile: 'PG_VERSION' });
    expect(rig.change('db', { replicas: 2 })).toEqual([rig.error('db')]);
    expect([rig.running('db'), kinds(rig)]).toEqual([['1@n1'], ['waiting']]);
    expect(JSON.stringify(rig.explain('db'))).toContain('holds PostgreSQL data');
    rig.change('db', { replicas: 2, labels: { 'shoal.volumes': 'per-node' } });
    expect([rig.running('db'), kinds(rig)]).toEqual([['1@n1', '2@n2'], []]);
  });

  test('an extra replica that is at the home already keeps running, as a problem', () => {
    const rig = new HomesRig();
    rig.create('db');
    rig.change('db', { replicas: 2, labels: { 'shoal.volumes': 'shared' } });
    rig.change('db', { replicas: 2 });
    expect(rig.running('db')).toEqual(['1@n1', '2@n1']);
    expect(rig.problems()).toMatchObject([
      { Kind: 'unprotected', Message: 'several replicas of service db write to volume data on n1' },
    ]);
    rig.report(rig.tasks('db1')[0], TaskState.failed);
    rig.run(10_000);
    expect([rig.running('db'), kinds(rig)]).toEqual([['2@n1'], ['waiting']]);
  });

  test('another container on an exclusive volume is a problem if it can write', () => {
    const rig = new HomesRig();
    rig.create('db');
    rig.copy('n1', 'data', { foreignContainer: 'tool' });
    expect(rig.problems()).toEqual([]);
    rig.copy('n1', 'data', { foreignContainer: 'tool', foreignWriter: 'tool' });
    expect(rig.problems()).toMatchObject([{ Remedy: expect.stringContaining('docker stop tool') }]);
  });

  test('a service that is created again with several replicas is a problem off its home', () => {
    const rig = new HomesRig();
    rig.create('db');
    rig.remove('db');
    rig.create('db', { replicas: 3 });
    expect(rig.problems()).toMatchObject([
      { Kind: 'unprotected', Message: expect.stringMatching(/other copies .* its home n1$/) },
    ]);
  });

  test('the label shared gathers scaled replicas at the home', () => {
    const rig = new HomesRig();
    rig.create('db');
    rig.changeWhileEmpty('db', { replicas: 2 });
    rig.change('db', { replicas: 2, labels: { 'shoal.volumes': 'shared' } });
    rig.run(1000);
    expect(rig.running('db')).toEqual(['1@n1', '2@n1']);
  });

  test('a per-node slot keeps off the incomplete copy of a move', () => {
    const rig = new HomesRig();
    rig.create('db');
    const record = { ...rig.volume().home, state: CopyState.copyIncoming };
    for (const node of ['n2', 'n3']) rig.copy(node, 'data', { record });
    rig.nodeSpec('n1', { availability: NodeAvailability.pause });
    rig.changeWhileEmpty('db', { replicas: 2 });
    expect(rig.error('db')).toMatch(/; n2 has an incomplete copy of volume data$/);
    rig.copy('n3', 'data', undefined);
    rig.run(1000);
    expect(rig.running('db')).toEqual(['1@n1', '2@n3']);
  });

  test('a replica keeps the home when the label goes, whichever slots are left', () => {
    const rig = new HomesRig();
    const labels = { 'shoal.volumes': 'shared' };
    rig.create('db');
    rig.change('db', { labels, replicas: 3 });
    rig.report(rig.tasks('db1')[0], TaskState.failed);
    rig.change('db', { labels, replicas: 2 });
    rig.change('db', { replicas: 1 });
    rig.report(rig.live('db'), TaskState.failed);
    rig.run(10_000);
    expect(rig.running('db')).toEqual(['2@n1']);
  });

  test('a rollback does not take a per-node task from its copy to the home', () => {
    const rig = new HomesRig();
    rig.create('db');
    rig.change('db', { labels: { 'shoal.volumes': 'per-node' } });
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(1000);
    expect(() => rig.rollBack('db')).toThrow(/volume adopt data n2/);
    rig.adopt('data', 'n2');
    rig.rollBack('db');
    expect(rig.running('db')).toContain('1@n2');
  });

  test('a per-node slot returns to its node, and fails over', () => {
    const rig = withDatabase({ labels: { 'shoal.volumes': 'per-node' } });
    rig.change('db', { labels: { 'shoal.volumes': 'per-node' }, image: 'db:2' });
    rig.run(1000);
    expect(rig.running('db')).toEqual(['1@n1']);
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(1000);
    expect(rig.live('db').nodeId).toBe('n2');
    expect(rig.volume()).toBeUndefined();
    expect(rig.problems()).toEqual([]);
  });

  test('a volume that was created by hand on NFS gets no home, and its service fails over', () => {
    const rig = new HomesRig();
    rig.nodeDescription('n3', { volumes: newVolumeInventory({ deviceVolumes: ['data'] }) });
    rig.create('db');
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(1000);
    expect(rig.live('db')).toMatchObject({ nodeId: 'n2', reportedState: TaskState.running });
    expect(rig.volume()).toBeUndefined();
  });

  test.each([
    [{ labels: exclusive, replicas: 2 }, /only one replica/],
    [{ labels: exclusive, spec: parallelJob }, /only one replica/],
    [{ labels: { 'shoal.volumes': 'yes' } }, /must be exclusive, shared or per-node/],
    [{ labels: exclusive, spec: { mode: { mode: { kind: 'global', value: {} } } } }, /global/],
    [{ labels: { 'shoal.volumes.paths': 'srv' } }, /absolute path/],
    [{ labels: { 'shoal.volumes.paths': '/srv' } }, /no bind mount/],
  ])('refuses %j', (options, message) => {
    expect(() => new HomesRig().create('db', options)).toThrow(message);
  });

  test('volumes on different nodes hold their common service', () => {
    const rig = new HomesRig();
    rig.create('a', { mounts: ['one'] });
    rig.create('b', { mounts: ['two'] });
    rig.create('both', { mounts: ['one', 'two'] });
    expect(rig.error('both')).toMatch(/one is on n1, but volume two is on n2.*move two n1/);
  });
});

describe('a service of an earlier release', () => {
  test('is a problem until it is labelled, which restarts nothing and lasts', () => {
    const rig = new HomesRig();
    rig.copy('n3', 'data', {});
    rig.createOld('db');
    rig.change('db', { labels: { team: 'a' } });
    const { id } = rig.live('db');
    expect(rig.problems()).toMatchObject([
      { Kind: 'unprotected', Remedy: expect.stringContaining('shoal.volumes=exclusive db') },
    ]);
    rig.change('db', { labels: exclusive });
    expect(rig.volume().home.nodeId).toBe('n1');
    expect(kinds(rig)).toEqual(['diverged']);
    rig.change('db', {});
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(10_000);
    expect(rig.live('db').id).toBe(id);
  });

  test('is not steered onto the copy that its running task uses by a start-first update', () => {
    const rig = new HomesRig();
    rig.createOld('db', { spec: startFirst });
    rig.slowToStop.add('n1');
    rig.change('db', { spec: startFirst, image: 'db:2' });
    expect(rig.running('db').toSorted()).toEqual(['1@n1', '1@n2']);
  });

  test('ignores a label that it was stored with', () => {
    const rig = new HomesRig();
    rig.createOld('db', { labels: exclusive });
    expect(rig.change('db', { labels: exclusive, replicas: 2 })).toEqual([
      expect.stringMatching(/stored by an older version/),
    ]);
    expect(rig.volume()).toBeUndefined();
  });

  test('is not advised to leave its data', () => {
    const rig = new HomesRig();
    rig.createOld('db', { constraints: ['node.hostname==n2'] });
    rig.nodeSpec('n2', drain);
    rig.run(1000);
    const { Changes } = rig.explain('db').Waiting[0];
    expect(Changes.map(({ Description }) => Description)).toEqual(['activate n2']);
  });

  test('is not labelled while its volume has a home on another node', () => {
    const rig = new HomesRig();
    rig.createOld('db');
    rig.adopt('data', 'n2');
    expect(() => rig.change('db', { labels: exclusive })).toThrow(/volume adopt data n1/);
  });
});

describe('leaving a home', () => {
  test('a drain copies while the task runs, and restarts it whatever the restart policy', () => {
    const restart = newRestartPolicy({ condition: RestartCondition.restartNone });
    const rig = withDatabase({ task: { restart }, spec: startFirst });
    rig.copy('n2', 'data', {});
    rig.nodeSpec('n1', drain);
    rig.run(90_000);
    expect(rig.volume().operation).toMatchObject({ automatic: true, toNodeId: 'n3' });
    expect(rig.running('db')).toEqual(['1@n1']);
    rig.stopForOperation();
    expect(rig.running('db')).toEqual([]);
    expect(rig.error('db')).toBe('volume data is being moved to n3');
    rig.finishOperation();
    rig.run(1000);
    expect(rig.running('db')).toEqual(['1@n3']);
  });

  test('a move that waits for a plain container is a problem', () => {
    const rig = withDatabase();
    rig.copy('n1', 'data', { foreignContainer: 'shop-db-1' });
    rig.nodeSpec('n1', drain);
    rig.run();
    expect(rig.problems()).toMatchObject([
      { Kind: 'waiting', Message: expect.stringMatching(/^a move waits: .* on n1 .*shop-db-1/) },
    ]);
  });

  test('changed constraints move the volumes that a service ties together', () => {
    const rig = withDatabase({ mounts: ['data', 'wal'] });
    rig.change('db', { mounts: ['data', 'wal'], constraints: ['node.hostname==n3'] });
    rig.run(5000);
    expect(rig.volume('wal').operation).toEqual(rig.volume().operation);
    expect(rig.volume().operation.toNodeId).toBe('n3');
    expect(rig.running('db')).toEqual(['1@n1']);
  });

  test('the moves of unrelated volumes are separate operations', () => {
    const rig = withDatabase();
    rig.copy('n1', 'mail', {});
    rig.create('mta', { mounts: ['mail'] });
    rig.nodeSpec('n1', drain);
    rig.run();
    expect(rig.volume('mail').operation.id).not.toBe(rig.volume().operation.id);
  });

  test('a move that keeps failing stops the task', () => {
    const rig = withDatabase();
    rig.nodeSpec('n1', drain);
    for (let failures = 0; failures < 6; failures += 1) {
      rig.run(1000 + 30_000 * failures);
      expect(rig.running('db')).toEqual(['1@n1']);
      rig.failOperation('it is full');
    }
    expect(rig.running('db')).toEqual([]);
    expect(rig.error('db')).toMatch(/^volume data cannot leave n1 \(it is full\)/);
  });

  test('a failed move is a problem, is tried on another node, and ends with the drain', () => {
    const rig = withDatabase();
    rig.nodeSpec('n1', drain);
    rig.run();
    rig.failOperation('n2 is full');
    expect(kinds(rig)).toEqual(['waiting']);
    rig.run(31_000);
    expect(rig.volume().operation.toNodeId).toBe('n3');
    rig.nodeSpec('n1', active);
    rig.run(1000);
    expect(rig.volume().operation).toBeUndefined();
    expect(rig.running('db')).toEqual(['1@n1']);
  });

  test('a move that fails with its task stopped is repeated within seconds', () => {
    const rig = withDatabase();
    rig.nodeSpec('n1', drain);
    rig.run();
    rig.stopForOperation();
    rig.failOperation('n2 is full');
    rig.run(3000);
    expect(rig.volume().operation.toNodeId).toBe('n3');
  });

  test('constraints that no node meets stop the task, with the reason', () => {
    const rig = withDatabase();
    rig.change('db', { constraints: ['node.labels.ssd==yes'] });
    rig.run(1000);
    expect(rig.running('db')).toEqual([]);
    expect(rig.error('db')).toMatch(/cannot leave n1 \(no other node fits; n2: /);
  });

  test('--keep-volumes and host paths stop the task without a move', () => {
    const rig = withDatabase();
    const labels = { 'shoal.volumes.paths': '/srv/pg/' };
    rig.create('files', { mounts: ['/srv/pg/main'], labels });
    rig.nodeSpec('n1', { ...drain, labels: new Map([['shoal.keep-volumes', 'true']]) });
    rig.nodeSpec('n2', drain);
    rig.run(1000);
    expect([...rig.running('db'), ...rig.running('files')]).toEqual([]);
    expect(rig.volume().operation).toBeUndefined();
    expect(rig.error('db')).toMatch(/is on n1, which is drained/);
    expect(rig.error('files')).toMatch(/never moves the host path \/srv\/pg\).*adopt \/srv\/pg n3/);
  });
});
