// A stack's life through the control API and all deciders, as `shoal timeline` tells it.
import { expect, test } from 'vitest';
import { renderTimeline } from '../../../../../cli/commands/explain/render/timeline.ts';
import { marksOf } from '../../../../../manager/reports/usage/history-marks.ts';
import { StatusWriter } from '../../../../../manager/agents/dispatcher/status-writer.ts';
import { putOperation, setHome } from '../../../../../manager/volumes/rules/changes.ts';
import { volumeRow } from '../../../../../manager/volumes/rules/users.ts';
import {
  NodeState,
  Table,
  UpdateState,
  VolumeOperationState,
} from '../../../../../proto/gen/objects.ts';
import {
  newPlacement,
  newPlatform,
  newResourceLimits,
  NodeAvailability,
} from '../../../../../proto/gen/specs.ts';
import { expectGolden } from '../../../../lib/golden.ts';
import { context } from '../../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../../lib/manager/releases-rig.ts';

const files = {
  secrets: { key: { name: 'shop_key', content: 'hunter2' } },
  configs: { site: { name: 'shop_site', content: 'a=b' } },
  volumes: { data: { name: 'shop_data' } },
};

const shop = (web = '1') => ({
  db: {
    healthcheck: { test: ['CMD', 'true'] },
    volumes: [{ type: 'volume', source: 'data', target: '/data' }],
  },
  migrate: { depends_on: { db: { condition: 'service_healthy' } } },
  web: {
    image: `web:${web}`,
    deploy: { replicas: 2 },
    secrets: [{ source: 'key' }],
    configs: [{ source: 'site' }],
    depends_on: { migrate: { condition: 'service_completed_successfully' } },
  },
});

const entriesOf = async (rig) => (await rig.api.timeline(context, { service: '' })).Entries;

async function update(rig, name, change = (spec) => spec) {
  const { id, current } = rig.named(name);
  await rig.api.updateService(context, id, current.version, change(current.spec));
  rig.run(20_000);
}

test("a stack's life reads as sentences", async () => {
  const rig = new ReleasesRig();
  const { api, proposer } = rig;
  const writer = new StatusWriter({
    proposer,
    newSetId: proposer.newSetId,
    clock: { wallMs: () => proposer.fixture.wallMs },
  });
  const setState = async (id, state, message) => {
    const status = { ...rig.view.node(id).status, state, message };
    await writer.setStatus(id, status, context.signal);
    rig.run(20_000);
  };
  const before = (await entriesOf(rig)).length;
  await rig.deploy(shop(), files);
  await rig.deploy(shop('crash'), files);
  await update(rig, 'web', (spec) => ({
    ...spec,
    mode: { mode: { kind: 'replicated', value: { replicas: 3 } } },
  }));
  const home = volumeRow(rig.view, 'shop_data').home.nodeId;
  const other = home === 'n1' ? 'n2' : 'n1';
  await setState(other, NodeState.nodeDown, 'heartbeat failure');
  await setState(other, NodeState.nodeReady, '');
  const { spec, meta } = await api.getNode(context, home);
  const drained = { ...spec, availability: NodeAvailability.drain };
  await api.updateNode(context, home, meta.version, drained);
  rig.run(20_000);

  // The rig has no volume keeper, so the test writes its two steps.
  const keep = (reason, state, ...ops) => {
    const operation = { ...volumeRow(rig.view, 'shop_data').operation, state };
    const set = { actor: 'controller:volumes', reason: `${reason}: shop_data` };
    rig.fixture.change({ ...set, ops: [putOperation('shop_data', operation), ...ops] });
    rig.run(2000);
  };
  keep('tasks stop for volume', VolumeOperationState.operationStopping);
  const newHome = setHome(rig.view, 'shop_data', rig.view.node(other), rig.fixture.wallMs);
  keep('volume move done', VolumeOperationState.operationDone, newHome);

  await expectGolden(renderTimeline((await entriesOf(rig)).slice(before)), 'explain/story.txt');
});

test('an unchanged deploy claims no change, also after the store has dropped its specs', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(shop(), files);
  const { revision } = rig.view;
  const added = async () =>
    (await entriesOf(rig)).filter((one) => one.Revision > revision).map((one) => one.Message);
  const resend = async (table, labels = []) => {
    const [{ id, spec, specVersion }] = rig.view.rows(Table[table]);
    const input = { spec: { ...spec, labels: new Map([...spec.labels, ...labels]) }, data: [] };
    await rig.api.files[table.slice(0, -1)].update(context, id, specVersion, input);
  };

  await rig.deploy(shop(), files);
  // `docker stack deploy` sends every object again.
  for (let round = 0; round < 12; round += 1) {
    await resend('secrets');
    await resend('configs');
    await update(rig, 'web', (spec) => ({
      ...spec,
      labels: new Map([...spec.labels].toReversed()),
    }));
  }
  expect(await added()).toEqual([]);

  await update(rig, 'migrate');
  await resend('secrets', [['team', 'a']]);
  expect(await added()).toMatchInlineSnapshot(`
    [
      "job shop_migrate was started again with the same spec",
      "task shop_migrate.n2 was created",
      "task shop_migrate.n2 completed",
      "job shop_migrate completed",
      "secret shop_key-7a890a233efa508c was updated: labels +team",
    ]
  `);
});

test.each([
  [
    'a limit that rounds to the same text',
    { limits: newResourceLimits({ memoryBytes: 2 ** 30 + 1 }) },
  ],
  ['the platforms', { placement: newPlacement({ platforms: [newPlatform({ os: 'linux' })] }) }],
])('an update that changes only %s is shown', async (_, change) => {
  const rig = new ReleasesRig();
  await rig.deploy(shop(), files);
  const withTask = (fields) => (spec) => ({ ...spec, task: { ...spec.task, ...fields } });
  await update(rig, 'web', withTask({ limits: newResourceLimits({ memoryBytes: 2 ** 30 }) }));
  const { revision } = rig.view;
  await update(rig, 'web', withTask(change));
  expect((await entriesOf(rig)).find((one) => one.Revision > revision)).toMatchObject({
    Actor: 'user:root',
    Message: 'service shop_web was updated',
  });
});

test('an unchanged update that resumes a paused one is shown', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(shop(), files);
  await update(rig, 'web', (spec) => ({
    ...spec,
    task: { ...spec.task, container: { ...spec.task.container, image: 'web:crash' } },
  }));
  expect(rig.named('web').lifecycle.updateState).toBe(UpdateState.paused);
  const { revision } = rig.view;
  await update(rig, 'web');
  expect((await entriesOf(rig)).find((one) => one.Revision > revision)).toMatchObject({
    Actor: 'user:root',
    Message: 'service shop_web was updated (to resume its paused update)',
  });
});

test('each update that runs a job again stays shown after the store has dropped its spec', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(shop(), files);
  const { revision } = rig.view;
  for (let round = 0; round < 15; round += 1) await update(rig, 'migrate');
  const added = (await entriesOf(rig)).filter((one) => one.Revision > revision);
  expect(added.filter(({ Actor }) => Actor === 'user:root')).toHaveLength(15);
});

test('charts mark each release, rollback and restart', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web: { image: 'web:1' } });
  await rig.deploy({ web: { image: 'web:crash' } });
  await update(rig, 'web', (spec) => ({ ...spec, task: { ...spec.task, forceUpdate: 1 } }));
  const { Entries } = await rig.api.timeline(context, { service: 'shop_web' });
  expect(marksOf(Entries).map(({ Kind, Message }) => `${Kind}: ${Message}`)).toMatchInlineSnapshot(`
    [
      "release: service shop_web was created by release 1 with image web:1 and 1 replica",
      "release: service shop_web was updated by release 2: image web:1 → web:crash",
      "crash: task shop_web.1 failed on n2: non-zero exit (1)",
      "release: service shop_web was rolled back because release 2 failed: image web:crash → web:1",
      "release: service shop_web was restarted",
    ]
  `);
});
