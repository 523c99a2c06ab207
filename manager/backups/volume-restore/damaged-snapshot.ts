import { refused } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import { isSnapshotDamaged } from '../rules/backup-checks.ts';
import type { StoreView } from '../../store/view.ts';
import { backedUpRow } from '../rules/node-copies.ts';

/** Refuses a newest snapshot that a check has found damaged. One that the user names is tried, because the storage may have recovered. */
export function refuseDamagedNewest(
  view: StoreView,
  { name, ref }: { readonly name: string; readonly ref: string },
  newest: BackupSnapshot,
  all: readonly BackupSnapshot[],
): void {
  const state = backedUpRow(view, name)?.backups;
  if ((ref !== '' && ref !== 'latest') || !isSnapshotDamaged(state, newest.id)) return;
  const intact = all.findLast(
    ({ id, fileName }) => fileName === newest.fileName && !isSnapshotDamaged(state, id),
  );
  const advice =
    intact === undefined
      ? 'no other is intact'
      : `name the newest intact one instead, ${intact.id.slice(0, 8)}`;
  throw refused(
    `snapshot ${newest.id.slice(0, 8)} is damaged: ${advice} (see "shoal volume snapshots ${shellQuote(name)}")`,
  );
}
