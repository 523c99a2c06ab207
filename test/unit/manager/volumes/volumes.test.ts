import { describe, expect, test } from 'vitest';

import { Capability } from '../../../../common/pure/cluster/capabilities.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { VolumeControl } from '../../../../manager/volumes/api/volume-control.ts';
import { putHome, putOperation } from '../../../../manager/volumes/rules/changes.ts';
import { VolumeMoveControl } from '../../../../manager/volumes/moves/move-control.ts';
import { splitHold } from '../../../../manager/volumes/rules/gate.ts';
import { possibleUsers, volumeRow } from '../../../../manager/volumes/rules/users.ts';
import { createOp, deleteOp } from '../../../../manager/store/ops.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import * as specs from '../../../../proto/gen/specs.ts';
import { context, ControlRig, spec } from '../../../lib/manager/control-rig.ts';

const { CopyState, NodeState, VolumeOperationState } = objects;
const record = (state, generation) => ({ lineage: 'L', generation, state });
const live = (generation = 3) => ({ record: record(CopyState.copyLive, generation) });
const sealed = (generation = 2) => ({ record: record(CopyState.copySealed, generation) });
const incoming = (generation = 3) => ({ record: record(CopyState.copyIncoming, generation) });

/**
 * A cluster whose nodes have `copies`, by node and volume. A node's name says how it behaves:
 * `down` is down, and `slow` does not respond. `homes` have generation 3.
 */
function start(copies, homes = {}, kept = {}, pairs = {}) {
  const rig = new ControlRig();
  const { fixture } = rig.proposer;
  const copiesOn = (id) =>
    Object.entries(copies[id]).map(([name, { changed, activity, ...fields }]) => ({
      activity,
      copy: objects.newVolumeCopy({ name, ...fields }),
      usage: { sizeBytes: 100, changedAtMs: 1000, changedSinceSeal: changed === true },
    }));
  for (const id of Object.keys(copies)) {
    const description = objects.newNodeDescription({
      hostname: id,
      engineAvailable: true,
      capabilities: Object.values(Capability),
      standby: objects.newStandbyReport({
        pairs: pairs[id] ?? [],
        kept: (kept[id] ?? []).map((copyId) => objects.newKeptCopy({ name: 'pg', copyId })),
      }),
      volumes: objects.newVolumeInventory({ copies: copiesOn(id).map(({ copy }) => copy) }),
    });
    const state = id === 'down' ? NodeState.nodeDown : NodeState.nodeReady;
    fixture.node(id, { status: objects.newNodeStatus({ state, description }) });
  }
  for (const [id, nodeId] of Object.entries(homes)) {
    const home = objects.newVolumeHome({ nodeId, nodeName: nodeId, lineage: 'L', generation: 3 });
    fixture.change({ ops: [createOp({ kind: 'volume', value: objects.newVolume({ id, home }) })] });
  }
  const nodes = { removals: [], asked: [], refusing: '', whileAsked: (): unknown => undefined };
  const channelTo = (id) => ({
    unary: async (_method, request) => {
      if (id === 'slow') throw new ShoalError('timeout', 'deadline passed');
      if (request.names === undefined) {
        if (id === nodes.refusing) throw new ShoalError('failedPrecondition', 'it is busy');
        nodes.removals.push({ node: id, ...request });
        return {};
      }
      nodes.asked.push(id);
      await nodes.whileAsked();
      const { names } = request;
      return {
        copies: copiesOn(id).filter(({ copy }) => names.length === 0 || names.includes(copy.name)),
      };
    },
  });
  const control = new VolumeControl({ ...rig.parts, channelTo });
  const request = (name, fields) => ({ name, node: '', dryRun: false, token: '', ...fields });
  return {
    control,
    fixture,
    nodes,
    reasons: () => rig.proposer.requests.map(({ reason }) => reason),
    row: (name) => volumeRow(fixture.view, name),
    remove: (name, fields = {}) => control.remove(context, request(name, fields)),
    prune: (dryRun = false) => control.prune(context, { names: [], dryRun }),
    adopt: (name, node, fields = {}) => control.adopt(context, request(name, { node, ...fields })),
    move: (name, nodeRef) => new VolumeMoveControl(rig.parts).begin(context, { name, nodeRef }),
    recover: (name, node, from) => control.recover(context, request(name, { node, from })),
    service: (name, sources, defaultPolicy = specs.VolumePolicy.volumesExclusive) => {
      const mounts = sources.map((source) =>
        specs.newMount({ type: specs.MountType.volume, source, target: `/${source}` }),
      );
      const trees = sources.includes('conf')
        ? [specs.newTreeMount({ target: '/conf', writable: true })]
        : [];
      const task = specs.newTaskSpec({
        container: specs.newContainerSpec({ image: 'i', mounts, trees }),
      });
      const volumes = specs.newVolumeSettings({ defaultPolicy, firstSlot: 1 });
      fixture.service(name, { spec: spec(name, { task, volumes }) });
    },
    task: (serviceId, nodeId) => {
      fixture.task(`${serviceId}-${nodeId}`, {
        serviceId,
        desired: objects.newTaskDesired({ state: objects.TaskState.running }),
        placement: objects.newTaskPlacement({ nodeId, placedAtMs: 1 }),
        status: objects.newTaskStatus({ state: objects.TaskState.running }),
      });
    },
    operate: (names, fields) => {
      const operation = objects.newVolumeOperation({ id: 'op', ...fields });
      fixture.change({ ops: names.map((name) => putOperation(name, operation)) });
    },
  };
}

const where = (copies) => copies.map(({ Node }) => Node);
const removedOn = ({ removals }) => removals.map(({ node }) => node);

describe('the list', () => {
  test('classifies every copy, and shows the last report of a node that cannot be asked', async () => {
    const { control, service } = start(
      {
        a: { pg: sealed(), cache: {}, spare: {} },
        b: { pg: live(), cache: {} },
        c: { pg: incoming() },
        d: { pg: { ...sealed(), changed: true } },
        down: { pg: live(1), cache: {} },
        slow: { pg: sealed(1) },
      },
      { pg: 'b' },
    );
    service('db', ['pg']);
    service('web', ['cache'], specs.VolumePolicy.volumesPerNode);
    const [cache, pg, spare] = await control.list(context, { measure: true });
    expect(pg).toMatchObject({
      Home: { Node: 'b', State: 'ready' },
      Policy: 'exclusive',
      Services: ['db'],
      Size: 100,
    });
    expect(
      pg.Copies.map(({ Node, State, Size, Unreachable }) => [Node, State, Size ?? Unreachable]),
    ).toEqual([
      ['b', 'home', 100],
      ['a', 'stale', 100],
      ['c', 'partial', 100],
      ['d', 'diverged', 100],
      ['down', 'diverged', 'it is down'],
      ['slow', 'stale', 'it did not respond within 8 s'],
    ]);
    expect(cache).toMatchObject({ Home: undefined, Policy: 'per-node', Size: undefined });
    expect(cache.Copies.map(({ State }) => State)).toEqual(['per-node', 'per-node', 'per-node']);
    expect(spare).toMatchObject({ Policy: '', Size: 100, Copies: [{ State: 'local' }] });
    expect(await control.list(context, { measure: false, service: 'db' })).toMatchObject([
      { Name: 'pg' },
    ]);
  });

  test('says why a home is lost', async () => {
    const homes = { v1: 'down', v2: 'gone', v3: 'a', v4: 'a' };
    const { control } = start({ a: { v4: sealed(3) }, down: { v1: live() } }, homes);
    const volumes = await control.list(context, { measure: false });
    expect(volumes.map(({ Home }) => Home.State)).toEqual([
      'down',
      'removed',
      'missing',
      'outdated',
    ]);
  });

  test('a path that has no home and no service is not looked up on the nodes', async () => {
    const { control, nodes } = start({ a: { '/srv/pg': live() } }, { '/srv/pg': 'a' });
    await expect(control.inspect(context, '/etc', { measure: true })).rejects.toThrow(
      'host path /etc not found',
    );
    expect(nodes.asked).toEqual([]);
    expect(await control.inspect(context, '/srv//pg/', { measure: true })).toMatchObject({
      Name: '/srv/pg',
    });
  });
});

describe('rm', () => {
  const copies = {
    a: { pg: sealed() },
    b: { pg: live() },
    c: { pg: live(1) },
    down: { pg: sealed(1) },
  };

  test('removes the home, the stale copies and the row, and keeps a diverged copy', async () => {
    const { remove, nodes, row, reasons } = start(copies, { pg: 'b' });
    const plan = await remove('pg', { dryRun: true });
    expect([where(plan.Removed), where(plan.Kept), nodes.removals]).toEqual([
      ['b', 'a'],
      ['c', 'down'],
      [],
    ]);
    await remove('pg', { token: plan.Token });
    expect(nodes.removals).toMatchObject([
      { node: 'b', onlyRecord: live().record },
      { node: 'a', onlyStale: { lineage: 'L', generation: 3 } },
    ]);
    expect([row('pg'), reasons()]).toEqual([undefined, ['volume remove: pg']]);
  });

  test('removes nothing for a stack while a stale copy would be left', async () => {
    const { remove, nodes, row } = start(copies, { pg: 'b' });
    await expect(remove('pg', { needsLeftovers: true })).rejects.toThrow('down has an old copy');
    expect([nodes.removals, row('pg').id]).toEqual([[], 'pg']);
  });

  test('removes nothing else if the home refuses', async () => {
    const { remove, nodes, row } = start(copies, { pg: 'b' });
    nodes.refusing = 'b';
    await expect(remove('pg')).rejects.toThrow('cannot remove volume pg on node b: it is busy');
    expect([nodes.removals, row('pg').id]).toEqual([[], 'pg']);
  });

  test.each([
    ['a service', (rig) => rig.service('db', ['pg']), 'in use by service db'],
    ['a move', (rig) => rig.operate(['pg'], { toNodeId: 'a' }), 'is running'],
    [
      'another home',
      ({ fixture, row }) =>
        fixture.change({ ops: [putHome('pg', { ...row('pg').home, nodeId: 'c' })] }),
      'has changed meanwhile',
    ],
  ])('refuses if %s appears while the nodes are asked', async (_, interfere, message) => {
    const rig = start(copies, { pg: 'b' });
    rig.nodes.whileAsked = () => {
      rig.nodes.whileAsked = () => {};
      interfere(rig);
    };
    await expect(rig.remove('pg')).rejects.toThrow(message);
    expect(rig.nodes.removals).toEqual([]);
  });

  test('a confirmation to forget a lost home does not remove a home that has returned', async () => {
    const changing = { a: {} };
    const { remove, nodes } = start(changing, { pg: 'a' });
    const { Token } = await remove('pg', { dryRun: true });
    changing.a = { pg: live() };
    await expect(remove('pg', { token: Token })).rejects.toMatchObject({ code: 'conflict' });
    expect(nodes.removals).toEqual([]);
  });

  test('forgets a home that is down or removed, but not one that is slow', async () => {
    const homes = { v1: 'down', v2: 'gone', v3: 'slow' };
    const { remove, nodes, row } = start({ down: { v1: live() }, slow: { v3: live() } }, homes);
    await remove('v1');
    await remove('v2');
    await expect(remove('v3')).rejects.toThrow('cannot ask node slow');
    expect([row('v1'), row('v2'), row('v3').id, nodes.removals]).toEqual([
      undefined,
      undefined,
      'v3',
      [],
    ]);
  });

  test('--node removes a diverged copy beside a running service, but never the home or a copy in use', async () => {
    const rig = start(
      { ...copies, d: { pg: {} }, e: { pg: { foreignContainer: 'old-db' } } },
      { pg: 'b' },
    );
    rig.service('db', ['pg']);
    rig.service('other', ['pg'], specs.VolumePolicy.volumesPerNode);
    rig.task('other', 'd');
    for (const [node, message] of [
      ['b', 'is the home'],
      ['d', 'a task of service other'],
      ['e', 'container old-db'],
      ['down', 'it is down'],
    ])
      await expect(rig.remove('pg', { node })).rejects.toThrow(message);
    await rig.remove('pg', { node: 'c' });
    expect(rig.nodes.removals).toMatchObject([{ node: 'c', onlyRecord: live(1).record }]);
    expect([rig.row('pg').id, rig.reasons()]).toEqual(['pg', ['volume copy remove: pg on c']]);
  });

  test('a copy without a home needs --node, so a repeated rm cannot take a diverged copy', async () => {
    await expect(start({ c: { pg: live(1) } }).remove('pg')).rejects.toThrow('with --node (c)');
  });
});

describe('prune', () => {
  test('removes only stale and partial copies, under a generation that no later move has', async () => {
    const { prune, nodes, row } = start(
      {
        a: { pg: live(), logs: live() },
        b: { pg: sealed(), logs: incoming(3) },
        c: { pg: { ...sealed(), changed: true }, logs: live(1) },
        down: { pg: sealed(1) },
      },
      { pg: 'a', logs: 'a' },
    );
    const plan = await prune(true);
    expect([where(plan.Removed), where(plan.Kept), nodes.removals]).toEqual([
      ['b', 'b'],
      ['down'],
      [],
    ]);
    await prune();
    expect(nodes.removals).toMatchObject([
      { node: 'b', name: 'logs', onlyStale: { lineage: 'L', generation: 3 } },
      { node: 'b', name: 'pg', onlyStale: { lineage: 'L', generation: 2 } },
    ]);
    expect([row('logs').home.generation, row('pg').home.generation]).toEqual([4, 3]);
  });

  test.each([
    ['down', live(), 'the home down cannot be asked: it is down'],
    ['gone', undefined, 'the home gone was removed'],
    ['a', undefined, 'the home a has no copy'],
    ['a', { ...live(), empty: true }, 'the home a has an empty copy'],
    ['a', sealed(3), 'the home a has not confirmed its copy yet'],
  ])('keeps the stale copy of a home that is not whole: %s, %j', async (home, copy, Reason) => {
    const held = copy === undefined ? {} : { pg: copy };
    const { prune, nodes } = start(
      { b: { pg: sealed() }, ...(home !== 'gone' && { [home]: held }) },
      { pg: home },
    );
    expect([(await prune()).Kept, nodes.removals]).toMatchObject([[{ Node: 'b', Reason }], []]);
  });

  test('leaves the destination of a move alone, also of one that begins while the nodes are asked', async () => {
    const { prune, nodes, operate } = start(
      { a: { pg: live() }, b: { pg: sealed() } },
      { pg: 'a' },
    );
    nodes.whileAsked = () => operate(['pg'], { toNodeId: 'b' });
    expect((await prune()).Kept).toMatchObject([{ Reason: expect.stringContaining('is running') }]);
    expect(nodes.removals).toEqual([]);
  });

  test('reports a node that refuses, and continues', async () => {
    const { prune, nodes } = start(
      { a: { pg: live() }, b: { pg: sealed() }, c: { pg: sealed(1) } },
      { pg: 'a' },
    );
    nodes.refusing = 'b';
    expect((await prune()).Failed).toMatchObject([{ Node: 'b', Reason: 'it is busy' }]);
    expect(removedOn(nodes)).toEqual(['c']);
  });
});

describe('adopt', () => {
  test('gives a volume its first home', async () => {
    const { adopt, row, reasons } = start({ a: { pg: {} }, b: { pg: {} } });
    await adopt('pg', 'b', { dryRun: true });
    expect(row('pg')).toBeUndefined();
    await adopt('pg', 'b');
    expect([row('pg').home, reasons()]).toMatchObject([
      { nodeId: 'b', generation: 1 },
      ['volume adopt: pg on b'],
    ]);
  });

  test.each([
    ['b', 'node b has no copy of volume pg; nodes that have one: a (home)'],
    ['c', 'is incomplete'],
    ['d', 'container old-db on node d'],
    ['down', 'it is down'],
    ['nobody', 'not found'],
  ])('refuses node %s', async (node, message) => {
    const others = {
      b: {},
      c: { pg: incoming() },
      d: { pg: { foreignContainer: 'old-db' } },
      down: { pg: {} },
    };
    const { adopt, row } = start({ a: { pg: live() }, ...others }, { pg: 'a' });
    await expect(adopt('pg', node)).rejects.toThrow(message);
    expect(row('pg').home).toMatchObject({ nodeId: 'a', generation: 3 });
  });

  test.each([
    ['conf', true, 'only'],
    ['conf', false, 'partly'],
    ['pg', true, undefined],
  ])(
    'says whether a task ships files into %s (unchanged: %s)',
    async (name, isOnlyShipped, part) => {
      const copies = { down: { [name]: { ...live(), isOnlyShipped } }, b: { [name]: {} } };
      const { adopt, service } = start(copies, { [name]: 'down' });
      service('web', [name]);
      expect((await adopt(name, 'b')).Shipped).toBe(part);
    },
  );

  test('takes the volumes of a service together, in one change set', async () => {
    const copies = { a: { pg: live(), wal: live() }, b: { pg: live(2), wal: live(2) } };
    const { adopt, row, service, reasons } = start(copies, { pg: 'a', wal: 'a' });
    service('db', ['pg', 'wal']);
    const plan = await adopt('pg', 'b', { dryRun: true });
    expect(plan).toMatchObject({ With: [{ Name: 'wal' }], Tied: [] });
    await adopt('pg', 'b', { token: plan.Token });
    expect([row('pg').home.nodeId, row('wal').home.nodeId, reasons().length]).toEqual([
      'b',
      'b',
      1,
    ]);
  });

  test.each([
    [sealed(), 'b'],
    [incoming(), 'down'],
    [{ empty: true }, 'down'],
  ])('a recovery beside the copy %j leaves the tied volume on %s', async (wal, home) => {
    const copies = { down: { pg: live(), wal: live() }, b: { pg: sealed(), wal } };
    const { recover, row, service } = start(copies, { pg: 'down', wal: 'down' });
    service('db', ['pg', 'wal']);
    await recover('pg', 'b', 'stale');
    expect(row('wal').home.nodeId).toBe(home);
  });

  test('is the advice for volumes that are apart, if a move would meet a diverged copy', async () => {
    const copies = { a: { wal: live() }, b: { pg: live(), wal: live(2) } };
    const { fixture, row, service, move } = start(copies, { pg: 'b', wal: 'a' });
    service('db', ['pg', 'wal']);
    const advice = 'run "shoal volume adopt wal b"';
    const rows = [row('pg'), row('wal')];
    for (const order of [rows, rows.toReversed()])
      expect(splitHold(fixture.view, order).remedy).toContain(advice);
    await expect(move('wal', 'b')).rejects.toThrow(advice);
  });

  test('cancels a move on all its volumes, but never takes the copy that the move fills', async () => {
    const copies = { a: { pg: live(), wal: live() }, b: { pg: sealed() }, c: { pg: {} } };
    const { adopt, row, operate, service } = start(copies, { pg: 'a', wal: 'a' });
    service('db', ['pg', 'wal']);
    operate(['pg', 'wal'], { toNodeId: 'b', state: VolumeOperationState.operationStopping });
    await expect(adopt('pg', 'b')).rejects.toThrow('is filling volume pg on node b');
    expect((await adopt('pg', 'c')).Tied).toEqual(['wal']);
    const operation = { state: VolumeOperationState.operationFailed };
    expect([row('pg'), row('wal')]).toMatchObject([
      { operation, home: { nodeId: 'c', generation: 4 } },
      { operation, home: { nodeId: 'a', generation: 4 } },
    ]);
  });

  test('refuses a stale copy that a prune has taken meanwhile', async () => {
    const { adopt, nodes, prune } = start({ a: { pg: live() }, b: { pg: sealed() } }, { pg: 'a' });
    nodes.whileAsked = async () => {
      nodes.whileAsked = () => {};
      await prune();
    };
    await expect(adopt('pg', 'b')).rejects.toMatchObject({ code: 'conflict' });
  });

  test('refuses a stale copy that its node is removing', async () => {
    const pg = { ...sealed(), activity: { text: 'removing' } };
    const { adopt, row } = start({ a: { pg: live() }, b: { pg } }, { pg: 'a' });
    await expect(adopt('pg', 'b')).rejects.toThrow('on node b is busy: removing');
    expect(row('pg').home.nodeId).toBe('a');
  });

  test('records at once that a stale copy has data, so that its loss is noticed', async () => {
    const { adopt, row } = start({ a: { pg: live() }, b: { pg: sealed() } }, { pg: 'a' });
    await adopt('pg', 'b');
    expect(row('pg').home).toMatchObject({ nodeId: 'b', hadData: true });
  });

  test('refuses if a move began while the nodes were asked', async () => {
    const { adopt, nodes, operate } = start(
      { a: { pg: live() }, b: { pg: sealed() } },
      { pg: 'a' },
    );
    nodes.whileAsked = () => operate(['pg'], { toNodeId: 'b' });
    await expect(adopt('pg', 'b')).rejects.toMatchObject({ code: 'conflict' });
  });
});

describe('recover', () => {
  const others = {
    stale: { pg: sealed() },
    own: { pg: live(1) },
    part: { pg: incoming() },
    free: {},
  };

  test.each([
    ['stale', 'stale', 'volume recover: pg on stale, from its stale copy'],
    ['free', 'empty', 'volume recover: pg on free, empty'],
  ])('to node %s from %s', async (node, from, reason) => {
    const { recover, row, reasons, nodes } = start(
      { down: { pg: live() }, ...others },
      { pg: 'down' },
    );
    await recover('pg', node, from);
    expect([row('pg').home, reasons(), nodes.removals]).toMatchObject([
      { nodeId: node, generation: 4 },
      [reason],
      [],
    ]);
  });

  test.each([
    ['a', 'stale', 'stale', 'is not lost'],
    ['slow', 'stale', 'stale', 'is not down and may still run the service'],
    ['down', 'free', 'stale', 'has no copy'],
    ['down', 'part', 'stale', 'is incomplete'],
    ['down', 'own', 'stale', 'shoal volume adopt pg own'],
    ['down', 'stale', 'empty', 'a stale copy of volume pg that is not empty'],
  ])('refuses a home on %s for node %s from %s', async (home, node, from, message) => {
    const { recover, row } = start({ [home]: { pg: live() }, ...others }, { pg: home });
    await expect(recover('pg', node, from)).rejects.toThrow(message);
    expect(row('pg').home.nodeId).toBe(home);
  });

  test('accepts a home that was removed or has lost its copy', async () => {
    const { recover, row, fixture } = start(
      { a: {}, b: { v1: live() }, c: { v1: sealed(), v2: sealed() } },
      { v1: 'b', v2: 'a' },
    );
    fixture.change({ ops: [deleteOp(objects.Table.nodes, 'b')] });
    for (const name of ['v1', 'v2']) await recover(name, 'c', 'stale');
    expect([row('v1').home.nodeId, row('v2').home.nodeId]).toEqual(['c', 'c']);
  });
});

test('a problem that needs a choice lists the copies with their sizes', async () => {
  const { control, service, nodes } = start({ a: { pg: {} }, b: { pg: {} } });
  service('db', ['pg']);
  expect(await control.problems(context, { measure: false })).toMatchObject([
    { Kind: 'needs-adoption', Remedy: expect.stringMatching(/adopt pg a" or .* pg b"$/) },
  ]);
  expect(nodes.asked).toEqual([]);
  const [{ Copies }] = await control.problems(context, { measure: true });
  const facts = { Size: 100, ChangedAt: expect.stringContaining('1970-01-01T00:00:01') };
  expect(Copies).toMatchObject([
    { Node: 'a', ...facts },
    { Node: 'b', ...facts },
  ]);
});

test('a drain says what happens to each volume of the node', async () => {
  const homes = { pg: 'a', stuck: 'a', spare: 'a' };
  const { control, service, task, operate } = start({ a: { pg: live() }, b: { stuck: {} } }, homes);
  service('db', ['pg']);
  service('app', ['stuck']);
  service('web', ['cache'], specs.VolumePolicy.volumesPerNode);
  task('web', 'a');
  const fates = async (keep) =>
    (await control.drainProgress(context, 'a', keep)).map(({ Name, Fate }) => `${Name} ${Fate}`);
  expect(await fates(undefined)).toEqual([
    'cache stays',
    'pg moves',
    'spare stays',
    'stuck blocked',
  ]);
  expect(await fates(true)).toEqual(['cache stays', 'pg kept', 'spare stays', 'stuck kept']);
  operate(['pg'], { toNodeId: 'b', automatic: true });
  expect((await control.drainProgress(context, 'a', false))[1].Busy.Operation).toMatchObject({
    To: 'b',
  });
  operate(['pg'], {
    automatic: true,
    state: VolumeOperationState.operationFailed,
    error: 'disk full',
  });
  expect(await control.drainProgress(context, 'a', false)).toMatchObject([
    {},
    { Fate: 'blocked', Text: expect.stringContaining('disk full') },
    {},
    { Text: expect.stringContaining('b: it has a different copy of stuck') },
  ]);
});

describe('a volume with a standby', () => {
  function paired(standbyDisk = 'UpToDate') {
    const report = (copyId, disk) => [
      objects.newPairReport({ name: 'pg', copyId, disk, isConnected: true }),
    ];
    const pairs = { a: report('one', 'UpToDate'), b: report('two', standbyDisk) };
    const rig = start(
      { a: { pg: live() }, b: {}, c: {} },
      { pg: 'a' },
      { a: ['old'], c: ['own'] },
      pairs,
    );
    const phase = objects.StandbyPhase.standbyActive;
    const standby = objects.newVolumeStandby({
      pairId: 'p',
      isInSync: true,
      phase,
      nodeId: 'b',
      homeCopyId: 'one',
      standbyCopyId: 'two',
    });
    rig.fixture.change({
      ops: [putHome('pg', { ...rig.row('pg').home, standby, staleCopyIds: ['old'] })],
    });
    const removed = () =>
      rig.nodes.removals
        .filter(({ copyId }) => copyId)
        .map(({ node, copyId }) => [node, copyId].join('/'));
    return { ...rig, removed };
  }

  test('a prune takes only the stale kept copy', async () => {
    const rig = paired();
    await rig.prune();
    expect(rig.nodes.removals).toEqual([{ node: 'a', name: 'pg', copyId: 'old', onlyStale: true }]);
  });

  test('a prune takes nothing after a disk error that the row does not show', async () => {
    const rig = paired('Diskless');
    expect((await rig.prune()).Kept).toMatchObject([{ Reason: 'the standby is not in sync' }]);
    expect(rig.nodes.removals).toEqual([]);
  });

  test('a removal takes both images, and a diverged copy goes only by name', async () => {
    const rig = paired();
    await expect(rig.remove('pg', { node: 'b' })).rejects.toThrow('shoal volume standby rm pg');
    expect((await rig.remove('pg')).Kept).toMatchObject([{ Node: 'c', State: 'diverged' }]);
    expect([rig.removed(), rig.row('pg')]).toEqual([['a/one', 'b/two', 'a/old'], undefined]);
    await rig.remove('pg', { node: 'c' });
    expect(rig.removed().at(-1)).toBe('c/own');
  });

  test('the pair stays if its home refuses', async () => {
    const rig = paired();
    rig.nodes.refusing = 'a';
    await expect(rig.remove('pg')).rejects.toThrow('it is busy');
    expect([rig.removed(), rig.row('pg').home.standby?.pairId]).toEqual([[], 'p']);
  });
});

test("a volume's possible users name it or have a template, in the order of their ids", () => {
  const { fixture, service } = start({});
  service('a', ['data-{{.Task.Slot}}']);
  service('b', ['data', 'data-{{.Node.ID}}']);
  service('c', ['other']);
  service('d', ['data']);
  const users = (name) => possibleUsers(fixture.view, name).map(({ id }) => id);
  expect(users('data')).toEqual(['a', 'b', 'd']);
  expect(users('data-1')).toEqual(['a', 'b']);
  expect(users('/srv')).toEqual(['a', 'b', 'c', 'd']);
});
