// What the restore of a cluster and a forced quorum do to pairs, whose rows may then be older than their copies.
import type { Op } from '../../../proto/gen/changeset.ts';
import { StandbyPhase, Table } from '../../../proto/gen/objects.ts';
import type { StoreView } from '../../store/view.ts';
import { failOperation, putHome } from '../../volumes/rules/changes.ts';

const failure = { code: 'cancelled', error: 'cancelled by the recovery of the cluster' } as const;

/**
 * The operations for each volume with a pair. A conversion may have been committed since, and must
 * then neither fill its images again nor delete them. Its pair is dropped, which makes them stray.
 */
export function doubtPairs(view: StoreView): readonly (readonly Op[])[] {
  return view.rows(Table.volumes).flatMap((row) => {
    const { id, home } = row;
    const pair = home.standby;
    if (pair === undefined) return [];
    const flags = { isDoubted: true, isForced: false, isHandingOver: false };
    const isFilling = pair.phase === StandbyPhase.standbyFilling;
    const standby = isFilling ? undefined : { ...pair, ...flags, epoch: pair.epoch + 1 };
    // The generation stays, so that a copy from a later commit is still recognized as newer.
    const failed = failOperation(row, failure, view.clusterMs).slice(0, 1);
    return [[putHome(id, { ...home, standby }), ...failed]];
  });
}
