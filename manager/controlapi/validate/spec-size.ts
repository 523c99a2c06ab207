import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';

export interface SpecSize {
  readonly kind: 'service' | 'node' | 'network' | 'swarm';
  /** Of the encoded spec. */
  readonly bytes: number;
  /** What of it users can make as long as they like, by the Docker API's names. */
  readonly fields: string;
}

/** A spec travels whole in change sets and in messages to nodes. @throws ShoalError `invalidSpec {field}` */
export function checkSpecSize({ kind, bytes, fields }: SpecSize): void {
  const bytesMax = kind === 'network' ? limits.networkSpecBytes : limits.specBytes;
  if (bytes <= bytesMax) return;
  throw new ShoalError(
    'invalidSpec',
    `${kind} spec is too large: ${bytes} bytes, at most ${bytesMax}: shorten ${fields}`,
    { fields: { field: 'Spec' } },
  );
}
