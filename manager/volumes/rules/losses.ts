// Records that acknowledged writes were given up. The notifiers announce each record once.
import { replacedAtMs } from '../../../common/pure/backups/replaced-content.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import {
  IncidentKind,
  newIncident,
  newIncidentRecord,
  Table,
  type VolumeOperation,
} from '../../../proto/gen/objects.ts';
import { clusterRestore } from '../../store/cluster-restore.ts';
import { hasFeature } from '../../store/levels.ts';
import { createOp } from '../../store/ops.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { describeVolume } from './policy.ts';

interface Loss {
  /** Empty for the cluster's own state. */
  readonly name: string;
  /** What takes the place of the data, such as `a backup`. Absent if nothing does. */
  readonly source?: string | undefined;
  /** The moment whose data the source holds, if that is known. */
  readonly dataMs?: number | undefined;
}

/** These ops belong in the change set that gives the data up, so that no change of the leader loses the record. */
export function lossOps(view: StoreView, { name, source, dataMs = 0 }: Loss, atMs: number): Op[] {
  const id = `loss/${name}@${atMs}`;
  if (!hasFeature(view, 'announcedLosses') || view.row(Table.incidents, id)) return [];
  const subject = name === '' ? "the cluster's state" : describeVolume(name);
  const lost = dataMs
    ? `as of ${formatRfc3339(dataMs - (dataMs % 1000))}: everything written after that may be lost`
    : 'whose age is unknown: any write that it lacks is lost';
  const cause = source
    ? `${subject} continues from ${source}, ${lost}`
    : `${subject} continues empty: all its data is lost`;
  const times = { atMs, endedAtMs: atMs, sinceMs: dataMs };
  const record = newIncidentRecord({ kind: IncidentKind.incidentLoss, name, cause, ...times });
  return [createOp({ kind: 'incident', value: newIncident({ id, record }) })];
}

/** The loss of a restore that succeeds. A new volume has none, nor has a database that returns to its copy before any client wrote. */
export function restoreLossOps(
  view: StoreView,
  { id: name, home }: VolumeRow,
  { id, toNodeId, source, importSource, replacedId, restored, rollbackOf }: VolumeOperation,
  atMs: number,
): Op[] {
  if (source || (!home.hadData && ['', toNodeId].includes(home.nodeId))) return [];
  if (importSource !== '') return lossOps(view, { name, source: 'an import' }, atMs);
  if (rollbackOf !== '' || replacedId !== '') {
    const release = view
      .row(Table.stacks, rollbackOf)
      ?.releases.history.find((one) => one.id === id);
    const dataMs = release?.data?.atMs ?? replacedAtMs(replacedId);
    return lossOps(view, { name, source: 'a copy that its node has kept', dataMs }, atMs);
  }
  const entry = clusterRestore(view)?.volumes.find((one) => one.name === name);
  return lossOps(view, { name, source: 'a backup', dataMs: restored?.atMs ?? entry?.timeMs }, atMs);
}
