// Several machines with the identity of node `one` call a dispatcher.
import { afterEach, beforeEach, expect, test } from 'vitest';
import { machineRefusalOf } from '../../../../../common/pure/cluster/machine-verdict.ts';
import { keepMachineChange } from '../../../../../manager/controlapi/nodes/keep-machine.ts';
import { machineFindings } from '../../../../../manager/reports/problems/machines.ts';
import { createOp } from '../../../../../manager/store/ops.ts';
import { newReadyRequest } from '../../../../../proto/gen/dispatcher.ts';
import * as objects from '../../../../../proto/gen/objects.ts';
import { NodeRole } from '../../../../../proto/gen/specs.ts';
import { DispatcherRig, NodeClient } from '../../../../lib/manager/dispatcher-rig.ts';
import { putValue } from '../../../../lib/manager/store-fixture.ts';
import { newestLevel } from '../../../../../manager/store/levels.ts';

let rig: DispatcherRig;

beforeEach(() => {
  rig = new DispatcherRig();
  rig.run();
  const value = objects.newNodeStatus({ address: '10.0.0.1' });
  rig.fixture.change({ ops: [putValue('one', { kind: 'nodeStatus', value })] });
});

afterEach(async () => {
  rig.stop.abort();
  await rig.server.close();
  await rig.group[Symbol.asyncDispose]();
});

const original = objects.newMachine({ id: 'a', boot: 'a1', hasRun: true, address: '10.0.0.1' });
const clone = objects.newMachine({ id: 'b', boot: 'b1', address: '10.0.0.2' });
const stored = () => rig.fixture.view.node('one').machines;

async function connect(machine) {
  const client = new NodeClient(rig, 'one', machine.address);
  return Object.assign(client, { session: await client.open({ machine }) });
}

async function start() {
  const value = objects.newCluster({
    id: 'c',
    lifecycle: objects.newClusterLifecycle({ level: newestLevel }),
  });
  rig.fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
  return await connect(original);
}

async function ask(machine) {
  const { client, options } = new NodeClient(rig, 'one', machine.address);
  return await client.ready(newReadyRequest({ machine }), options).then(
    () => 'admitted',
    (error: unknown) => machineRefusalOf(error) ?? error.code,
  );
}

/** Asks before and after a heartbeat of the holder. */
async function askBeside(holder, machine) {
  expect(await ask(machine)).toBe('wait');
  await holder.live(6000);
  return await ask(machine);
}

async function stop(client, forMs) {
  client.abort.abort();
  await rig.clock.advance(forMs);
}

function problems() {
  const isMachinePresent = (node, id) => rig.dispatcher.machines.isPresent(node, id);
  return machineFindings({ view: rig.fixture.view, isMachinePresent });
}

function keep(machine) {
  rig.fixture.change(keepMachineChange(rig.fixture.view, 'one', machine));
}

test('a clone is refused, cannot move the node, and is named while it runs', async () => {
  const holder = await start();
  expect(() => rig.dispatcher.machines.requireHolder('one', 'b')).toThrow('another machine');
  expect(await askBeside(holder, clone)).toBe('refused');
  expect((await connect(clone)).session.ended).toBe('failedPrecondition');
  expect(problems()).toMatchObject([{ kind: 'node-cloned' }]);
  await holder.live(61_000);
  expect(holder.session.ended).toBeUndefined();
  expect(problems()).toEqual([]);
});

test('once a clone was seen, only an admin gives the node to another machine', async () => {
  const holder = await start();
  await askBeside(holder, clone);
  await stop(holder, 60_000);
  expect(await ask(clone)).toBe('refused');
  expect(await ask({ ...clone, id: 'c' })).toBe('refused');
  expect(problems()[0].remedy).toContain('"shoal node keep h b"');
  const rebooted = await connect({ ...original, boot: 'a2', address: '10.0.0.9' });
  expect(rebooted.session.ended).toBeUndefined();
  expect(() => keep('10.0.0.2')).toThrow('b at 10.0.0.2, c at 10.0.0.2');
  keep('b');
  await rig.clock.settle();
  expect(rebooted.session.ended).toBe('failedPrecondition');
  expect([await ask(clone), await ask(original)]).toEqual(['admitted', 'refused']);
});

test('a clone that comes during a restart of the daemon does not win', async () => {
  const holder = await start();
  await holder.announce('returning');
  await stop(holder, 1000);
  expect(await ask(clone)).toBe('wait');
  await rig.clock.advance(10_000);
  expect(await ask(clone)).toBe('wait');
  await connect(original);
  expect(await ask(clone)).toBe('refused');
});

test('a snapshot replaces a dead machine, whose return is a dispute', async () => {
  await start();
  expect(await ask(clone)).toBe('wait');
  await rig.clock.advance(5000);
  expect(await ask(clone)).toBe('wait');
  await rig.clock.advance(30_000);
  const restored = await connect(clone);
  expect(problems()).toEqual([]);
  expect(await askBeside(restored, original)).toBe('undecided');
  await restored.live(120_000);
  expect(problems()).toMatchObject([{ kind: 'node-disputed' }]);
  keep('b');
  expect(await ask(original)).toBe('refused');
  expect(restored.session.ended).toBeUndefined();
});

test('a replaced machine does not take the node back while the snapshot is down', async () => {
  await stop(await start(), 60_000);
  expect(await ask(clone)).toBe('admitted');
  await stop(await connect({ ...clone, hasRun: true }), 60_000);
  expect(await ask(original)).toBe('undecided');
  expect(problems()).toMatchObject([{ kind: 'node-disputed' }]);
});

test('new hardware at the same address does not wait until the node is down', async () => {
  await stop(await start(), 1000);
  expect(await ask({ ...clone, address: original.address })).toBe('admitted');
});

test('a copy with the same hardware ids is told apart by its boot', async () => {
  const holder = await start();
  expect(await askBeside(holder, { ...original, boot: 'x', address: '10.0.0.2' })).toBe('twin');
  await connect({ ...original, boot: 'y' });
  expect(await ask(original)).toBe('twin');
});

test('a clone that names no machine gets no session', async () => {
  const holder = await start();
  expect((await new NodeClient(rig, 'one', '10.0.0.2').open()).ended).toBe('failedPrecondition');
  expect(holder.session.ended).toBeUndefined();
});

test('many clones neither grow the row nor keep rewriting it', async () => {
  await askBeside(await start(), clone);
  const askAll = async () => {
    for (let n = 0; n < 20; n += 1) expect(await ask({ ...clone, id: `c${n}` })).toBe('refused');
    return rig.proposer.requests.length;
  };
  expect(await askAll()).toBe(await askAll());
  expect(stored().refused).toHaveLength(8);
});

test('a manager without a leader still holds back its own copy, and no other', async () => {
  rig.dispatcher.suspend();
  const { client, options } = new NodeClient(rig, 'own', clone.address);
  const answer = client.ready(newReadyRequest({ machine: clone }), options);
  expect(await answer.catch(machineRefusalOf)).toBe('wait');
  expect(await ask(clone)).toBe('unavailable');
});

test('a clone that has joined as another node is neither named nor chosen', async () => {
  await askBeside(await start(), clone);
  expect(problems()).toHaveLength(1);
  rig.fixture.wallMs += 60_000;
  const value = objects.newNode({
    id: 'later',
    placement: objects.newNodeMachines({ holder: clone }),
  });
  rig.fixture.change({ ops: [createOp({ kind: 'node', value })] });
  expect(problems()).toEqual([]);
  expect(() => keep('b')).toThrow('has joined again as another node');
});

test('the address of the former holder gives it the node back', async () => {
  await askBeside(await start(), clone);
  keep('10.0.0.2');
  const value = objects.newNodeStatus({ address: '10.0.0.1', state: objects.NodeState.nodeDown });
  rig.fixture.change({ ops: [putValue('one', { kind: 'nodeStatus', value })] });
  keep('10.0.0.1');
  expect(stored().holder.id).toBe('a');
});

test('a manager cannot change machines', async () => {
  await askBeside(await start(), clone);
  const value = objects.newNodeLifecycle({ role: NodeRole.manager });
  rig.fixture.change({ ops: [putValue('one', { kind: 'nodeLifecycle', value })] });
  expect(() => keep('b')).toThrow('shoal node demote h');
});

test("a rebooted holder gets a session although the manager's disk is full", async () => {
  await start();
  rig.proposer.answerOnce({ kind: 'dropped', reason: 'diskFull' });
  expect((await connect({ ...original, boot: 'a2' })).sessionId).not.toBe('');
});

test('an id that is not a plain word is refused', async () => {
  await start();
  expect(await ask({ ...clone, id: '$(reboot)' })).toBe('invalidArgument');
});
