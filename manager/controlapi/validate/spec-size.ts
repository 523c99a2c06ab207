import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';

export interface SpecSize {
  readonly kind: 'service' | 'node' | 'network' | 'swarm';
  /** Size of the encoded spec. */
  readonly bytes: number;
  /** Docker API names of the spec's unbounded fields, for the error message. */
  readonly fields: string;
}

/**
 * Checks the size of a spec, which must fit whole in a change set and in a message to a node.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function checkSpecSize({ kind, bytes, fields }: SpecSize): void {
  const bytesMax = kind === 'network' ? limits.networkSpecBytes : limits.specBytes;
  if (bytes <= bytesMax) return;
  throw new ShoalError(
    'invalidSpec',
    `${kind} spec is too large: ${bytes} bytes, at most ${bytesMax}: shorten ${fields}`,
    { fields: { field: 'Spec' } },
  );
}
