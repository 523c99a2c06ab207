// Rotation of the join tokens and of the root: the control API starts it, nodes follow, the decider completes it. Real keys.
import { beforeEach, describe, expect, test } from 'vitest';

import { parseJoinToken, rootDigestText } from '../../../../manager/ca/join-token.ts';
import { toPem } from '../../../../manager/ca/pem.ts';
import { X509Signer } from '../../../../manager/ca/signer/x509-signer.ts';
import { rootTemplate } from '../../../../manager/ca/templates.ts';
import {
  certificateDer,
  certificateDigest,
  succeedsRoots,
} from '../../../../node/identity/certificate.ts';
import { newJoinRequest, newTrust } from '../../../../proto/gen/managers.ts';
import { NodeState } from '../../../../proto/gen/objects.ts';
import { CaRig, type Member } from '../../../lib/manager/ca-rig.ts';
import { TestAuthority } from '../../../lib/certificates.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { rootRotationGraceMs } from '../../../../manager/ca/rotation-decider.ts';

const refused = { code: 'unauthenticated' };
let rig: CaRig;
let manager: Member;
let worker: Member;

beforeEach(async () => {
  rig = await CaRig.found();
  manager = await rig.join('manager');
  worker = await rig.join('worker');
});

describe('a join token', () => {
  test('rotates alone, keeps its digest, and the old one lets nobody in', async () => {
    const before = rig.keys;
    await rig.update({}, { workerToken: true });
    expect(rig.keys.managerJoinToken).toBe(before.managerJoinToken);
    expect(rig.keys.workerJoinToken.slice(0, 59)).toBe(before.workerJoinToken.slice(0, 59));
    await expect(rig.join('worker', { token: before.workerJoinToken })).rejects.toMatchObject(
      refused,
    );
    await rig.join('worker');
  });

  test('that rotates while a join is being committed makes no node', async () => {
    rig.proposer.answerOnce(async (set) => {
      await rig.update({}, { managerToken: true });
      return rig.proposer.commit(set);
    });
    await expect(rig.join('manager')).rejects.toMatchObject(refused);
    expect(rig.proposer.view.nodes()).toHaveLength(2);
  });

  test('that is wrong 10,000 times writes nothing', async () => {
    const writes = rig.proposer.requests.length;
    const codes = new Set();
    for (let count = 0; count < 10_000; count += 1) {
      const token = rig.keys.workerJoinToken.slice(0, -25) + String(count).padStart(25, '0');
      const joining = rig.joining.join(newJoinRequest({ token }), worker, context.signal);
      codes.add(await joining.catch((error: unknown) => error.code));
    }
    expect([[...codes], rig.proposer.requests.length]).toEqual([['unauthenticated'], writes]);
  });
});

describe('a root rotation', () => {
  test('completes when every node has followed, and replaces key and tokens', async () => {
    const before = rig.keys;
    const { trustRootPem } = rig.lifecycle;
    await rig.rotate();
    const { nextRootPem } = rig.lifecycle;
    expect(rig.lifecycle).toMatchObject({ trustRootPem, rootRotationInProgress: true });
    const late = await rig.join('worker', { token: before.workerJoinToken });
    expect(late.trustRootPem).toBe(trustRootPem + nextRootPem);
    rig.report(await rig.renew(manager));
    expect(rig.decide(Infinity).sets).toEqual([]);
    rig.report(await rig.renew(worker));
    expect([rig.decide().sets.length, rig.decide().sets.length]).toEqual([1, 0]);
    expect(rig.lifecycle).toMatchObject({
      trustRootPem: nextRootPem,
      rootRotationInProgress: false,
    });
    expect(rig.keys.rootKeyPkcs8).not.toEqual(before.rootKeyPkcs8);
    for (const token of [rig.keys.workerJoinToken, rig.keys.managerJoinToken])
      expect(parseJoinToken(token)?.rootDigest).toBe(
        rootDigestText(certificateDigest(nextRootPem)),
      );
    await expect(rig.join('worker', { token: before.workerJoinToken })).rejects.toMatchObject(
      refused,
    );
    expect((await rig.renew(late)).trustRootPem).toBe(nextRootPem);
  });

  test('waits a while for a node that is down, and always for a majority of managers', async () => {
    for (const node of [manager, worker]) rig.report(node, NodeState.nodeDown);
    await rig.rotate();
    expect(rig.decide(Infinity).sets).toEqual([]);
    rig.report(await rig.renew(manager));
    expect(rig.decide(1000)).toMatchObject({
      sets: [],
      wakeAtMs: rootRotationGraceMs - 1000,
    });
    expect(rig.decide(rootRotationGraceMs).sets).toHaveLength(1);
  });

  test('is started by a new ForceRotate only', async () => {
    await rig.rotateWith(manager, worker);
    await rig.update({ forceRotate: 0 });
    await rig.update({ forceRotate: 1 });
    expect(rig.lifecycle.rootRotationInProgress).toBe(false);
  });

  test('is started by a ForceRotate that differs only beyond 2^53', async () => {
    const forceRotate = Number.MAX_SAFE_INTEGER;
    await rig.update({ forceRotate, forceRotateDigits: '17982371681057136' });
    const before = rig.lifecycle;
    await rig.update({ forceRotate: 0, forceRotateDigits: '' });
    await rig.update({ forceRotate, forceRotateDigits: '17982371681057136' });
    expect(rig.lifecycle).toEqual(before);
    await rig.update({ forceRotate, forceRotateDigits: '17982371681057137' });
    expect(rig.lifecycle).not.toEqual(before);
  });

  test('is replaced by a second one, and cancelled by the current root', async () => {
    const { lifecycle, keys } = rig;
    await rig.rotate();
    const followed = await Promise.all(
      [manager, worker].map(async (node) => rig.report(await rig.renew(node))),
    );
    await rig.rotate();
    expect(rig.decide(Infinity).sets).toEqual([]);
    expect((await rig.renew(followed[0])).trustRootPem).toContain(rig.lifecycle.nextRootPem);
    const keyPem = toPem('PRIVATE KEY', keys.rootKeyPkcs8);
    await rig.update({}, { root: { certificatePem: lifecycle.trustRootPem, keyPem } });
    expect([rig.lifecycle, rig.keys]).toEqual([lifecycle, keys]);
  });
});

describe('after a rotation', () => {
  test('a node that missed two returns by its key, and trusts only the last root', async () => {
    rig.report(worker, NodeState.nodeDown);
    await rig.rotateWith(...(await rig.rotateWith(manager)));
    expect(rig.keys.crossSignedDer).toHaveLength(2);
    expect((await rig.reissue(worker)).trustRootPem).toBe(rig.lifecycle.trustRootPem);
  });

  test('the old root signs nothing that is accepted, even for a node that is still down', async () => {
    const { rootCertificateDer, rootKeyPkcs8 } = rig.keys;
    rig.report(worker, NodeState.nodeDown);
    await rig.rotateWith(manager);
    const forged = await (
      await TestAuthority.found()
    ).issue({
      nodeId: worker.nodeId,
      issuer: { certificateDer: rootCertificateDer, privateKeyPkcs8: rootKeyPkcs8 },
      change: { notBeforeMs: rig.wallMs },
    });
    await expect(rig.reissue({ ...worker, ...forged })).rejects.toMatchObject(refused);
  });

  test('a node accepts no earlier root, no foreign one, and no node certificate as a link', async () => {
    const old = rig.lifecycle.trustRootPem;
    await rig.rotateWith(manager, worker);
    const { trustRootPem } = rig.lifecycle;
    const { crossSignedDer } = rig.keys;
    const offers = (trusted: string, rootsPem: string, links = crossSignedDer): boolean =>
      succeedsRoots(trusted, newTrust({ rootsPem, crossSignedDer: links }));
    const { rootPem: foreign } = await TestAuthority.found();
    expect(offers(old, trustRootPem)).toBe(true);
    for (const roots of [old, old + trustRootPem, trustRootPem + foreign, '', `${trustRootPem}x`])
      expect(offers(trustRootPem, roots)).toBe(false);
    expect(offers(old, trustRootPem, [])).toBe(false);
    const own = await TestAuthority.found();
    const node = await own.issue({ nodeId: worker.nodeId });
    const selfMade = await new X509Signer().selfSign(rootTemplate(rig.wallMs), node.keys);
    const link = certificateDer(node.certificatePem);
    expect(offers(own.rootPem, toPem('CERTIFICATE', selfMade), [link])).toBe(false);
  });
});
