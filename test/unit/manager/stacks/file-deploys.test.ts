// What a node is told of the release that changes a writable copy of project files.
import { expect, test } from 'vitest';

import { taskFeed } from '../../../../manager/agents/dispatcher/feed.ts';
import { fileDeployOf } from '../../../../manager/stacks/files/rules/file-conflicts.ts';
import { treeFindings } from '../../../../manager/reports/problems/file-trees.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import { uploadChange } from '../../../../manager/stacks/files/tree-changes.ts';
import { newTaskStatus, Table, TaskState } from '../../../../proto/gen/objects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const project = { volumes: { conf: { name: 'shop_conf' } } };

async function deployed() {
  const rig = new ReleasesRig();
  for (const { id, status } of rig.view.nodes())
    rig.nodeDescription(id, { capabilities: [...status.description.capabilities, 'file-trees'] });
  const site = (version, image = 'web:1') => {
    const hash = version.repeat(64);
    rig.fixture.change(uploadChange(rig.view, { hash, nodeId: 'n1', wantedAtMs: 1 }));
    const volumes = [{ type: 'volume', source: 'conf', target: '/conf' }];
    return { web: { image, volumes, labels: { 'shoal.files': `rw:${hash}:/conf` } } };
  };
  await rig.deploy(site('1'), project);
  const told = (spec = rig.named('web').current.spec) =>
    Object.entries(fileDeployOf(rig.view, spec)).flatMap(([key, value]) =>
      value === true || value.length > 0 ? key : [],
    );
  const during = async (started) => {
    let seen;
    rig.onReport = () => (seen = told());
    await rig.finish(await started);
    return seen;
  };
  return { rig, site, told, during };
}

test('only a release that changes the files, or has consent, lets the node move any', async () => {
  const { rig, site, told, during } = await deployed();
  expect(await during(rig.start(site('1', 'web:2'), project))).toEqual([]);
  expect(await during(rig.start(site('2'), project))).toEqual(['deployId']);
  expect(told()).toEqual([]);
  expect(await during(rig.api.stacks.rollBack(rig.caller, 'shop', {}))).toEqual(['rollsBackFiles']);
  const options = { Answers: ['files/shop_conf'] };
  const accepted = rig.start(site('1', 'web:3'), { ...project, options });
  expect(await during(accepted)).toEqual(['deployId', 'acceptedCopies']);

  const { spec } = rig.named('web').current;
  await rig.start({ ...site('1', 'web:3'), other: {} }, project);
  expect(told(spec)).toEqual([]);
});

test('the old version undoes a failed deploy, and its node hears of that', async () => {
  const { rig, site, told } = await deployed();
  const [task] = rig.view.tasks();
  const feed = taskFeed(task.nodeId, () => rig.view);
  const before = rig.view.row(Table.stacks, 'shop');
  const seen = new Set();
  rig.onReport = () => seen.add(`${rig.started.at(-1)} ${told().join()}`);
  await rig.deploy(site('2', 'web:crash'), project);
  expect([...seen]).toEqual(['web web:crash deployId', 'web web:1 undoneDeployId']);
  expect(told()).toEqual(['undoneDeployId']);
  const after = rig.view.row(Table.stacks, 'shop');
  feed.note({ table: Table.stacks, key: 'shop', before, after });
  expect(feed.take()).toContain([...rig.view.tasks()].find((one) => isLive(one)).id);
});

test('a conflict names the command that applies the edit', async () => {
  const { rig } = await deployed();
  const [{ id }] = rig.view.tasks();
  const value = newTaskStatus({ state: TaskState.running, notice: 'not updated: /conf/a' });
  rig.fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value })] });
  expect(treeFindings({ view: rig.view, isReachable: () => true }).at(-1).remedy).toContain(
    '"shoal compose -p shop up -d --no-deps --force-recreate --accept files/shop_conf web"',
  );
});
