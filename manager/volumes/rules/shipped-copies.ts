// Writable copies of a project's files. A task fills such a volume again on any new home.
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { copiesOf, copyOn, homeNode } from './copies.ts';
import { isBound } from './mounts.ts';
import { mayMount, slotsBoundTo, volumeRow, type SlotUses } from './users.ts';
import { isShipped } from './databases/writers.ts';

export function getsShippedFiles(view: StoreView, name: string): boolean {
  return slotsBoundTo(view, name).some(({ service }) => isShipped(service.current.spec, name));
}

/** True when no container's write is known, and no backup exists. The report of a removed home is gone, so the row decides. */
export function holdsOnlyShipped(view: StoreView, row: VolumeRow | undefined): boolean {
  if (row === undefined || row.home.hadData || row.backups?.success !== undefined) return false;
  const home = homeNode(view, row);
  const isUnchanged = home
    ? copyOn(home, row.id)?.isOnlyShipped === true
    : copiesOf(view, row.id).length === 0;
  return isUnchanged && getsShippedFiles(view, row.id);
}

/** True when, by the home's last report, the next task would get the same files on any other node. */
export function mayFailOver(view: StoreView, row: VolumeRow): boolean {
  const { id, home } = row;
  if (home.hadData || home.standby) return false;
  // A finished job creates no copy on the node that it has failed over to.
  const isUnused = home.generation > 1 && !home.established && row.operation === undefined;
  if (!(copyOn(homeNode(view, row), id)?.isReplaceable ?? isUnused)) return false;
  const users = slotsBoundTo(view, id).filter(({ service }) => mayMount(service, id));
  return users.length > 0 && users.every(({ service }) => isShipped(service.current.spec, id));
}

/** True when read-only mounts would free the slot from every home. */
export function isTiedOnlyByShipped(view: StoreView, { service, uses }: SlotUses): boolean {
  return uses
    .filter(isBound)
    .every(
      ({ name }) =>
        isShipped(service.current.spec, name) && holdsOnlyShipped(view, volumeRow(view, name)),
    );
}
