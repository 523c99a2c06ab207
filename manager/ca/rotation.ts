import type { Entropy } from '../../common/ports/entropy.ts';
import { equalBytes } from '../../common/pure/text/bytes.ts';
import { limits } from '../../common/pure/limits.ts';
import { newRootRotation } from '../../proto/gen/objects.ts';
import type { AuthorityKeys, ClusterLifecycle, RootRotation } from '../../proto/gen/objects.ts';
import type { Draft } from '../store/decider.ts';
import { homeOf, putOp, readOf } from '../store/ops.ts';
import type { IssuingState } from './issuing.ts';
import { newJoinToken } from './join-token.ts';
import { toPem } from './pem.ts';
import type { NextRoot } from './port.ts';

/** The stored state of the CA. Both parts change in one set. */
export interface CaState {
  readonly keys: AuthorityKeys;
  readonly lifecycle: ClusterLifecycle;
}

export interface RotationStart {
  readonly root: NextRoot;
  /** SHA-256 of the root's certificate. */
  readonly rootDigest: Uint8Array;
}

/**
 * Starts a rotation to the new root CA, which issues certificates from now on. It replaces the
 * target of a rotation in progress, whose nodes still trust the current root. Passing the current
 * root cancels that rotation.
 */
export function startRotation(state: CaState, start: RotationStart, entropy: Entropy): CaState {
  const { root, rootDigest } = start;
  const isCurrent = equalBytes(root.certificateDer, state.keys.rootCertificateDer);
  const rotation = isCurrent
    ? undefined
    : newRootRotation({
        rootCertificateDer: root.certificateDer,
        rootKeyPkcs8: root.privateKeyPkcs8,
        crossSignedDer: root.crossSignedDer,
        workerJoinToken: newJoinToken(rootDigest, entropy),
        managerJoinToken: newJoinToken(rootDigest, entropy),
      });
  return {
    keys: { ...state.keys, rotation },
    lifecycle: {
      ...state.lifecycle,
      nextRootPem: isCurrent ? '' : toPem('CERTIFICATE', root.certificateDer),
      issuerSubject: root.subject,
      issuerPublicKey: root.publicKey,
      rootRotationInProgress: !isCurrent,
    },
  };
}

/** Makes the new root the only one, and discards the old root's key and tokens. */
export function completeRotation({ keys, lifecycle }: CaState, rotation: RootRotation): CaState {
  const { rootCertificateDer, rootKeyPkcs8, workerJoinToken, managerJoinToken } = rotation;
  return {
    keys: {
      ...keys,
      rootCertificateDer,
      rootKeyPkcs8,
      workerJoinToken,
      managerJoinToken,
      rotation: undefined,
      crossSignedDer: [...keys.crossSignedDer, rotation.crossSignedDer].slice(-limits.rootHistory),
    },
    lifecycle: {
      ...lifecycle,
      trustRootPem: lifecycle.nextRootPem,
      nextRootPem: '',
      rootRotationInProgress: false,
    },
  };
}

/** The reads and writes that replace the state of the rows with `next`. */
export function caWrite(
  { cluster, authority }: IssuingState,
  next: CaState,
): Pick<Draft, 'reads' | 'ops'> {
  const keys = { ...homeOf.authorityKeys, key: authority.id };
  const lifecycle = { ...homeOf.clusterLifecycle, key: cluster.id };
  return {
    reads: [readOf(keys, authority.lifecycleVersion), readOf(lifecycle, cluster.lifecycleVersion)],
    ops: [
      putOp(keys, { kind: 'authorityKeys', value: next.keys }),
      putOp(lifecycle, { kind: 'clusterLifecycle', value: next.lifecycle }),
    ],
  };
}
