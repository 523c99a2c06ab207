// The host names of a stack's slots, and the volumes that only an image declares.
import { describe, expect, it, vi } from 'vitest';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { anonymousVolumeFindings } from '../../../../manager/reports/problems/anonymous-volumes.ts';
import { tasksOfSlotRow } from '../../../../manager/volumes/rules/slots.ts';
import { slotsUsing } from '../../../../manager/volumes/rules/users.ts';
import { identityChange } from '../../../../manager/agents/dispatcher/slot-identity.ts';
import { activeOperation } from '../../../../manager/volumes/rules/changes.ts';
import { volumeHoldOf } from '../../../../manager/volumes/rules/gate.ts';
import { volumeProblems } from '../../../../manager/reports/problems/volume-problems.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import {
  newTaskStatus,
  TaskState,
  newVolumeCopy,
  newVolumeInventory,
  NodeState,
  Table,
} from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { startedMessage } from '../../../../common/pure/volumes/image-volumes.ts';
import { exportNode } from '../../../../manager/volumes/archives/archive-plan.ts';
import { updateWrite } from '../../../../manager/controlapi/services/update.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const volume = 'shop_app.1_files-872fa104';
const anonymous = 'a'.repeat(64);
const inherited = {
  hostname: '0123456789ab',
  imageVolumes: ['/files'],
  volumeNames: { '/files': anonymous },
};
const disposable = { 'x-shoal': { mounts: { '/files/': 'disposable' } } };

function rigWith(...images) {
  const imageVolumes = Object.fromEntries(images.map((image) => [image, ['/files/']]));
  return Object.assign(new ReleasesRig(), { imageVolumes });
}

const tasksOf = (rig) => rig.view.tasksOfService(rig.named('app').id).filter(isLive);

function findings({ view, fixture }, laterMs = 0) {
  const steps = anonymousVolumeFindings({ view, nowMs: fixture.wallMs + laterMs });
  for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
}

/** `NODE HOSTNAME VOLUME` of each task. */
const containers = (rig) =>
  tasksOf(rig).map((task) => {
    const { hostname, mounts } = assignmentOf(rig.view, task).spec.container;
    return [task.nodeId, hostname, ...mounts.map(({ source }) => source)].join(' ').trim();
  });

describe("an image's volume", () => {
  it('stays with its slot through an update, which stops first, and a removal of the stack', async () => {
    const rig = rigWith('app:1', 'app:2');
    await rig.deploy({ app: {} });
    expect(containers(rig)).toEqual([`n1 shop-app-1 ${volume}`]);
    expect((await rig.plan({ app: {} })).Unchanged).toBe(true);
    expect(volumeProblems(rig.view, 0)).toEqual([]);
    rig.onReport = () => expect(rig.running()).toHaveLength(1);
    const { Plan, State } = await rig.deploy({ app: { image: 'app:2' } });
    expect([State, Plan.Services]).toMatchObject([
      'succeeded',
      [{ Node: 'n1', Downtime: 'brief' }],
    ]);
    expect(Plan.Warnings[0].Message).toContain('keeps its own data in /files');
    expect((await rig.api.stacks.remove(rig.caller, 'shop', false)).KeptVolumes).toEqual([volume]);
    rig.run(120_000);
    rig.onReport = () => undefined;
    await rig.deploy({ aaa: {}, app: {} });
    expect(containers(rig)).toEqual([`n1 shop-app-1 ${volume}`]);
  });

  it('does not tie replicas together, and the first replica is removed last', async () => {
    const rig = rigWith('app:1');
    await rig.deploy({ app: { scale: 2 } });
    expect(containers(rig).toSorted()).toEqual([
      `n1 shop-app-1 ${volume}`,
      `n2 shop-app-2 ${volume.replace('.1', '.2')}`,
    ]);
    rig.nodeSpec('n1', {
      availability: NodeAvailability.drain,
      labels: new Map([['shoal.keep-volumes', 'true']]),
    });
    rig.run(1000);
    rig.scale(rig.named('app').id, 1);
    rig.run(1000);
    expect(tasksOf(rig).map(({ slot }) => slot)).toEqual([1]);
  });

  it('is a problem once one of several replicas has data, unless the project says per-node', async () => {
    const rig = rigWith('app:1');
    const problems = () => volumeProblems(rig.view, 0).map(({ Message }) => Message);
    await rig.deploy({ app: { scale: 2 } });
    expect(problems()).toEqual([]);
    rig.nodeDescription('n1', {
      volumes: newVolumeInventory({ copies: [newVolumeCopy({ name: volume })] }),
    });
    expect(problems()).toEqual([expect.stringContaining('separate copies of /files')]);
    await rig.deploy({ app: { scale: 2, 'x-shoal': { volumes: 'per-node' } } });
    expect([problems(), rig.started.length]).toEqual([[], 2]);
  });

  it('that holds a database gets no second replica', async () => {
    const rig = Object.assign(new ReleasesRig(), { imageVolumes: { 'app:1': ['/var/lib/mysql'] } });
    await rig.deploy({ app: {} });
    const errors = async (app) => (await rig.plan({ app })).Errors.map(({ Message }) => Message);
    const refusal = [expect.stringContaining('separate copies of the MySQL data')];
    expect(await errors({ scale: 2 })).toEqual(refusal);
    expect(await errors({ deploy: { mode: 'global' } })).toEqual(refusal);
    expect(await errors({ scale: 2, 'x-shoal': { volumes: 'shared' } })).toEqual(refusal);
    expect(await errors({ scale: 2, 'x-shoal': { volumes: 'per-node' } })).toEqual([]);
  });

  it('is not left behind by a rename without a question, whose advice works', async () => {
    const rig = rigWith('app:1');
    await rig.deploy({ old: { image: 'app:1' } });
    const name = volume.replace('app', 'old');
    const { Questions } = await rig.plan({ app: {}, other: {} });
    expect(Questions.map(({ Text }) => Text)).toEqual([
      expect.stringContaining(`EMPTY in /files: that data stays in ${name}`),
    ]);
    const app = { volumes: [{ type: 'volume', source: 'kept', target: '/files' }] };
    const volumes = { kept: { name, external: true } };
    expect((await rig.plan({ app }, { volumes })).Errors[0].Message).toContain('--prune');
    const beside = await rig.plan(
      { app, more: { image: 'app:1' } },
      { volumes, options: { Prune: true } },
    );
    expect(beside.Questions).toEqual([]);
    rig.onReport = () => expect(rig.running()).toHaveLength(1);
    await rig.deploy({ app }, { volumes, options: { Prune: true } });
    expect(containers(rig)).toEqual([`n1 shop-app-1 ${name}`]);
    await rig.rollBack();
    expect(rig.running()).toEqual(['old app:1']);
  });

  it('is named when an export of the volume around it would lack the database', async () => {
    const rig = Object.assign(new ReleasesRig(), {
      imageVolumes: { 'app:1': ['/var/lib/postgresql/data'] },
    });
    const app = { volumes: [{ type: 'volume', source: 'pg', target: '/var/lib/postgresql' }] };
    await rig.deploy({ app }, { volumes: { pg: { name: 'shop_pg' } } });
    expect(() => exportNode(rig.view, { name: 'shop_pg' })).toThrow('export shop_app.1_data-');
  });

  it('moves with a drain', async () => {
    const rig = rigWith('app:1');
    await rig.deploy({ app: {} });
    rig.nodeSpec('n1', { availability: NodeAvailability.drain });
    rig.run(1000);
    expect(activeOperation(rig.view.row(Table.volumes, volume)).toNodeId).toBe('n2');
    expect(rig.started).toHaveLength(1);
  });

  it('holds its task on a lost node, until it is declared disposable', async () => {
    const rig = rigWith('app:1');
    await rig.deploy({ app: {} });
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(60_000);
    expect(volumeHoldOf(rig.view, tasksOf(rig)[0]).kind).toBe('home-unavailable');
    expect((await rig.deploy({ app: disposable })).State).toBe('succeeded');
    expect(containers(rig)).toEqual(['n2 shop-app-1']);
  });

  it('is mounted only while the image declares it, and is found again by a later image', async () => {
    const rig = rigWith('app:2', 'app:5');
    const seen = [];
    for (const version of [1, 2, 3, 4, 5]) {
      expect((await rig.deploy({ app: { image: `app:${version}` } })).State).toBe('succeeded');
      seen.push(...containers(rig));
      // The scheduler now prefers the other node.
      if (version === 3) {
        const placement = { constraints: [`node.id==${tasksOf(rig)[0].nodeId}`] };
        await rig.deploy({ busy: { deploy: { replicas: 5, placement } } }, { name: 'other' });
      }
    }
    expect(seen.map((one) => one.endsWith(volume))).toEqual([false, true, false, false, true]);
    expect(seen[4]).toBe(seen[1]);
    expect(rig.started.filter((one) => one.startsWith('app'))).toHaveLength(5);
  });

  it('follows a copy that a node already has', async () => {
    const rig = rigWith('app:1');
    const copies = [newVolumeCopy({ name: volume })];
    rig.nodeDescription('n2', { volumes: newVolumeInventory({ copies }) });
    expect((await rig.deploy({ app: {} })).State).toBe('succeeded');
    expect([containers(rig), rig.started]).toEqual([[`n2 shop-app-1 ${volume}`], ['app app:1']]);
  });

  it('is not replaced by a named volume without a question', async () => {
    const rig = rigWith('app:1');
    await rig.deploy({ app: {} });
    const app = { volumes: [{ type: 'volume', source: 'data', target: '/files' }] };
    const { Questions } = await rig.plan({ app }, { volumes: { data: { name: 'shop_data' } } });
    expect(Questions[0].Text).toContain(`gets shop_data at /files, in place of ${volume}`);
  });

  it('is not left behind by a change of mode without a question', async () => {
    const rig = rigWith('app:1');
    await rig.deploy({ app: {} });
    const { Questions } = await rig.plan({ app: { deploy: { mode: 'global' } } });
    expect(Questions.map(({ Text }) => Text).join()).toContain('starts without its data in /files');
  });

  it('is a problem while it has data that a new image no longer mounts', async () => {
    const rig = rigWith('app:1');
    const problems = () => findings(rig).map(({ cause }) => cause);
    await rig.deploy({ app: {} });
    const copies = [newVolumeCopy({ name: volume })];
    rig.nodeDescription('n1', { volumes: newVolumeInventory({ copies }) });
    expect(problems()).toEqual([]);
    const { spec } = rig.named('app').current;
    const task = { ...spec.task, container: { ...spec.task.container, image: 'app:2' } };
    rig.fixture.change(updateWrite(rig.named('app'), { ...spec, task }));
    rig.run(30_000);
    expect(problems()).toEqual([expect.stringContaining(`without the data of volume ${volume}`)]);
    await rig.deploy({ app: { image: 'app:2', ...disposable } });
    expect(problems()).toEqual([]);
  });

  it('is not replaced by the disposable volume of a release that is given up', async () => {
    const rig = rigWith('app:1', 'app:hang');
    await rig.deploy({ app: {} });
    rig.run(1000);
    await rig.start({ app: { image: 'app:hang', ...disposable } });
    rig.run(1000);
    const [, next] = tasksOf(rig).toSorted((a, b) => a.createdAtMs - b.createdAtMs);
    const found = { hostname: 'shop-app-1', volumes: new Map([['/files', anonymous]]) };
    const change = identityChange(rig.view, next, found);
    if (change !== undefined) rig.fixture.change(change);
    expect(rig.view.row(Table.slots, 'shop_app.1').identity.volumes[0].name).toBe(volume);
  });

  it('finds its slot without reading the others', async () => {
    const rig = rigWith('app:1');
    await rig.deploy({ app: { scale: 20 } });
    const { view } = rig;
    const reads = vi.spyOn(view, 'row');
    expect(slotsUsing(view, volume)).toMatchObject([{ slot: 1 }]);
    expect(reads.mock.calls.length).toBeLessThan(20);
  });

  it('of a global service stays on each node', async () => {
    const rig = rigWith('app:1', 'app:2');
    for (const image of ['app:1', 'app:2'])
      await rig.deploy({ app: { image, deploy: { mode: 'global' } } });
    const name = volume.replace('.1', '.0');
    expect(containers(rig).toSorted()).toEqual([
      `n1 shop-app-n1 ${name}`,
      `n2 shop-app-n2 ${name}`,
    ]);
    expect(rig.running()).toEqual(['app app:2', 'app app:2']);
    const ofSlot = tasksOfSlotRow(rig.view, rig.view.row(Table.slots, 'shop_app.n1'));
    expect(ofSlot.map(({ nodeId }) => nodeId)).toEqual(['n1', 'n1']);
  });
});

describe('a container from before level 4', () => {
  it('keeps running, and passes on its host name and anonymous volume, also from a slot other than 1', async () => {
    const rig = rigWith('app:2');
    await rig.deploy({ app: { scale: 2 } });
    rig.identify(
      tasksOf(rig).find(({ slot }) => slot === 2),
      inherited,
    );
    rig.run(1000);
    expect((await rig.plan({ app: { scale: 2 } })).Unchanged).toBe(true);
    expect(rig.started).toHaveLength(2);
    await rig.api.stacks.remove(rig.caller, 'shop', false);
    rig.run(1000);
    await rig.deploy({ app: { image: 'app:2' } });
    expect(containers(rig)).toEqual([`n2 0123456789ab ${anonymous}`]);
    expect(findings(rig)).toEqual([]);
  });

  it('waits for its node while its anonymous volume has no home yet', async () => {
    const rig = rigWith();
    await rig.deploy({ app: {} });
    const [{ id }] = tasksOf(rig);
    const value = newTaskStatus({ state: TaskState.running, message: startedMessage(['/files']) });
    rig.fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value })] });
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(60_000);
    expect(tasksOf(rig)).toMatchObject([{ id }]);
  });

  it('makes a plan ask until its node has reported its anonymous volume', async () => {
    const rig = rigWith('app:2');
    await rig.deploy({ app: {} });
    const [{ id }] = tasksOf(rig);
    const value = newTaskStatus({ state: TaskState.running, message: startedMessage(['/files']) });
    rig.fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value })] });
    const questions = async () => (await rig.plan({ app: { image: 'app:2' } })).Questions;
    expect(await questions()).toMatchObject([{ ID: 'image-volume/app' }]);
    rig.identify(tasksOf(rig)[0], inherited);
    expect(await questions()).toEqual([]);
  });

  it('is named for a day if an older leader has replaced it without its data', async () => {
    const rig = rigWith();
    await rig.deploy({ app: {} });
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(1000);
    rig.identify(tasksOf(rig)[0], inherited);
    const remedies = (laterMs) => findings(rig, laterMs).map(({ remedy }) => remedy);
    expect(remedies(0)).toEqual([expect.stringContaining(':/files DIRECTORY" on n1')]);
    expect(remedies(86_400_001)).toEqual([]);
  });

  it("cannot claim another service's name or volume", async () => {
    const rig = rigWith();
    await rig.deploy({ app: {} });
    rig.identify(tasksOf(rig)[0], {
      ...inherited,
      hostname: 'db',
      volumeNames: { '/files': 'pgdata' },
    });
    expect(containers(rig)).toEqual([`n1 shop-app-1 ${volume}`]);
  });
});

it.each([
  [{ hostname: 'own' }, 'n1 own'],
  [{ network_mode: 'host', networks: undefined }, 'n1'],
])('%j gets no default host name', async (app, container) => {
  const rig = rigWith();
  await rig.deploy({ app });
  expect(containers(rig)).toEqual([container]);
});

it("a plan asks before RabbitMQ gets another host name than its data's", async () => {
  const rig = rigWith();
  const copies = [
    newVolumeCopy({ name: 'shop_mq', database: 'RabbitMQ', databaseFile: 'mnesia/rabbit@old' }),
  ];
  rig.nodeDescription('n1', { volumes: newVolumeInventory({ copies }) });
  const volumes = [{ type: 'volume', source: 'mq', target: '/var/lib/rabbitmq' }];
  const questions = async (app) =>
    (await rig.plan({ app: { volumes, ...app } }, { volumes: { mq: { name: 'shop_mq' } } }))
      .Questions;
  expect((await questions({}))[0].Text).toContain(
    'gets shop-app-1. To keep the data, set hostname: "old"',
  );
  expect(await questions({ hostname: 'old' })).toEqual([]);
});
