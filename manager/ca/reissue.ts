import { equalBytes } from '../../common/pure/text/bytes.ts';
import { refused, ShoalError } from '../../common/pure/errors.ts';
import { renewExpiredLabel } from '../../common/pure/labels/labels.ts';
import { NodeRole } from '../../proto/gen/specs.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { nodeKeySpace } from './node-key.ts';
import type { ProvenCertificate } from './port.ts';

export interface ReissueCase {
  readonly certificate: ProvenCertificate;
  readonly keySha256: Uint8Array;
  /** False when no leader has confirmed that the view is current. */
  readonly isViewCurrent: boolean;
}

/**
 * Decides whether a node that has proved its key gets a new certificate for that key. Pure.
 *
 * Without a leader only managers are served, because they need their certificates to elect one. The view may then be outdated, so an
 * unknown node or key gets `lostQuorum`, which lets the caller ask another manager or its own.
 * @returns the node's row, or the refusal
 */
export function judgeReissue(view: StoreView, asked: ReissueCase): NodeRow | ShoalError {
  const { peer } = asked.certificate;
  if (peer.clusterId !== view.clusterId())
    return new ShoalError('unauthenticated', 'the certificate is of another cluster');
  const row = view.node(peer.nodeId);
  const isSameManager =
    row?.lifecycle.role === NodeRole.manager && row.lifecycle.raftId === peer.raftId;
  if (!asked.isViewCurrent && !(isSameManager && isKeyOf(view, row, asked)))
    return new ShoalError('lostQuorum', 'the swarm does not have a leader');
  if (row === undefined) {
    const fields = { kind: 'node', ref: peer.nodeId };
    return new ShoalError('notFound', 'the node was removed from the cluster', { fields });
  }
  if (!isKeyOf(view, row, asked)) {
    return new ShoalError(
      'unauthenticated',
      'the cluster knows this node by another key: leave the swarm with --force, then join again',
    );
  }
  if (view.cluster()?.spec.labels.get(renewExpiredLabel) !== 'false') return row;
  const withoutLeader = asked.isViewCurrent
    ? ''
    : '; if no manager can lead any more, first run "shoal init --force-new-cluster" on one';
  return refused(
    `the cluster forbids renewing a certificate that is no longer valid: run "shoal ca --renew-expired allow" on a manager, or leave the swarm with --force and join again${withoutLeader}`,
  );
}

/**
 * True when the proven key belongs to the node. The key that the node last reported counts,
 * whichever root signed it. Another key counts only in a newer certificate from a current root,
 * which means the node stopped before reporting it. A replaced key is refused, as is a key that
 * only an earlier root signed.
 */
function isKeyOf(view: StoreView, row: NodeRow, { certificate, keySha256 }: ReissueCase): boolean {
  const reported = row.status.description?.certificate;
  if (reported === undefined)
    return certificate.isTrusted || view.claimOwner(nodeKeySpace, keySha256.toBase64()) === row.id;
  if (equalBytes(reported.keySha256, keySha256)) return true;
  return certificate.isTrusted && certificate.notBeforeMs > reported.notBeforeMs;
}
