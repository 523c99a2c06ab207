import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { mapInSteps, type Steps } from '../../../common/pure/steps.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { riskId, riskKinds, type Risk } from '../../../proto/http/risks.ts';
import { backupCoverage } from '../../backups/rules/backup-coverage.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import { compareText } from '../../store/order.ts';
import type { StoreView } from '../../store/view.ts';
import { clusterBackupRisks, volumeBackupRisks } from './backups.ts';
import { clearTrafficRisks } from './clear-traffic.ts';
import { databaseRisks, exposedDatabaseRisks } from './databases.ts';
import { dueRebootRisks } from './due-reboots.ts';
import type { RiskFinding, RiskSources } from './finding.ts';
import { homelessRisks } from './homeless.ts';
import { managerRisks } from './managers.ts';
import { sharedNameRisks } from './node-names.ts';
import { oldResticRisks } from './old-restic.ts';
import { oneNodeRisks } from './one-node.ts';
import { pauseRisks } from './pauses.ts';
import { repositoryRisks } from './repository.ts';
import { openAllowRisks, sharedHostRisks } from './stack-tokens.ts';
import { tiedReplicaRisks } from './tied-replicas.ts';
import { expiringVolumes } from '../../volumes/rules/previews.ts';
import { crowdedReplicaRisks } from './crowded-replicas.ts';
import { unpinnedImageRisks } from './unpinned-images.ts';
import { spareImageRisks } from './spare-images.ts';

const checks: readonly ((sources: RiskSources) => readonly RiskFinding[])[] = [
  clearTrafficRisks,
  sharedHostRisks,
  openAllowRisks,
  databaseRisks,
  exposedDatabaseRisks,
  volumeBackupRisks,
  homelessRisks,
  repositoryRisks,
  clusterBackupRisks,
  oldResticRisks,
  dueRebootRisks,
  managerRisks,
  sharedNameRisks,
  oneNodeRisks,
  unpinnedImageRisks,
  spareImageRisks,
  tiedReplicaRisks,
  crowdedReplicaRisks,
  pauseRisks,
];

const kinds = Object.keys(riskKinds);

/** Returns the cluster's risks by id, in the order of their kinds. The store may change between steps. */
export function* findRisks(
  view: StoreView,
  nowMs: number,
): Steps<ReadonlyMap<string, RiskFinding>> {
  // A rehearsal holds only copies, and takes no backups.
  if (isRehearsal(view)) return new Map();
  const sources = { view, nowMs, volumes: backupCoverage(view) };
  const found = yield* mapInSteps(checks, (check) => check(sources));
  const expiring = expiringVolumes(view);
  const byId = new Map<string, RiskFinding>();
  for (const finding of found.flat().toSorted(compareFindings)) {
    if (finding.subject.Type === 'volume' && expiring.has(finding.subject.Name)) continue;
    byId.getOrInsert(riskId(finding.kind, finding.subject.Name), finding);
  }
  return byId;
}

export function riskView(view: StoreView, ID: string, finding: RiskFinding): Risk {
  const { kind, subject, instance, cause, remedy } = finding;
  const row = view.row(Table.acceptedRisks, ID);
  const Accepted =
    row?.spec.instance === instance
      ? { By: row.spec.actor, At: formatRfc3339(row.updatedAtMs) }
      : undefined;
  return { ID, Kind: kind, Subject: subject, Cause: cause, Remedy: remedy, Accepted };
}

function compareFindings(left: RiskFinding, right: RiskFinding): number {
  const byKind = kinds.indexOf(left.kind) - kinds.indexOf(right.kind);
  return byKind || compareText(left.subject.Name, right.subject.Name);
}
