import { expect, it } from 'vitest';

import { expiresSeconds, withOwnVolumes } from '../../../../cli/commands/stacks/previews.ts';
import { renderPlan, renderStackList } from '../../../../cli/commands/stacks/render/stacks.ts';
import { previewLabel } from '../../../../common/pure/stacks/previews.ts';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { pushChange } from '../../../../manager/images/pushed/pushed-image.ts';
import { PreviewExpiry } from '../../../../manager/stacks/previews/expiry-job.ts';
import { listStacks } from '../../../../manager/stacks/release/rules/views.ts';
import { previewFindings } from '../../../../manager/reports/problems/previews.ts';
import { volumeProblems } from '../../../../manager/reports/problems/volume-problems.ts';
import { leavingVolumes } from '../../../../manager/volumes/api/leaving-volumes.ts';
import { removeNodeChange } from '../../../../manager/controlapi/nodes/node.ts';
import { findRisks } from '../../../../manager/reports/risks/risk-list.ts';
import { backupCoverage } from '../../../../manager/backups/rules/backup-coverage.ts';
import {
  newImageVersion,
  newNodeStatus,
  newVolumeCopy,
  newVolumeInventory,
  NodeState,
  Table,
} from '../../../../proto/gen/objects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const hourMs = 3_600_000;
const volumes = { data: { name: 'shop_data' } };
const app = { volumes: [{ type: 'volume', source: 'data', target: '/files' }] };
const preview = { volumes, options: { ExpiresSeconds: 3600 } };

/** Nodes that, like an engine, label a volume only when they create it. */
class Rig extends ReleasesRig {
  /** The preview label of each volume, by node. */
  readonly disks = { n1: new Map(), n2: new Map() };
  isBorrowed = false;
  onInspect = async () => undefined;

  override onReport = () => {
    for (const task of [...this.view.tasks()].filter(({ nodeId }) => nodeId)) {
      const disk = this.disks[task.nodeId];
      for (const { source, volumeLabels } of assignmentOf(this.view, task).spec.container.mounts)
        if (!disk.has(source)) disk.set(source, volumeLabels.get(previewLabel) ?? '');
      this.#list(task.nodeId);
    }
  };

  #list(id) {
    const copies = [...this.disks[id].keys()].map((name) => newVolumeCopy({ name }));
    this.nodeDescription(id, { volumes: newVolumeInventory({ copies }) });
  }

  async #call(id, { names = [], name }) {
    const disk = this.disks[id];
    if (name && this.isBorrowed) return { kept: true };
    if (disk.delete(name)) this.#list(id);
    await this.onInspect();
    return {
      copies: names.filter((one) => disk.has(one)).map((one) => ({ previewId: disk.get(one) })),
    };
  }

  /** Each pass has a new leader. */
  async after(durationMs) {
    this.advance(durationMs);
    const { proposer, fixture } = this;
    const parts = {
      proposer,
      newSetId: proposer.newSetId,
      clock: {
        nowMs: () => this.nowMs,
        wallMs: () => fixture.wallMs,
        sleep: async () => undefined,
      },
      channelTo: (id) => ({ unary: (_, request) => this.#call(id, request) }),
    };
    for (let pass = 0; pass < 2; pass += 1) {
      await new PreviewExpiry(parts, 0).pass(this.caller.context.signal);
      this.run();
    }
  }

  get data() {
    return [...this.disks.n1.keys(), ...this.disks.n2.keys()];
  }

  get problems() {
    const findings = previewFindings({ view: this.view, nowMs: this.fixture.wallMs });
    return findings.map(({ cause }) => cause).join();
  }

  keep() {
    return this.api.stacks.keep(this.caller.context, 'shop');
  }

  async rm() {
    await this.api.stacks.remove(this.caller, 'shop', false);
    this.run();
  }
}

async function deployed() {
  const rig = new Rig();
  await rig.deploy({ app }, preview);
  return rig;
}

it('ends the maintenance of a preview that expires', async () => {
  const rig = new Rig();
  await rig.deploy({ app: { ...app, 'x-shoal': { route: { host: 'a.test' } } } }, preview);
  await rig.api.routes.setMaintenance(rig.caller.context, 'shop', { Enabled: true });
  await rig.after(hourMs / 2);
  expect(rig.view.rows(Table.maintenances)).toHaveLength(1);
  await rig.after(hourMs);
  expect(rig.view.rows(Table.maintenances)).toEqual([]);
});

it('removes all that a preview has created, after its last deploy', async () => {
  const rig = new Rig();
  rig.imageVolumes = { 'db:1': ['/var/db'] };
  const each = { deploy: { mode: 'global' }, volumes: [{ ...app.volumes[0], source: 'cache' }] };
  const more = { volumes: { ...volumes, cache: { name: 'shop_cache' } } };
  const { Plan } = await rig.deploy({ app, db: {}, each }, { ...preview, ...more });
  expect(renderPlan(Plan)).toMatch(/shop is a preview: 1h after.*shop_data is deleted then/s);
  await rig.after(hourMs / 2);
  expect((await rig.deploy({ app, db: {}, each }, more)).Plan.Unchanged).toBe(true);
  await rig.after(hourMs - 120_000);
  expect(renderStackList(listStacks(rig.view), { nowMs: rig.fixture.wallMs })).toContain(
    'in 2 minutes',
  );
  expect(rig.data).toHaveLength(4);
  await rig.after(120_000);
  const left = ['services', 'stacks', 'volumes', 'slots', 'releaseParts'].flatMap((table) =>
    rig.view.rows(Table[table]),
  );
  expect([rig.data, left, rig.names('networks')]).toEqual([[], [], ['ingress']]);
});

const external = { volumes: { data: { name: 'shop_data', external: true } } };
const other = (rig) =>
  rig.deploy({ app: { ...app, deploy: { replicas: 0 } } }, { ...external, name: 'prod' });

it.each([
  ['of an earlier stack', (rig) => rig.deploy({ app }, { volumes }).then(() => rig.rm()), {}],
  ['that its node had not reported', (rig) => rig.disks.n1.set('shop_data', ''), {}],
  ['of an earlier preview', (rig) => rig.disks.n1.set('shop_data', 'earlier'), {}],
  ['that a plain container mounts', (rig) => (rig.isBorrowed = true), {}],
  ['with a fixed name', () => undefined, { volumes: { data: { name: 'shopping' } } }],
])('keeps a volume %s', async (_, prepare, more) => {
  const rig = new Rig();
  await prepare(rig);
  await rig.deploy({ app }, { ...preview, ...more });
  await rig.after(hourMs);
  expect([rig.data.length, rig.view.rows(Table.volumes).length, listStacks(rig.view)]).toEqual([
    1,
    1,
    [],
  ]);
  expect(rig.proposer.requests.at(-1).reason).toContain('removed, except shop');
});

it.each([
  ['has become external', (rig) => rig.deploy({ app }, external)],
  ['another stack uses', other],
  ['another stack begins to use during the removal', (rig) => (rig.onInspect = () => other(rig))],
])('keeps a volume that %s', async (_, change) => {
  const rig = await deployed();
  await change(rig);
  await rig.after(hourMs);
  expect([rig.data, rig.named('app'), rig.problems]).toEqual([['shop_data'], undefined, '']);
});

it('waits for a node that is down, says so, and accepts no request meanwhile', async () => {
  const rig = await deployed();
  rig.nodeState('n1', NodeState.nodeDown);
  await rig.after(hourMs);
  await rig.after(60_000);
  expect(rig.problems).toContain('shop_data cannot be deleted on node n1: it is down');
  for (const request of [() => rig.start({ app }, preview), () => rig.keep(), () => rig.rm()])
    await expect(request()).rejects.toThrow('has expired');
  rig.nodeState('n1', NodeState.nodeReady);
  await rig.after(0);
  expect([rig.data, rig.problems]).toEqual([[], '']);
  expect((await rig.start({ app }, preview)).Release).toBe(1);
});

/** A removed preview whose volume is on n1, which then dies. */
async function removedOnDeadNode() {
  const rig = await deployed();
  await rig.rm();
  rig.nodeState('n1', NodeState.nodeDown);
  return rig;
}

it("lets a dead node go with a removed preview's volume, and with no other", async () => {
  const rig = await deployed();
  const fate = () => leavingVolumes(rig.view, rig.view.node('n1'))[0].Fate;
  rig.nodeState('n1', NodeState.nodeDown);
  expect(fate()).toBe('blocked');
  await rig.rm();
  expect(fate()).toBe('stays');
  await rig.keep();
  expect(fate()).toBe('blocked');
});

it('lets "node rm" take a suspect node that has only such a volume', async () => {
  const rig = await removedOnDeadNode();
  const value = newNodeStatus({ ...rig.view.node('n1').status, mayReturn: true });
  rig.fixture.change({ ops: [putValue('n1', { kind: 'nodeStatus', value })] });
  expect(() => removeNodeChange(rig.view, 'n1', false)).not.toThrow();
  await rig.keep();
  expect(() => removeNodeChange(rig.view, 'n1', false)).toThrow('may only have paused');
});

it('reports no problem for a volume that only waits to expire', async () => {
  const rig = await removedOnDeadNode();
  expect(volumeProblems(rig.view, 0)).toEqual([]);
  await rig.keep();
  expect(volumeProblems(rig.view, 0)).toMatchObject([{ Kind: 'home-unavailable' }]);
});

it('ends an expiry that waits for a dead node once that node is removed', async () => {
  const rig = await removedOnDeadNode();
  await rig.after(hourMs);
  await rig.after(60_000);
  expect(rig.problems).toContain('it is down');
  rig.fixture.change(removeNodeChange(rig.view, 'n1', false));
  await rig.after(0);
  expect([rig.problems, rig.view.rows(Table.volumes), listStacks(rig.view)]).toEqual(['', [], []]);
});

it('names the way on if "stack rm --volumes" meets a dead node', async () => {
  const rig = await removedOnDeadNode();
  const remove = () => rig.api.stacks.remove(rig.caller, 'shop', true);
  expect((await remove()).Warnings).toEqual([expect.stringContaining('"shoal cluster rm n1"')]);
  rig.fixture.change(removeNodeChange(rig.view, 'n1', false));
  expect(await remove()).toMatchObject({ RemovedVolumes: ['shop_data'], Warnings: [] });
});

it('says that "stack rm --volumes" leaves the data on a removed node', async () => {
  const rig = await removedOnDeadNode();
  const remove = () => rig.api.stacks.remove(rig.caller, 'shop', true);
  expect((await remove()).LeftData).toBeUndefined();
  rig.fixture.change(removeNodeChange(rig.view, 'n1', false));
  expect((await remove()).LeftData).toEqual([
    expect.stringMatching(/stays on n1.*"shoal volume rm shop_data --node n1"/),
  ]);
});

it.each(['is down', 'was removed'])(
  'names the recovery for a deploy whose data is on a node that %s',
  async (state) => {
    const rig = await removedOnDeadNode();
    if (state === 'was removed') rig.fixture.change(removeNodeChange(rig.view, 'n1', false));
    const { Errors, Warnings } = await rig.plan({ app }, preview);
    expect(JSON.stringify([Errors, Warnings])).toContain('recover shop_data --to n2 --from empty');
  },
);

it('lets a deploy win that is stored before the expiry', async () => {
  const rig = await deployed();
  rig.proposer.answerOnce(async (set) => {
    await rig.deploy({ app }, preview);
    return rig.proposer.commit(set);
  });
  await rig.after(hourMs);
  expect(rig.running()).toEqual(['app app:1']);
});

it('keeps a stack for good after "stack keep"', async () => {
  const rig = await deployed();
  await rig.keep();
  await rig.after(hourMs);
  expect(rig.running()).toEqual(['app app:1']);
  await expect(rig.start({ app }, preview)).rejects.toThrow('only a new stack');
});

it('leaves the services of "docker stack deploy" alone', async () => {
  const rig = await deployed();
  await rig.rm();
  rig.service('s1', {
    name: 'shop_old',
    labels: new Map([['com.docker.stack.namespace', 'shop']]),
  });
  expect((await rig.plan({ app }, preview)).Errors[0].Message).toContain('only a new stack');
  rig.playsNodes = false;
  await rig.after(hourMs);
  expect([rig.data, rig.named('old').id]).toEqual([['shop_data'], 's1']);
});

it('removes what a failed first deploy has left', async () => {
  const rig = new Rig();
  expect((await rig.deploy({ app: { ...app, image: 'app:crash' } }, preview)).State).toBe('failed');
  await rig.after(hourMs);
  expect([rig.data, listStacks(rig.view)]).toEqual([[], []]);
});

it.each([
  ['nothing', undefined, []],
  ['a deploy with --expires', preview, []],
  ['a deploy without it', { volumes }, ['shop_data']],
])('after "stack rm" and %s', async (_, more, left) => {
  const rig = await deployed();
  await rig.rm();
  if (more) await rig.deploy({ app }, more);
  await rig.after(0);
  expect(rig.data).toEqual(['shop_data']);
  await rig.after(hourMs);
  expect(rig.data).toEqual(left);
});

it('suspends the expiry in a restored cluster until a deploy with --expires', async () => {
  const rig = await deployed();
  const value = { ...rig.view.cluster().lifecycle, incarnation: 7 };
  rig.fixture.change({ ops: [putValue('c1', { kind: 'clusterLifecycle', value })] });
  await rig.deploy({ app }, { volumes });
  await rig.after(hourMs);
  expect([rig.data, rig.problems]).toEqual([['shop_data'], expect.stringContaining('restored')]);
  await rig.deploy({ app }, preview);
  await rig.after(hourMs);
  expect(rig.data).toEqual([]);
});

it('removes only the images that were pushed for it', async () => {
  const rig = await deployed();
  for (const [index, [tag, stack]] of [
    ['a:1', 'shop'],
    ['b:1', 'prod'],
    ['b:1', 'shop'],
    ['c:1', ''],
  ].entries()) {
    const version = newImageVersion({ imageId: `sha256:${index}`, stack });
    rig.fixture.change(pushChange(rig.view, { id: `i${index}`, tag, version }));
  }
  await rig.after(hourMs);
  const versions = rig.view.rows(Table.pushedImages).map(({ spec }) => spec.versions);
  expect(versions).toMatchObject([[{ stack: 'prod' }], [{ stack: '' }]]);
});

it('wants no backup of its volumes until it is kept', async () => {
  const rig = await deployed();
  const risks = () => {
    const steps = findRisks(rig.view, rig.fixture.wallMs);
    for (let step = steps.next(); ; step = steps.next())
      if (step.done) return [...step.value.keys()].join();
  };
  expect(backupCoverage(rig.view)).toMatchObject([{ exclusion: 'preview' }]);
  expect(risks()).not.toContain('shop_data');
  await rig.keep();
  expect(risks()).toContain('shop_data');
});

const fixed = { data: { name: 'uploads' } };
const renamed = (stack, flags, all = fixed) =>
  withOwnVolumes({ model: { name: 'shop', volumes: all } }, stack, flags).model.volumes;
const own = renamed({}, { expires: '1h' }).data.name;

it.each([
  ['an ordinary stack', {}, {}, 'uploads'],
  ['a copy', {}, { dataFrom: 'prod' }, own],
  ['a preview without --expires', { Preview: {}, Services: [{}] }, {}, own],
  ['a kept preview', { Volumes: [own], Services: [{}] }, {}, own],
  [
    'a preview that runs on it',
    { Preview: {}, Volumes: ['uploads'], Services: [{}] },
    {},
    'uploads',
  ],
  ['that preview after its removal', { Preview: {}, Volumes: ['uploads'] }, {}, own],
])('names a fixed volume for %s', (_, stack, flags, name) => {
  expect(renamed(stack, flags).data.name).toBe(name);
});

it("deletes a preview's volume for a fixed name, and renames no other", async () => {
  const others = { ...volumes, old: { name: 'old', external: true } };
  expect(renamed({}, { expires: '1h' }, others)).toEqual(others);
  const rig = new Rig();
  await rig.deploy({ app }, { name: 'prod', volumes: fixed });
  await rig.deploy({ app }, { ...preview, volumes: renamed({}, { expires: '1h' }) });
  expect(new Set(rig.data)).toEqual(new Set([own, 'uploads']));
  await rig.after(hourMs);
  expect(rig.data).toEqual(['uploads']);
});

it("gives a preview no new version on another stack's volume", async () => {
  const rig = new Rig();
  const more = { ...preview, volumes: fixed };
  await rig.deploy({ app }, more);
  await rig.deploy({ app }, { name: 'prod', volumes: fixed });
  expect(await rig.plan({ app }, more)).toMatchObject({ Unchanged: true, Errors: [] });
  const next = { app: { ...app, image: 'app:2' } };
  await expect(rig.start(next, more)).rejects.toThrow('run "shoal stack rm shop"');
  await rig.rm();
  const plan = await rig.plan(next, { ...preview, volumes: { data: { name: own } } });
  expect([plan.Errors, plan.Questions.map(({ ID }) => ID)]).toEqual([[], ['leave/app/uploads']]);
});

it('refuses a bad duration', () => {
  expect(expiresSeconds('3d')).toBe(259_200);
  for (const text of ['', '3', '0', '-1h', '400d'])
    expect(() => expiresSeconds(text)).toThrow('is not a duration from 1s to 365d');
});

it("removes a preview's own variables, and not those of its pattern", async () => {
  const rig = await deployed();
  for (const name of ['shop', 'sh*'])
    await rig.api.variables.change(rig.caller.context, name, { Set: { PW: '1' } });
  await rig.after(2 * hourMs);
  expect(rig.view.rows(Table.variableSets).map(({ id }) => id)).toEqual(['sh*']);
});
