// What the takeover adds to a state that comes from the backup location.
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import {
  newBackupSuccess,
  newClusterRestore,
  newFormerNode,
  Table,
  type ClusterRestore,
} from '../../../proto/gen/objects.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { clusterTarget, retentionInForce, storedBackups } from '../rules/backups.ts';
import { failOperation, putHome } from '../../volumes/rules/changes.ts';
import { formatRetention } from '../rules/retention.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import { putRestore } from '../../store/cluster-restore.ts';
import { homeOf, putOp } from '../../store/ops.ts';
import { compareText } from '../../store/order.ts';
import { backupRepositoryId } from '../../store/tables/backup-repositories.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { recordsFiles } from '../rules/backup-method.ts';
import type { StoreView } from '../../store/view.ts';
import { requireStorage } from '../repository/node-jobs.ts';
import type { BackupStorage } from '../repository/repositories.ts';
import { managersIn, type RestoreSetting } from './restore-plan.ts';
import type { Survey } from './survey.ts';
import { isDown } from '../../store/node-status.ts';
import type { Restorer } from './takeover.ts';

/** Longer than a worker waits between two attempts to connect. */
const graceMs = 15_000;

/** A restore that the user has confirmed. */
export interface RestoreOrder {
  /** As the user has just given it, because the backups may have moved. */
  readonly storage: BackupStorage;
  readonly survey: Survey;
  readonly setting: RestoreSetting;
}

type Self = Pick<Restorer, 'managerAddress' | 'wallMs'>;

/** The operations of each change set that begins the restore. They follow those of the takeover. */
export function beginRestore(
  view: StoreView,
  order: RestoreOrder,
  self: Self,
): readonly (readonly Op[])[] {
  const nowMs = clusterNowMs(view, self.wallMs);
  const { location, masterPassword, environment } = order.storage;
  const spec = { ...requireStorage(view), location, masterPassword, environment };
  // The takeover has changed the rows of pairs.
  const volumes = order.survey.volumes.map((one) => ({
    ...one,
    row: volumeRow(view, one.row.id) ?? one.row,
  }));
  return [
    [
      putOp(
        { ...homeOf.backupRepositorySpec, key: backupRepositoryId },
        { kind: 'backupRepositorySpec', value: spec },
      ),
      putRestore(recordOf(order, { ...self, wallMs: nowMs })),
      ...noteBackups(view, clusterTarget, order.survey.snapshot, nowMs),
    ],
    ...volumes.map(({ row, chosen }) => [
      // A change set writes the home only once.
      ...failOperation(
        row,
        { code: 'cancelled', error: 'cancelled by the restore of the cluster' },
        nowMs,
      ).slice(0, order.setting.rehearse ? 1 : undefined),
      ...(order.setting.rehearse ? [ownLineage(row, nowMs)] : []),
      ...noteBackups(view, row.id, chosen, nowMs),
    ]),
  ];
}

/** With the original's lineage, a later cluster would take the copy that a rehearsal has left for its newest data. */
function ownLineage({ id, home }: VolumeRow, nowMs: number): Op {
  return putHome(id, { ...home, standby: undefined, lineage: `rehearsal-${nowMs}` });
}

function recordOf({ survey, setting }: RestoreOrder, self: Self): ClusterRestore {
  const { view } = survey.state.store;
  const managers = managersIn(view);
  const mayReconnect =
    managers.some(({ lifecycle }) => lifecycle.managerAddress === self.managerAddress) &&
    view.nodes().some((node) => !managers.includes(node) && !isDown(node));
  const needsGrace = !setting.rehearse && (mayReconnect || setting.answering.length > 0);
  const nodes = view.nodes().map((node) =>
    newFormerNode({
      id: node.id,
      name: nodeName(node),
      wasManager: node.lifecycle.role === NodeRole.manager,
    }),
  );
  const removedHomes = view
    .rows(Table.volumes)
    .map(({ home }) => newFormerNode({ id: home.nodeId, name: home.nodeName }));
  const formerNodes = [
    ...new Map([...removedHomes, ...nodes].map((one) => [one.id, one])).values(),
  ];
  // The largest volume starts first, because it ends last.
  const volumes = survey.volumes
    .toSorted((left, right) => (right.chosen?.sizeBytes ?? 0) - (left.chosen?.sizeBytes ?? 0))
    .map(({ entry }) => entry);
  return newClusterRestore({
    rehearsal: setting.rehearse,
    snapshot: survey.snapshot.id,
    takenAtMs: survey.snapshot.timeMs,
    startedAtMs: self.wallMs,
    changedAtMs: self.wallMs,
    revision: view.revision,
    nodes: setting.nodes,
    graceUntilMs: needsGrace ? self.wallMs + graceMs : 0,
    formerNodes: formerNodes.toSorted((left, right) => compareText(left.name, right.name)),
    volumes,
  });
}

/** The state does not know its own snapshot, nor later ones of volumes. A backup that fell due while no cluster existed is not late. */
function noteBackups(
  view: StoreView,
  target: string,
  chosen: BackupSnapshot | undefined,
  nowMs: number,
): readonly Op[] {
  const stored = storedBackups(view, target);
  if (stored === undefined || (chosen === undefined && stored.state.dueAtMs === 0)) return [];
  const state = {
    ...stored.state,
    dueAtMs: stored.state.dueAtMs && Math.max(stored.state.dueAtMs, nowMs),
  };
  if (chosen === undefined || chosen.timeMs <= (state.success?.atMs ?? 0))
    return [stored.put(state)];
  const success = newBackupSuccess({
    hasFiles: target !== clusterTarget && recordsFiles(chosen),
    snapshot: chosen.id,
    atMs: chosen.timeMs,
    sizeBytes: chosen.sizeBytes,
  });
  // Without an earlier success, an empty retention would now promise to keep every snapshot.
  const row = volumeRow(view, target);
  const keep = row ? formatRetention(retentionInForce(view, row)) : state.keep;
  return [
    stored.put({ ...state, success, keep, error: '', output: '', failures: 0, failedAtMs: 0 }),
  ];
}
