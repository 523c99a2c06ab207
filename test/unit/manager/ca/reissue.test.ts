// Certificate lifetimes, and which nodes get a certificate by proof of their key. Real keys, a store in this process.
import { beforeEach, expect, test } from 'vitest';
import { floorLevel } from '../../../../common/pure/cluster/feature-levels.ts';
import { renewExpiredLabel } from '../../../../common/pure/labels/labels.ts';

import { limits } from '../../../../common/pure/limits.ts';
import { certificateDer, certificateFacts } from '../../../../node/identity/certificate.ts';
import { nodeKeyOf } from '../../../../node/identity/node-key.ts';
import { newJoinRequest, newReissueRequest } from '../../../../proto/gen/managers.ts';
import { NodeState } from '../../../../proto/gen/objects.ts';
import { CaRig, type Member } from '../../../lib/manager/ca-rig.ts';
import { paddedId, TestAuthority } from '../../../lib/certificates.ts';
import { context } from '../../../lib/manager/control-rig.ts';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const otherKey = { code: 'unauthenticated', message: expect.stringContaining('by another key') };
const forbid = { labels: new Map([[renewExpiredLabel, 'false']]) };

let rig: CaRig;
let manager: Member;
let worker: Member;

beforeEach(async () => {
  rig = await CaRig.found();
  manager = await rig.join('manager');
  worker = await rig.join('worker');
});

function remainingHours({ certificatePem }: Member): number {
  return Math.round((certificateFacts(certificatePem).notAfterMs - rig.wallMs) / hourMs);
}

async function withoutLeader(node: Member): Promise<unknown> {
  rig.proposer.barrier = (signal) => rig.clock.sleep(dayMs, signal);
  const outcome = rig.reissue(node).catch((error: unknown) => error);
  await rig.clock.advance(limits.joinLeaderMs);
  return await outcome;
}

test('a certificate has the lifetime of the spec', async () => {
  await rig.update({ nodeCertExpiryNs: 2 * hourMs * 1e6 });
  expect(remainingHours(await rig.renew(worker))).toBe(2);
  await rig.update({ nodeCertExpiryNs: 0, longNodeCertExpiryMs: 365 * dayMs });
  expect(remainingHours(await rig.renew(worker))).toBe(8760);
});

test.each([true, false])(
  'an expired node gets a certificate for its key (it reported one: %s)',
  async (canRenew) => {
    rig.report(worker, NodeState.nodeDown, canRenew);
    rig.wallMs += 400 * dayMs;
    const writes = rig.proposer.requests.length;
    const reissued = await rig.reissue(worker);
    expect([remainingHours(reissued), reissued.role]).toEqual([2160, 'worker']);
    expect(rig.proposer.requests).toHaveLength(writes);
  },
);

test('a removed node gets none, however long ago its certificate expired', async () => {
  await rig.api.removeNode(context, worker.nodeId, true);
  rig.wallMs += 4000 * dayMs;
  await expect(rig.reissue(worker)).rejects.toMatchObject({ code: 'notFound' });
});

test('a bad proof is refused before the cluster is asked', async () => {
  const { barriers } = rig.proposer;
  const refused = { code: 'unauthenticated' };
  await expect(rig.reissue(manager, worker.privateKeyPem)).rejects.toMatchObject(refused);
  const der = certificateDer(manager.certificatePem);
  for (const bytes of [der, der.slice(0, 100), new Uint8Array(), new Uint8Array(1e6)]) {
    const request = newReissueRequest({ certificateDer: bytes, proof: bytes });
    await expect(rig.joining.reissue(request, context.signal)).rejects.toMatchObject(refused);
  }
  expect(rig.proposer.barriers).toBe(barriers);
});

test('a certificate that another CA wrote for the node, or one of another cluster, is refused', async () => {
  const other = await TestAuthority.found();
  const forged = await other.issue({ nodeId: worker.nodeId });
  await expect(rig.reissue({ ...worker, ...forged })).rejects.toMatchObject(otherKey);
  rig.report(worker, NodeState.nodeDown, false);
  await expect(rig.reissue({ ...worker, ...forged })).rejects.toMatchObject(otherKey);
  const foreign = await other.issue({ nodeId: worker.nodeId, clusterId: paddedId('foreign') });
  await expect(rig.reissue({ ...worker, ...foreign })).rejects.toThrow('another cluster');
});

test('a new key counts before it is reported, and the old one not after', async () => {
  rig.wallMs += dayMs;
  const renewed = await rig.renew(worker);
  await rig.reissue(renewed);
  rig.report(renewed);
  await expect(rig.reissue(worker)).rejects.toMatchObject(otherKey);
  const { publicKey } = nodeKeyOf(worker.privateKeyPem);
  await expect(rig.join('worker', { publicKey })).rejects.toThrow('has replaced it');
});

test('the cluster can forbid it, and says how to allow it', async () => {
  await rig.update(forbid);
  await expect(rig.reissue(worker)).rejects.toThrow('run "shoal ca --renew-expired allow"');
  expect(await withoutLeader(manager)).toMatchObject({
    code: 'failedPrecondition',
    message: expect.stringContaining('shoal init --force-new-cluster'),
  });
});

test('the response does not hold the unlock key', async () => {
  await rig.update({ autoLockManagers: true });
  expect((await rig.renew(manager)).unlockKey).toMatch(/^SWMKEY/);
  expect((await rig.reissue(manager)).unlockKey).toBeUndefined();
});

test("a join with the worker token and a manager's public key does not get the unlock key", async () => {
  await rig.update({ autoLockManagers: true });
  const { publicKey } = nodeKeyOf(manager.privateKeyPem);
  const peer = { nodeId: '', clusterId: '', role: 'anyone', host: '10.0.0.9' };
  const join = (token: string) =>
    rig.joining.join(
      newJoinRequest({ token, publicKey, levelMax: floorLevel }),
      peer,
      context.signal,
    );
  expect((await join(rig.keys.workerJoinToken)).unlockKey).toBe('');
  expect((await join(rig.keys.managerJoinToken)).unlockKey).toMatch(/^SWMKEY/);
});

test('the setting has two values', async () => {
  const labels = new Map([[renewExpiredLabel, 'no']]);
  await expect(rig.update({ labels })).rejects.toThrow('must be "true" or "false"');
});

test('without a leader only managers are served, and no node is told that it was removed', async () => {
  const removed = await rig.join('worker');
  await rig.api.removeNode(context, removed.nodeId, true);
  expect(await withoutLeader(manager)).toMatchObject({ role: 'manager', raftId: manager.raftId });
  for (const node of [worker, removed])
    expect(await withoutLeader(node)).toMatchObject({ code: 'lostQuorum' });
});

test('without a leader an unknown key is not a final refusal: the view may predate a rotation', async () => {
  const laterRoot = await TestAuthority.found();
  const { nodeId, raftId } = manager;
  const rotated = { ...manager, ...(await laterRoot.issue({ nodeId, role: 'manager', raftId })) };
  await expect(rig.reissue(rotated)).rejects.toMatchObject(otherKey);
  expect(await withoutLeader(rotated)).toMatchObject({ code: 'lostQuorum' });
});
