// What a proxy is told while a route has no task, and what the plan says about that.
import { describe, expect, test, vi } from 'vitest';

import { endpointFeed } from '../../../../manager/agents/dispatcher/endpoint-feed.ts';
import { endpointSetOf } from '../../../../manager/agents/dispatcher/endpoint-set.ts';
import { settingsOf } from '../../../../manager/orchestrator/update/update-config.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import { putOperation } from '../../../../manager/volumes/rules/changes.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import { NodeAvailability, UpdateFailureAction, UpdateOrder } from '../../../../proto/gen/specs.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const { NodeState, TaskState, VolumeOperationKind, VolumeOperationState } = objects;
const route = { host: 'shop.test', port: 80 };
const more = { volumes: { data: { name: 'data' } } };
const mounted = (target) => ({ volumes: [{ type: 'volume', source: 'data', target }] });
const site = (keys = {}) => ({ web: { 'x-shoal': { route }, ...mounted('/uploads'), ...keys } });
const changed = { environment: { A: '1' } };

/** Follows the endpoint feed after each log entry, and lists how a proxy's treatment of requests changes. */
async function deployed(keys = {}) {
  const rig = new ReleasesRig();
  await rig.deploy(site(keys), more);
  const { id } = rig.named('web');
  const seen = ['served'];
  const feed = endpointFeed(() => rig.view);
  const watcher = rig.fixture.store.watch(undefined, () => undefined);
  const apply = rig.fixture.store.apply.bind(rig.fixture.store);
  rig.fixture.store.apply = (entry) => {
    const result = apply(entry);
    for (const event of watcher.take().events ?? []) feed.note(event);
    if (!feed.take().includes(id)) return result;
    const { endpoints, holdsRequests } = endpointSetOf(rig.view, id, 1);
    const treatment = endpoints.length > 0 ? 'served' : holdsRequests ? 'held' : '503';
    if (treatment !== seen.at(-1)) seen.push(treatment);
    return result;
  };
  return { rig, seen };
}

const liveTask = (rig) => [...rig.view.tasks()].find(isLive);
const command = (rig, Verb) =>
  rig.api.stacks.command(rig.caller, 'shop', { Verb, Waves: [[rig.named('web').id]] });
const drain = (rig, id) => rig.nodeSpec(id, { availability: NodeAvailability.drain });

function setBackup(rig, state) {
  const kind = VolumeOperationKind.operationBackup;
  const operation = objects.newVolumeOperation({ id: 'backup', kind, state });
  rig.fixture.change({ ops: [putOperation('data', operation)] });
  rig.run(5000);
}

function backUp(rig) {
  setBackup(rig, VolumeOperationState.operationStopping);
  setBackup(rig, VolumeOperationState.operationDone);
}

/** Updates the service outside a release, as `docker service update` does. */
function update(rig, change) {
  const { id, current } = rig.named('web');
  return rig.api.updateService(rig.caller.context, id, current.version, change(current.spec), {});
}

const labelled = ({ labels }) => new Map([...labels, ['team', 'a']]);
const withImage = (image, failureAction) => (spec) => ({
  ...spec,
  task: { ...spec.task, container: { ...spec.task.container, image } },
  update: { ...spec.update, failureAction },
});

describe('requests', () => {
  const withoutData = { volumes: [] };

  test.for([
    ['a release', {}, (rig) => rig.deploy(site(changed), more)],
    ['a backup that stops', {}, backUp],
    ['compose restart', {}, (rig) => command(rig, 'restart')],
    [
      'a drain',
      { ...withoutData, 'x-shoal': { route, drain: 'stop-first' } },
      (rig) => drain(rig, liveTask(rig).nodeId),
    ],
  ])('wait throughout %s', async ([, keys, act]) => {
    const { rig, seen } = await deployed(keys);
    await act(rig);
    rig.run(10_000);
    expect(seen).toEqual(['served', 'held', 'served']);
  });

  test.for([
    ['a release', (rig) => rig.deploy(site({ image: 'web:crash' }), more)],
    ['an update', (rig) => update(rig, withImage('web:crash', UpdateFailureAction.updateRollback))],
  ])('wait until %s that fails is rolled back', async ([, act]) => {
    const { rig, seen } = await deployed();
    await act(rig);
    rig.run(10_000);
    expect(seen).toEqual(['served', 'held', 'served']);
  });

  test.for(['updatePause', 'updateContinue'])(
    'get 503 once an update with %s has failed',
    async (action) => {
      const { rig, seen } = await deployed();
      await update(rig, withImage('web:crash', UpdateFailureAction[action]));
      rig.run(10_000);
      expect(seen).toEqual(['served', 'held', '503']);
    },
  );

  test('get 503 once the rollback has failed too', async () => {
    const { rig, seen } = await deployed();
    rig.crashes = () => true;
    await rig.deploy(site(changed), more);
    expect(seen).toEqual(['served', 'held', '503']);
  });

  test('wait throughout a restart during a backup', async () => {
    const { rig, seen } = await deployed();
    setBackup(rig, VolumeOperationState.operationStopping);
    await command(rig, 'restart');
    rig.run(5000);
    setBackup(rig, VolumeOperationState.operationDone);
    expect(seen).toEqual(['served', 'held', 'served']);
  });

  describe.for([
    ['a restart', (rig) => command(rig, 'restart')],
    ['a backup', backUp],
    ['an update', (rig) => update(rig, withImage('web:2', UpdateFailureAction.updatePause))],
  ])('wait if the start after %s', ([, first]) => {
    test.for([
      ['a restart', (rig) => command(rig, 'restart')],
      ['a backup', backUp],
      ['a release', (rig) => rig.start(site(changed), more)],
      ['a new label', (rig) => update(rig, (spec) => ({ ...spec, labels: labelled(spec) }))],
    ])('meets %s', async ([, second]) => {
      const { rig, seen } = await deployed();
      const noStart = vi.spyOn(rig, 'identify').mockReturnValue(false);
      for (const act of [first, second]) {
        await act(rig);
        rig.run(5000);
      }
      expect(seen).toEqual(['served', 'held']);
      noStart.mockRestore();
      rig.run(10_000);
      expect(seen).toEqual(['served', 'held', 'served']);
    });
  });

  test('wait during compose start, although the old task is not deleted yet', async () => {
    const { rig, seen } = await deployed();
    rig.silentNodes = ['n1', 'n2'];
    setBackup(rig, VolumeOperationState.operationStopping);
    for (const verb of ['stop', 'start']) {
      await command(rig, verb);
      rig.run(1000);
    }
    expect(seen).toEqual(['served', 'held', '503', 'held']);
  });

  test('get 503 once no node can take the successor', async () => {
    const { rig, seen } = await deployed({
      ...withoutData,
      'x-shoal': { route, drain: 'stop-first' },
    });
    for (const id of ['n1', 'n2']) drain(rig, id);
    rig.run(10_000);
    expect(seen).toEqual(['served', 'held', '503']);
  });

  test.for([
    ['a crash', (rig) => rig.report(liveTask(rig), TaskState.failed, 'task: non-zero exit (1)')],
    ['the loss of the node', (rig) => rig.nodeState(liveTask(rig).nodeId, NodeState.nodeDown)],
    ['compose stop', (rig) => command(rig, 'stop')],
  ])('do not wait after %s', async ([, act]) => {
    const { rig, seen } = await deployed(withoutData);
    await act(rig);
    rig.run(10_000);
    expect(seen.slice(0, 2)).toEqual(['served', '503']);
    expect(seen).not.toContain('held');
  });
});

test.for([
  ['that a release has derived ends', {}, UpdateOrder.stopFirst],
  ["of the user's stays", { update_config: { order: 'start-first' } }, UpdateOrder.startFirst],
])('a start-first %s once a database is found', async ([, deploy, expected]) => {
  const shared = { 'x-shoal': { route, volumes: 'shared' } };
  const { rig } = await deployed(shared);
  await rig.deploy(site({ ...shared, ...changed, deploy }), more);
  const order = () => settingsOf(rig.view, rig.named('web').current.spec, undefined).order;
  expect(order()).toBe(UpdateOrder.startFirst);
  const copies = [
    objects.newVolumeCopy({ name: 'data', database: 'SQLite', databaseFile: 'app.db' }),
  ];
  rig.nodeDescription(liveTask(rig).nodeId, { volumes: objects.newVolumeInventory({ copies }) });
  const {
    id,
    current: { version, spec },
  } = rig.named('web');
  const task = { ...spec.task, forceUpdate: spec.task.forceUpdate + 1 };
  await rig.api.updateService(
    rig.caller.context,
    id,
    version,
    { ...spec, task, volumes: undefined },
    {},
  );
  expect(order()).toBe(expected);
});

describe('the plan', () => {
  const shared = { 'x-shoal': { route, volumes: 'shared' } };
  const database = mounted('/var/lib/postgresql/data');
  const stopFirst = { deploy: { update_config: { order: 'stop-first' } } };

  test.for([
    ['uploads', {}, ['brief', true, true]],
    ['a database', database, ['brief', true, false]],
    ['its own order', stopFirst, ['brief', true, false]],
    ['no route', { 'x-shoal': {} }, ['brief', undefined, undefined]],
    ['shared uploads', shared, ['none', undefined, undefined]],
    ['a shared database', { ...shared, ...database }, ['brief', true, false]],
    ['shared uploads and its own order', { ...shared, ...stopFirst }, ['brief', true, false]],
  ])('of a service with %s', async ([, keys, expected]) => {
    const rig = new ReleasesRig();
    await rig.deploy(site(keys), more);
    const next = { web: { ...site(keys).web, ...changed } };
    const { Plan } = await rig.deploy(next, more);
    const [{ Downtime, RequestsWait, MayShareVolumes }] = Plan.Services;
    expect([Downtime, RequestsWait, MayShareVolumes]).toEqual(expected);
    const order = Downtime === 'none' ? UpdateOrder.startFirst : UpdateOrder.stopFirst;
    expect(rig.named('web').current.spec.rollback.order).toBe(order);
    expect((await rig.plan(next, more)).Unchanged).toBe(true);
  });

  test.for([
    ['declares shared', {}, shared, ['x-shoal ~volumes']],
    ['no longer declares shared', shared, {}, ['x-shoal ~volumes']],
    ['declares the default', { scale: 2 }, { scale: 2, ...shared }, ['x-shoal.volumes']],
    [
      'declares shared and a delay',
      {},
      { ...shared, deploy: { update_config: { delay: '3s' } } },
      ['x-shoal ~volumes', 'deploy.update_config changed'],
    ],
    [
      'replaces the derived order',
      shared,
      { ...shared, ...stopFirst },
      ['deploy.update_config changed', 'deploy.rollback_config changed'],
    ],
  ])('names each change once if the project %s', async ([, before, after, expected]) => {
    const { rig } = await deployed(before);
    const { Services } = await rig.plan(site(after), more);
    expect(Services[0].Changes).toEqual(expected);
  });
});
