// Shows that a backup holds one revision despite concurrent writes, is verified when read, and can
// be restored on a new manager.
import { expect, test } from 'vitest';

import { concatBytes } from '../../../../../common/pure/text/bytes.ts';
import { newId } from '../../../../../common/pure/ids.ts';
import { seededRandom } from '../../../../../common/pure/random.ts';
import {
  loadBackupState,
  takeOver,
} from '../../../../../manager/backups/cluster-restore/takeover.ts';
import { encodeSnapshot, takeBackup } from '../../../../../manager/backups/cluster/take-backup.ts';
import { bootstrapSet } from '../../../../../manager/bootstrap/bootstrap.ts';
import { parseBackup } from '../../../../../manager/store/backup.ts';
import { createOp, deleteOp } from '../../../../../manager/store/ops.ts';
import { removedRaftIds } from '../../../../../manager/store/raft-ids.ts';
import { stateHash } from '../../../../../manager/store/snapshot.ts';
import {
  newNodeStatus,
  newVariableSet,
  newVariableSetSpec,
  NodeState,
  Table,
} from '../../../../../proto/gen/objects.ts';
import { newNodeSpec, NodeAvailability, NodeRole } from '../../../../../proto/gen/specs.ts';
import { StoreFixture } from '../../../../lib/manager/store-fixture.ts';
import { simBootstrap } from '../../../../sim/machines/bootstrap.ts';
import { calmOptions } from '../../../../sim/runner/options.ts';

const { signal } = new AbortController();
const clock = { sleep: async () => undefined, wallMs: () => 1_767_225_600_000 };
const random = seededRandom(1);
const bootstrap = simBootstrap('old', random, calmOptions(1));
const successor = {
  nodeId: 'new',
  raftId: 77,
  managerAddress: '10.0.0.9:2377',
  nodeAddress: '10.0.0.9',
  availability: NodeAvailability.active,
  incarnation: 5,
  wallMs: clock.wallMs(),
  newSetId: () => newId(random),
};

function founded(): StoreFixture {
  const fixture = new StoreFixture();
  const { claims, ops } = bootstrapSet(bootstrap);
  fixture.change({ claims, ops });
  return fixture;
}

const backupOf = ({ store }: StoreFixture) =>
  takeBackup({ store, clock, proposer: { barrier: async () => undefined } }, signal);
const load = async (backup: Uint8Array) =>
  await loadBackupState(parseBackup(backup).snapshot, clock, signal);

test('writes between the slices of a backup are not in it', async () => {
  const fixture = founded();
  for (let number = 0; number < 300; number += 1) fixture.service(`s${number}`);
  const before = stateHash(fixture.store);
  let writes = 0;
  const sleep = async () => {
    writes += 1;
    fixture.change({ ops: [deleteOp(Table.services, `s${writes}`)] });
    fixture.service(`later${writes}`);
  };
  const snapshot = concatBytes(await encodeSnapshot(fixture.store, { sleep }, signal));
  expect(writes).toBeGreaterThan(3);
  expect(stateHash((await loadBackupState(snapshot, clock, signal)).store)).toBe(before);
});

test('a backup that is cut anywhere is refused, and a flipped bit never changes the state', async () => {
  const fixture = founded();
  const backup = await backupOf(fixture);
  for (let at = 0; at < backup.length; at += 1) {
    await expect(load(backup.subarray(0, at))).rejects.toMatchObject({ code: 'invalidArgument' });
    const outcome = await load(backup.with(at, backup[at] ^ 1)).then(
      ({ store }) => stateHash(store),
      (error: unknown) => error.code,
    );
    expect([stateHash(fixture.store), 'invalidArgument']).toContain(outcome);
  }
});

test('a backup restores stored variables', async () => {
  const fixture = founded();
  const spec = newVariableSetSpec({ values: new Map([['PW', 'hunter2']]) });
  fixture.change({
    ops: [createOp({ kind: 'variableSet', value: newVariableSet({ id: 'shop', spec }) })],
  });
  const state = await load(await backupOf(fixture));
  takeOver(state, successor);
  expect(state.store.view.row(Table.variableSets, 'shop').spec.values.get('PW')).toBe('hunter2');
});

test('a snapshot of a newer format asks for an upgrade', async () => {
  const { snapshot } = parseBackup(await backupOf(founded()));
  // A backup starts with the record's length, the header's tag and length, then the tag and value
  // of `format`.
  expect([...snapshot.subarray(3, 5)]).toEqual([8, 1]);
  await expect(loadBackupState(snapshot.with(4, 2), clock, signal)).rejects.toThrow(
    'newer version of Shoal (snapshot format 2): upgrade this node',
  );
});

test.each([
  ['10.0.0.9:2377', bootstrap.managerAddress],
  [bootstrap.managerAddress, ''],
])('a node at %s becomes the only manager of a new incarnation', async (managerAddress, fenced) => {
  const fixture = founded();
  const status = newNodeStatus({ state: NodeState.nodeReady });
  // Create more nodes than one change set may have operations.
  for (let number = 0; number < 600; number += 1) fixture.node(`w${number}`, { status });
  fixture.node('promoted', { status, spec: newNodeSpec({ role: NodeRole.manager }) });
  fixture.node('down', { status: newNodeStatus({ state: NodeState.nodeDown }) });
  const state = await load(await backupOf(fixture));
  takeOver(state, { ...successor, managerAddress });
  const { view } = state.store;
  const managers = view
    .nodes()
    .filter(({ spec, lifecycle }) => [spec.role, lifecycle.role].includes(NodeRole.manager));
  expect(managers.map(({ id }) => id)).toEqual(['new']);
  expect(view.rows(Table.incidents).map(({ record }) => record.cause)).toEqual([
    expect.stringContaining("the cluster's state continues from a backup, as of"),
  ]);
  expect(view.cluster().lifecycle).toMatchObject({ incarnation: 5, founderRaftId: 77 });
  expect(view.revision).toBeGreaterThan(fixture.view.revision + 2 ** 32);
  expect(removedRaftIds(view)).toEqual([bootstrap.raftId]);
  expect(view.node('old').lifecycle.formerManagerAddress).toBe(fenced);
  expect(['old', 'down', 'w599'].map((id) => view.node(id).status.state)).toEqual([
    NodeState.nodeDown,
    NodeState.nodeDown,
    NodeState.nodeDisconnected,
  ]);
});
