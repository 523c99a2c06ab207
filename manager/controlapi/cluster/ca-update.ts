import type { Clock } from '../../../common/ports/clock.ts';
import type { ClusterRotations } from '../../../proto/ports/cluster-api.ts';
import type { Entropy } from '../../../common/ports/entropy.ts';
import { equalBytes } from '../../../common/pure/text/bytes.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { ClusterSpec } from '../../../proto/gen/specs.ts';
import type { IssuingState } from '../../ca/issuing.ts';
import { rotateJoinToken } from '../../ca/join-token.ts';
import type { NextRoot, NodeSigner } from '../../ca/port.ts';
import { caWrite, startRotation, type CaState } from '../../ca/rotation.ts';
import { newUnlockKey } from '../../ca/unlock-key.ts';
import type { StoreView } from '../../store/view.ts';
import type { Change } from '../../proposer/submit.ts';

/** Dependencies for rotating the root CA, join tokens and unlock key. */
export interface CaParts {
  readonly signer: Pick<NodeSigner, 'nextRoot' | 'sha256' | 'sign' | 'newSelfSigned'>;
  readonly entropy: Entropy;
  readonly clock: Clock;
}

/** A new root, cross-signed by the root `signedByDer`. */
export interface PreparedRoot {
  readonly root: NextRoot;
  readonly signedByDer: Uint8Array;
}

export interface CaUpdate {
  readonly spec: ClusterSpec;
  readonly rotations: ClusterRotations;
  readonly prepared: PreparedRoot | undefined;
}

/**
 * Creates the new root CA if the cluster update requests a rotation. Signing is asynchronous, so it
 * happens before the change set is built.
 *
 * @throws ShoalError `invalidSpec {field}` for an unusable user-supplied root; `failedPrecondition`
 */
export async function prepareRoot(
  { signer, clock }: CaParts,
  view: StoreView,
  { spec, rotations }: { readonly spec: ClusterSpec; readonly rotations: ClusterRotations },
): Promise<PreparedRoot | undefined> {
  const { cluster, authority } = requireState(view);
  const isSameCount =
    spec.forceRotate === cluster.spec.forceRotate &&
    spec.forceRotateDigits === cluster.spec.forceRotateDigits;
  const isForced = spec.forceRotate !== 0 && !isSameCount;
  if (!isForced && rotations.root === undefined) return undefined;
  const { rootCertificateDer: certificateDer, rootKeyPkcs8: privateKeyPkcs8 } = authority.keys;
  const root = await signer.nextRoot({
    current: { certificateDer, privateKeyPkcs8 },
    given: rotations.root,
    wallMs: clock.wallMs(),
  });
  if (typeof root !== 'string') return { root, signedByDer: certificateDer };
  throw new ShoalError('invalidSpec', root, { fields: { field: 'CAConfig.SigningCACert' } });
}

/** Adds the changes of tokens, unlock key and root to an update of the cluster. @throws ShoalError `outOfSequence`, `failedPrecondition` */
export function withCaUpdate(
  change: Change<void>,
  view: StoreView,
  { signer, entropy, spec, rotations, prepared }: CaParts & CaUpdate,
): Change<void> {
  const { workerToken = false, managerToken = false } = rotations;
  const state = requireState(view);
  const { keys } = state.authority;
  const needsKey = spec.autoLockManagers && (keys.unlockKey === '' || rotations.unlockKey === true);
  const keptKey = spec.autoLockManagers ? keys.unlockKey : '';
  const unlockKey = needsKey ? newUnlockKey(entropy) : keptKey;
  if (!workerToken && !managerToken && prepared === undefined && unlockKey === keys.unlockKey)
    return change;
  const rotated = (token: string, isAsked: boolean): string =>
    isAsked ? rotateJoinToken(token, entropy) : token;
  let next: CaState = {
    lifecycle: state.cluster.lifecycle,
    keys: {
      ...keys,
      unlockKey,
      workerJoinToken: rotated(keys.workerJoinToken, workerToken),
      managerJoinToken: rotated(keys.managerJoinToken, managerToken),
    },
  };
  if (prepared !== undefined) {
    const { root, signedByDer } = prepared;
    // An earlier rotation completed while the new root was being signed.
    if (!equalBytes(signedByDer, keys.rootCertificateDer))
      throw new ShoalError('outOfSequence', 'update out of sequence');
    const start = {
      root,
      rootDigest: signer.sha256(root.certificateDer),
    };
    next = startRotation(next, start, entropy);
  }
  const { reads, ops } = caWrite(state, next);
  return { ...change, reads: [...change.reads, ...reads], ops: [...change.ops, ...ops] };
}

function requireState(view: StoreView): IssuingState {
  const cluster = view.cluster();
  const authority = view.authority();
  if (cluster !== undefined && authority !== undefined) return { cluster, authority };
  throw new ShoalError('notFound', 'the cluster has no authority');
}
