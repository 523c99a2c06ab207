import { actorName } from '../../common/ports/identity.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { decodeChangeSet, encodeChangeSet, newChangeSet } from '../../proto/gen/changeset.ts';
import type { ChangeSet } from '../../proto/gen/changeset.ts';
import { findTooNew } from '../store/evaluate.ts';
import { minLevelOf } from '../store/min-level.ts';
import type { Refusal, SetRequest } from './port.ts';

export type EncodedSet =
  | { readonly kind: 'encoded'; readonly bytes: Uint8Array }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

/**
 * Validates a change set and encodes it without its timestamp, or returns why it is refused.
 *
 * An accepted set reaches every member's log. One that cannot be decoded, or is too new for this
 * version, would crash all members. One above `clusterLevel` would crash those not yet upgraded.
 */
export function encodeSet(request: SetRequest, clusterLevel: number, authorSteps = 0): EncodedSet {
  const minLevel = minLevelOf(request);
  const set = newChangeSet({ ...request, minLevel, authorSteps, actor: actorName(request.actor) });
  if (set.id === '') return invalid('a set has no id');
  if (set.ops.length > limits.setOps) return invalid('the set has too many operations');
  if (minLevel > clusterLevel || findTooNew(set) !== undefined)
    return { kind: 'refused', refusal: { kind: 'level' } };
  try {
    return encodeChecked(set);
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return invalid(error.message);
  }
}

/**
 * Decodes a change set forwarded by another manager. Returns undefined unless every member can
 * apply it and it does not come from a controller.
 */
export function checkForwarded(bytes: Uint8Array): ChangeSet | undefined {
  if (bytes.length > limits.blobSetBytes) return undefined;
  try {
    const set = decodeChangeSet(bytes);
    const isFit = set.id !== '' && set.term === 0 && set.ops.length <= limits.setOps;
    return isFit && bytes.length <= bytesMaxOf(set) && findTooNew(set) === undefined
      ? set
      : undefined;
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return undefined;
  }
}

/**
 * Encodes the leader's stamp to append to an encoded change set. This sets the timestamp because in
 * protobuf the last occurrence of a field wins.
 */
export function wallStampBytes(wallMs: number, stampSteps = 0): Uint8Array {
  return encodeChangeSet(newChangeSet({ wallMs, stampSteps }));
}

function encodeChecked(set: ChangeSet): EncodedSet {
  const bytes = encodeChangeSet(set);
  const bytesMax = bytesMaxOf(set);
  if (bytes.length > bytesMax) return tooLarge({ bytes: bytes.length, bytesMax });
  // Each element takes at least a byte, so only a large set can exceed the decoder's element limit.
  if (bytes.length > limits.decodeElements) decodeChangeSet(bytes);
  return { kind: 'encoded', bytes };
}

/** Size limit of a change set. It is higher for a set that only creates one secret or config, or its copy. */
function bytesMaxOf({ ops }: ChangeSet): number {
  const only = ops.length === 1 ? ops[0]?.op : undefined;
  const kind = only?.kind === 'create' ? only.value.object?.kind : undefined;
  const isBlob = kind === 'secret' || kind === 'config' || kind === 'keptObject';
  return isBlob ? limits.blobSetBytes : limits.setBytes;
}

function tooLarge({ bytes, bytesMax }: Record<'bytes' | 'bytesMax', number>): EncodedSet {
  const message = `the change is too large: ${bytes} bytes, at most ${bytesMax}`;
  return { kind: 'refused', refusal: { kind: 'invalid', message, isTooLarge: true } };
}

function invalid(message: string): EncodedSet {
  return { kind: 'refused', refusal: { kind: 'invalid', message } };
}
