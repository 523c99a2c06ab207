import { newTrust, type Trust } from '../../proto/gen/managers.ts';
import type { AuthorityRow, ClusterRow } from '../store/rows.ts';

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
