// The change set of `shoal volume standby verify`.
import { refused } from '../../../common/pure/errors.ts';
import type { StandbyChange } from '../../../proto/http/standbys.ts';
import type { Change } from '../../proposer/submit.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { putHome, readVolume } from '../../volumes/rules/changes.ts';
import { standbyState } from '../rules/state.ts';
import { withComparison } from '../rules/trust.ts';
import type { FoundOrder } from './standby-changes.ts';
import { describePair } from './standby-plans.ts';

export function verifyChange(view: StoreView, { rows, start }: FoundOrder): Change<StandbyChange> {
  for (const row of rows) {
    const why = whyNotNow(view, row);
    if (why !== undefined) throw refused(`cannot verify volume ${row.id}: ${why}`);
  }
  return {
    reason: reasonWith('standby comparison started', rows.map(({ id }) => id).join(', ')),
    reads: rows.flatMap(({ id }) => readVolume(view, id)),
    claims: [],
    ops: rows.flatMap(({ id, home }) => {
      const pair = home.standby;
      // A new beginning would delay the first verification, which a failover waits for.
      if (pair === undefined || (pair.check?.isRunning === true && !pair.check.isTrusted))
        return [];
      const check = withComparison(pair.check, start.startedAtMs);
      return putHome(id, { ...home, standby: { ...pair, check } });
    }),
    result: {
      Volumes: rows.map((row) => describePair(view, row, 'verify')),
      OperationID: '',
      Warnings: [],
    },
  };
}

function whyNotNow(view: StoreView, row: VolumeRow): string | undefined {
  const { state, reason } = standbyState(view, row) ?? {};
  return state === 'in-sync'
    ? undefined
    : `its standby is not in sync (${reason || state}); see "shoal status"`;
}
