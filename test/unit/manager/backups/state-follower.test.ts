import { expect, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { createOp, deleteOp, homeOf, putOp } from '../../../../manager/store/ops.ts';
import {
  newApiToken,
  newAuthority,
  newAuthorityKeys,
  newStack,
  newStackMemory,
  newStackReleases,
  Table,
} from '../../../../proto/gen/objects.ts';
import { newApiTokenSpec } from '../../../../proto/gen/specs.ts';
import { BackupsRig, operator } from '../../../lib/manager/backups-rig.ts';

async function statesIn(rig, durationMs = 30_000) {
  await rig.pass(durationMs);
  return rig.takeSteps().filter((step) => step === 'storeFile@n1').length;
}

async function setUp() {
  const rig = new BackupsRig();
  await rig.setRepository({ ClusterSchedule: '@daily' });
  expect(await statesIn(rig, 3000)).toBe(1);
  await rig.deploy({});
  return rig;
}

test('many backups of volumes store a changed state once, also after a change of leader', async () => {
  const rig = await setUp();
  expect((await rig.backUp()).StateBehind).toBe(true);
  await rig.changeLeader();
  for (let count = 0; count < 20; count += 1) {
    await rig.pass(5000);
    await rig.backUp();
  }
  expect(await statesIn(rig)).toBe(1);
  expect((await rig.backUp()).StateBehind).toBe(false);
});

test("a stack token is not sent to the cluster's backup, which it may not request", async () => {
  const rig = await setUp();
  const value = newStack({ id: 'shop', memory: newStackMemory({ volumes: ['data'] }) });
  rig.fixture.change({ ops: [createOp({ kind: 'stack', value })] });
  expect((await rig.backUp()).StateBehind).toBe(true);
  const token = { ...operator, scope: { stacks: ['shop'], grants: [] } };
  expect((await rig.backups.status(token, 'data')).StateBehind).toBe(false);
});

test('a stack whose release has ended is stored, and a failure is retried with a delay', async () => {
  const rig = await setUp();
  expect(await statesIn(rig)).toBe(0);
  rig.hooks.storeFile = () => Promise.reject(new ShoalError('storageFailed', 'full'));
  rig.fixture.change({
    ops: [
      createOp({ kind: 'stack', value: newStack({ id: 'app', releases: newStackReleases() }) }),
    ],
  });
  expect(await statesIn(rig)).toBe(1);
  rig.hooks = {};
  expect(await statesIn(rig, 600_000)).toBe(1);
});

test('a removal counts as a change', async () => {
  const rig = await setUp();
  await rig.backUp();
  await statesIn(rig);
  await rig.api.removeService(operator, 'db');
  await rig.pass();
  expect((await rig.backUp()).StateBehind).toBe(true);
});

const token = (id) => {
  const spec = newApiTokenSpec({ name: id, role: 'admin', digest: id });
  return createOp({ kind: 'apiToken', value: newApiToken({ id, spec }) });
};

test('a revoked token starts a backup, also under the next leader and if another replaces it', async () => {
  const rig = await setUp();
  rig.fixture.change({ ops: [token('a'), token('b')] });
  await statesIn(rig);
  await rig.api.tokens.remove(operator, 'a');
  expect(await statesIn(rig)).toBe(1);
  await rig.resign();
  rig.fixture.change({ ops: [deleteOp(Table.apiTokens, 'b'), token('c')] });
  await rig.changeLeader();
  expect(await statesIn(rig)).toBe(1);
  expect(await statesIn(rig)).toBe(0);
});

test('a rotated join token starts a backup', async () => {
  const rig = await setUp();
  const authority = newAuthority({ id: rig.view.clusterId(), keys: newAuthorityKeys() });
  rig.fixture.change({ ops: [createOp({ kind: 'authority', value: authority })] });
  await statesIn(rig);
  const value = newAuthorityKeys({ workerJoinToken: 'new' });
  const home = { ...homeOf.authorityKeys, key: rig.view.clusterId() };
  rig.fixture.change({ ops: [putOp(home, { kind: 'authorityKeys', value })] });
  expect(await statesIn(rig)).toBe(1);
});

test('without a schedule, only a request stores the state', async () => {
  const rig = new BackupsRig();
  await expect(rig.backups.requestCluster(operator)).rejects.toThrow('no backup repository');
  await rig.setRepository();
  await rig.deploy({});
  await rig.backUp();
  expect(await statesIn(rig)).toBe(0);
  await rig.backups.requestCluster(operator);
  expect(await statesIn(rig)).toBe(1);
  expect(await rig.backups.clusterStatus(operator)).toMatchObject({ Served: 1, Failed: false });
});
