// Whether the cluster's last backup still describes what runs. Tasks, liveness and the results of backups do not count.
import { Table, type StateMark } from '../../../../proto/gen/objects.ts';
import { backupRepository } from '../../rules/backups.ts';
import { isRehearsal, isRestoring } from '../../../store/cluster-restore.ts';
import { hasFeature } from '../../../store/levels.ts';
import type { StoreView } from '../../../store/view.ts';
import { activeRelease } from '../../../stacks/rules/stack.ts';

const tablesWithSpecs = [
  Table.apiTokens,
  Table.backupRepositories,
  Table.clusters,
  Table.configs,
  Table.fileTrees,
  Table.imagePins,
  Table.networks,
  Table.nodes,
  Table.notifiers,
  Table.pushedImages,
  Table.registryLogins,
  Table.secrets,
  Table.variableSets,
] as const;

export function stateMark(view: StoreView): StateMark {
  return { revision: view.revision, objects: versionsOf(view).length, tokens: tokenCount(view) };
}

/** True if the cluster is backed up beside its schedule too. */
export function followsChanges(view: StoreView): boolean {
  const hasSchedule = (backupRepository(view)?.spec.clusterSchedule ?? '') !== '';
  return hasSchedule && !isRestoring(view) && !isRehearsal(view);
}

/** True if the repository was set, encryption was switched, a credential has changed, a variable was stored, a release has ended or a volume was backed up, and the stored state differs from the present one. */
export function isStateBehind(view: StoreView): boolean {
  const repository = backupRepository(view);
  if (repository === undefined || !followsChanges(view)) return false;
  const mark = repository.backups?.success?.state;
  if (mark === undefined || repository.specVersion > mark.revision) return true;
  const isLater = (version: number): boolean => version > mark.revision;
  if (isLater(meshVersion(view))) return true;
  // An earlier backup would revive a revoked token or a rotated key. A revocation lowers the count, unless a token is new.
  if (tokenCount(view) !== mark.tokens) return true;
  if (view.rows(Table.apiTokens).some((row) => isLater(row.specVersion))) return true;
  if (view.rows(Table.authorities).some((row) => isLater(row.lifecycleVersion))) return true;
  const hasOccasion =
    view.rows(Table.variableSets).some((row) => isLater(row.specVersion)) ||
    view.rows(Table.imagePins).some((row) => isLater(row.specVersion) && row.spec.digest !== '') ||
    view.rows(Table.stacks).some((row) => isLater(row.lifecycleVersion) && !activeRelease(row)) ||
    view
      .rows(Table.volumes)
      .some((row) => isLater(row.statusVersion) && row.backups?.success !== undefined);
  if (!hasOccasion) return false;
  const versions = versionsOf(view);
  return versions.length !== mark.objects || versions.some(isLater);
}

function tokenCount(view: StoreView): number {
  return hasFeature(view, 'revocationBackups') ? view.rows(Table.apiTokens).length : 0;
}

/** Rises when a switch of encryption ends. An earlier backup would restore a cluster that sends in clear. */
function meshVersion(view: StoreView): number {
  const cluster = view.cluster();
  return cluster?.lifecycle.mesh?.switching === false ? cluster.lifecycleVersion : 0;
}

/** The revision of each object's last change. */
function versionsOf(view: StoreView): readonly number[] {
  return [
    ...tablesWithSpecs.flatMap((table) => view.rows(table).map((row) => row.specVersion)),
    ...view.services().map((row) => row.current.version),
    ...view.rows(Table.stacks).map((row) => Math.max(row.specVersion, row.lifecycleVersion)),
    ...view.rows(Table.authorities).map((row) => row.lifecycleVersion),
    ...view.rows(Table.certificates).map((row) => row.lifecycleVersion),
    ...view.rows(Table.slots).map((row) => row.statusVersion),
    ...view.rows(Table.volumes).map((row) => row.placementVersion),
  ];
}
