import { certificateValidityMs } from '../../common/pure/certificate-policy.ts';
import { refused } from '../../common/pure/errors.ts';
import { newTrust, type Trust } from '../../proto/gen/managers.ts';
import type { ClusterSpec } from '../../proto/gen/specs.ts';
import { nodeHasFeature } from '../store/levels.ts';
import type { AuthorityRow, ClusterRow } from '../store/rows.ts';
import { defaultNodeCertificateMs } from './templates.ts';

/** The rows that certificates are issued from. */
export interface IssuingState {
  readonly cluster: ClusterRow;
  readonly authority: AuthorityRow;
}

/** The roots that nodes have to trust now. */
export function trustOf({ cluster: { lifecycle }, authority: { keys } }: IssuingState): Trust {
  const pending = keys.rotation === undefined ? [] : [keys.rotation.crossSignedDer];
  return newTrust({
    rootsPem: lifecycle.trustRootPem + lifecycle.nextRootPem,
    crossSignedDer: [...keys.crossSignedDer, ...pending],
  });
}

/** The lifetime of a new certificate. A node that cannot renew gets at least the 90 days that its version expects. */
export function validityFor(spec: ClusterSpec, levelMax: number): number {
  const wantedMs = certificateValidityMs(spec);
  return nodeHasFeature(levelMax, 'certificateRotation')
    ? wantedMs
    : Math.max(wantedMs, defaultNodeCertificateMs);
}

/**
 * Rejects a join during a root CA rotation if the node is too old to verify a certificate from the
 * new root.
 *
 * @throws ShoalError `failedPrecondition`
 */
export function requireCanFollow({ authority }: IssuingState, levelMax: number): void {
  if (authority.keys.rotation === undefined || nodeHasFeature(levelMax, 'certificateRotation'))
    return;
  throw refused(
    'the root CA is being rotated, and this node runs an older version of Shoal: upgrade it, or join with a new token after the rotation',
  );
}
