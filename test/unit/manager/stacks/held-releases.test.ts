import { expect, test } from 'vitest';
import { canonicalTag } from '../../../../common/pure/images/image-reference.ts';
import { pushChange, removeImageChange } from '../../../../manager/images/pushed/pushed-image.ts';
import { removeServiceChange } from '../../../../manager/controlapi/services/service.ts';
import { objectsOfStack } from '../../../../manager/stacks/release/cleanup.ts';
import { chooseInstant } from '../../../../manager/stacks/rollback/plan-data-rollback.ts';
import { dataObstacles } from '../../../../manager/stacks/rollback/rules/data-rollback.ts';
import { storedSpecs } from '../../../../manager/stacks/plan/rules/owners.ts';
import { releaseFindings } from '../../../../manager/reports/problems/releases.ts';
import { putHome } from '../../../../manager/volumes/rules/changes.ts';
import {
  newCheckpointCopy,
  newCheckpointVolume,
  newImageVersion,
  newVolumeInventory,
  newVolumeStandby,
  NodeState,
  Table,
  newVolumeCopy,
  CopyState,
  newCopyRecord,
} from '../../../../proto/gen/objects.ts';
import { newPlatform } from '../../../../proto/gen/specs.ts';
import { first, more, project, Rig } from '../../../lib/manager/data-rollback-rig.ts';

const app = (tag, migrate = tag) => ({
  ...project(1),
  migrate: { image: `migrate:${migrate}` },
  web: {
    image: `web:${tag}`,
    restart: 'always',
    secrets: [{ source: 'key' }],
    configs: [{ source: 'page' }],
    depends_on: { migrate: { condition: 'service_completed_successfully' } },
  },
});
const files = (content) => ({
  ...more,
  secrets: { key: { name: 'shop_key', content } },
  configs: { page: { name: 'shop_page', content } },
});
const Answers = Array.from({ length: 9 }, (_, number) => `data/${number}`);
const objectsOf = (rig) => ['secrets', 'configs', 'networks'].flatMap((table) => rig.names(table));
const heldBy = ({ view }) =>
  [Table.releaseParts, Table.keptObjects, Table.pushedImages].flatMap((table) => view.rows(table));

/** Release 2 runs. */
async function deployed() {
  const rig = await Rig.after();
  for (const { id, home } of rig.view.rows(Table.volumes))
    rig.nodeDescription(home.nodeId, {
      volumes: newVolumeInventory({
        copies: [
          newVolumeCopy({
            name: id,
            record: newCopyRecord({ ...home, state: CopyState.copyLive }),
          }),
        ],
      }),
    });
  await rig.deploy(app(1), { ...files('old'), options: { Checkpoint: 'off' } });
  return rig;
}

async function down(rig, withVolumes = false) {
  await rig.api.stacks.remove(rig.caller, 'shop', withVolumes, {
    spared: ['shop_data', 'shop_uploads'],
  });
  rig.run();
}

async function back(rig, request = {}) {
  await rig.back({ Answers, ...request });
  expect(await rig.work()).toMatchObject({ State: 'succeeded' });
  const { secrets, configs } = rig.named('web').current.spec.task.container;
  const rows = [
    rig.view.row(Table.secrets, secrets[0].id),
    rig.view.row(Table.configs, configs[0].id),
  ];
  return [...rig.running(), ...rows.map(({ content }) => Buffer.from(content.data).toString())];
}

test.for(
  Object.entries({
    'compose down': (rig) => down(rig),
    'a release of one service and compose down': async (rig) => {
      await rig.deploy({ db: { ...project(1).db, environment: { A: '1' } } }, more);
      await down(rig);
    },
    'an interrupted compose down': async (rig) => {
      const Waves = [rig.view.services().map(({ id }) => id)];
      await rig.api.stacks.command(rig.caller, 'shop', { Verb: 'down', Waves });
      rig.run(35_000);
    },
    'docker stack rm': async (rig) => {
      rig.run(61_000);
      for (const { id } of rig.view.services())
        rig.fixture.change(removeServiceChange(rig.view, id));
      for (const { removal } of objectsOfStack(rig.view, 'shop'))
        rig.fixture.change(removal(rig.view));
      rig.run();
    },
  }),
)(
  'after %s and two bad deploys, the advised command brings back code and files',
  async ([, remove]) => {
    const rig = await deployed();
    await remove(rig);
    expect([
      objectsOf(rig),
      await rig.api.stacks.list(rig.caller.context),
      storedSpecs(rig.view),
    ]).toEqual([['ingress'], [], []]);
    const { Number: Before } = await rig.deploy(app(2, 'crash'), files('new'));
    await down(rig);
    const { DataAdvice } = await rig.deploy(app(2, 'crash'), files('new'));
    expect(DataAdvice).toContain(`data, run "shoal stack rollback shop --data --before ${Before}"`);
    await expect(rig.rollBack({ To: 2 })).rejects.toThrow('cannot return to release 2');
    rig.started.length = 0;
    expect(await back(rig, { Before })).toEqual([...first, 'old', 'old']);
    expect(rig.started.map(String).toSorted()).toEqual(first);
    expect((await rig.deploy(app(3), files('old'))).State).toBe('succeeded');
  },
);

test("the release of a one-off's dependencies does not replace a removed application", async () => {
  const rig = await deployed();
  await down(rig);
  await rig.deploy({ db: project(1).db }, { ...more, options: { ForOneOff: true } });
  const { Number: Before } = await rig.deploy(app(2, 'crash'), files('new'));
  expect(await back(rig, { Before })).toEqual([...first, 'old', 'old']);
});

test('the advice names an earlier failure without a job, which may have migrated at its start', async () => {
  const rig = await deployed();
  await rig.deploy(app('crash', 1), files('old'));
  expect((await rig.deploy(app(2, 'crash'), files('old'))).DataAdvice).toContain(
    '--before 4"; --before 3 also undoes',
  );
});

test('no advice names a failure after which a release has succeeded', async () => {
  const rig = await deployed();
  const { Number: old } = await rig.deploy(app(2, 'crash'), files('old'));
  for (const tag of [2, 3]) await rig.deploy(app(tag), files('old'));
  const { Warnings, Questions } = await rig.planned();
  expect((await rig.status(old)).Checkpoint.State).toBe('kept');
  expect(JSON.stringify([Warnings, Questions, await rig.status(old)])).not.toContain(
    `--before ${old}`,
  );
});

test('advice that has aged says how much it sets aside', async () => {
  const rig = await deployed();
  await rig.deploy(app(2, 'crash'), files('old'));
  rig.advance(3 * 86_400_000);
  expect((await rig.deploy(app(3, 'crash'), files('old'))).DataAdvice).toContain(
    '--before 3", which sets aside what was written in the last 72 hours',
  );
});

test('a rollback and its undo each start a removed stack', async () => {
  const rig = await deployed();
  await rig.deploy(app(2), files('new'));
  await down(rig);
  expect(await back(rig)).toEqual([...first, 'old', 'old']);
  await down(rig);
  expect((await back(rig, { Undo: true })).slice(2)).toEqual(['web web:2', 'new', 'new']);
  expect(rig.jobs.at(-1)).toMatchObject({ kind: 'swap', replacedId: rig.jobs[0].keepAs });
});

async function removedWithImage() {
  const rig = await deployed();
  const tag = canonicalTag('web:own');
  const imageId = `sha256:${'a'.repeat(64)}`;
  const platform = newPlatform({ os: 'linux', architecture: 'x86_64' });
  const version = newImageVersion({
    imageId,
    platform,
    stack: 'shop',
    isConfined: true,
    holders: ['n1', 'n2'],
  });
  rig.fixture.change(pushChange(rig.view, { id: 'image', tag, version }));
  await rig.deploy(app(`own@${imageId}`, 1), files('x'.repeat(500_000)));
  await rig.deploy(app(2), files('new'));
  await down(rig);
  expect(rig.view.rows(Table.pushedImages)).toHaveLength(1);
  return { rig, tag };
}

test.for(['--volumes', 'a week'])('%s frees what a removal has held', async (cause) => {
  const { rig } = await removedWithImage();
  if (cause === '--volumes') await down(rig, true);
  else rig.advance(7 * 86_400_000);
  rig.run();
  expect(heldBy(rig)).toEqual([]);
});

test('a held image can be removed, and the plan then says so', async () => {
  const { rig, tag } = await removedWithImage();
  rig.fixture.change(removeImageChange(rig.view, tag));
  await expect(rig.back({ Answers })).rejects.toThrow('was removed: push it again');
});

test('an undo follows a takeover', async () => {
  const rig = await deployed();
  await rig.deploy(app(2), files('new'));
  await back(rig);
  const { home } = rig.view.row(Table.volumes, 'shop_data');
  const standby = newVolumeStandby({ nodeId: 'n1', pairId: 'pair' });
  rig.fixture.change({ ops: [putHome('shop_data', { ...home, nodeId: 'n2', standby })] });
  rig.nodeState('n1', NodeState.nodeDown);
  const obstacles = (request) =>
    dataObstacles(
      rig.view,
      'shop',
      chooseInstant(rig.view, 'shop', request, rig.fixture.wallMs).data,
    );
  expect(obstacles({ Undo: true })).toEqual([]);
  expect(obstacles({})[0]).toContain('which has shop_data, is down');
});

test.for([
  ['a revert', [app('crash', 2), app(1)], 4, undefined],
  ['a failure without a job', [app('crash', 1)], 4, '3'],
  ['a failure after a job', [app('crash', 2)], 3, '4'],
])('a migration that fails after %s', async ([, earlier, before, other]) => {
  const rig = await deployed();
  for (const services of earlier) await rig.deploy(services, files('old'));
  const { Plan, DataAdvice } = await rig.deploy(app(2, 'crash'), files('old'));
  expect(JSON.stringify(Plan.Warnings).includes('--before 3')).toBe(before === 3);
  expect(DataAdvice).toContain(`--data --before ${Number(before)}"`);
  await down(rig);
  const { Data, Warnings } = await rig.planned();
  expect(Data.Before).toBe(before);
  expect(/--before (\d)/.exec(JSON.stringify(Warnings))?.[1]).toBe(other);
});

test('the advice fits what the release has done', async () => {
  const rig = await deployed();
  await rig.start(app(2), files('old'));
  rig.checkpoint({ release: 2 });
  expect(await rig.rollBack()).toMatchObject({ Checkpoint: { State: 'kept' }, DataAdvice: '' });
  expect((await rig.deploy(app('crash', 1), files('old'))).DataAdvice).toMatch(
    /although no job ran.*--before 4"$/,
  );
});

test.for([
  [8192, []],
  [2 ** 30, [{ remedy: expect.stringContaining('"shoal stack rm-checkpoint shop 2"') }]],
])(
  'on a full disk, only the user deletes the %i bytes of a failed release',
  async ([sizeBytes, found]) => {
    const rig = await Rig.after('crash');
    const { home } = rig.view.row(Table.volumes, 'shop_data');
    rig.checkpoint({ volumes: [newCheckpointVolume({ ...home, name: 'shop_data', sizeBytes })] });
    const checkpoints = [newCheckpointCopy({ id: 'c2', name: 'shop_data', isDiskLow: true })];
    rig.nodeDescription('n1', { volumes: newVolumeInventory({ checkpoints }) });
    rig.run();
    expect(releaseFindings(rig).slice(1)).toMatchObject(found);
    const remove = () => rig.api.stacks.removeCheckpoint(rig.caller.context, 'shop', 2);
    await remove();
    expect((await rig.status(2)).Checkpoint.State).toBe('deleted');
    await expect(remove()).rejects.toThrow('has no checkpoint');
  },
);

test('the checkpoint of a running or unfinished rollback cannot be deleted', async () => {
  const rig = await Rig.after(2);
  const remove = () => rig.api.stacks.removeCheckpoint(rig.caller.context, 'shop', 2);
  rig.faults = { 'swap shop_uploads': 'storageFailed' };
  await rig.back();
  await expect(remove()).rejects.toThrow('is in progress');
  await rig.work();
  await expect(remove()).rejects.toThrow('an unfinished rollback needs it');
});

test.for(
  Object.entries({
    'a failed first release': async (rig) => {
      await rig.deploy(project('crash'), more);
      await down(rig);
    },
    'a removal with --volumes that keeps some': async (rig) => {
      await rig.deploy(project(1), more);
      await down(rig, true);
    },
  }),
)('the numbers go on after %s', async ([, remove]) => {
  const rig = new Rig();
  await remove(rig);
  expect((await rig.deploy(project(1), more)).Number).toBe(2);
});

test('a stack that has left no volume begins again with release 1', async () => {
  const rig = new Rig();
  await rig.deploy({ db: { ...project(1).db, deploy: { replicas: 0 } } }, more);
  await rig.api.stacks.remove(rig.caller, 'shop', true);
  expect((await rig.deploy({ web: {} })).Number).toBe(1);
  await rig.api.stacks.remove(rig.caller, 'shop', false);
  expect((await rig.deploy({ web: {} })).Number).toBe(1);
});

test('a data rollback removes the application for a one-off only if that release is named', async () => {
  const rig = new Rig();
  await rig.deploy({ db: project(1).db }, { ...more, options: { ForOneOff: true } });
  await rig.deploy(project(1), more);
  rig.checkpoint();
  const removed = ({ Services }) => Services.filter(({ Action }) => Action === 'remove');
  for (const request of [{}, { Before: 2 }]) {
    const plan = await rig.planned(request);
    expect(removed(plan)).toEqual([]);
    expect(plan.Questions.find(({ ID }) => ID === 'older-data').Text).toContain(
      '"shoal stack rollback shop 1 --data --before 2"',
    );
  }
  expect(removed(await rig.planned({ To: 1, Before: 2 }))).toHaveLength(2);
});

test('a data rollback to the time after a one-off is a version of the application', async () => {
  const rig = await deployed();
  const db = { ...project(1).db, environment: { A: '1' } };
  await rig.deploy({ db }, { ...more, options: { ForOneOff: true } });
  await rig.deploy(app(2), files('new'));
  expect(JSON.stringify((await rig.planned({})).Warnings)).toMatch(/earlier releases define .*web/);
  expect(await back(rig)).toEqual([...first, 'old', 'old']);
  await rig.deploy(app(3), files('old'));
  expect(await rig.rollBack()).toMatchObject({ RollbackTo: 5 });
});
