import { isOlder } from '../../../common/pure/host/host-programs.ts';
import type { ResticRepository } from '../../../proto/gen/backups.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** The nodes whose restic is older than 0.14, and so knows only repository format 1. */
export function nodesWithOldRestic(view: StoreView): readonly NodeRow[] {
  return view
    .nodes()
    .filter(({ status }) => isOlder(status.description?.resticVersion ?? '', '0.14'));
}

/** Any node may have to restore a repository, so a new one gets a format that all of them can open. */
export function withCommonFormat(view: StoreView, repository: ResticRepository): ResticRepository {
  return { ...repository, createsOldFormat: nodesWithOldRestic(view).length > 0 };
}
