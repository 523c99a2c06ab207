import type { ApiRole } from '../../../common/pure/access/api-roles.ts';
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { BackupLabel, dumpPathsLabel, rewindLabel } from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { backupLabel, backupSettingsOf } from '../../backups/rules/backup-labels.ts';
import { backupRepository, promisedRetention, storedBackups } from '../../backups/rules/backups.ts';
import { usualLoad } from '../../../common/pure/volumes/databases.ts';
import { holdsPostgres } from '../../backups/rules/rewind.ts';
import { declaredDumpPaths } from '../../backups/rules/dump-scope.ts';
import {
  type VolumeUse,
  isBound,
  mainSlotOf,
  mountPointsOf,
  usesOfNextTask,
} from '../../volumes/rules/mounts.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { formatRetention, lowersRetention, type Retention } from '../../backups/rules/retention.ts';
import { slotUsesOf } from '../../volumes/rules/users.ts';
import { isTranslated } from '../../volumes/rules/databases/writers.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { Change } from '../../proposer/submit.ts';
import { checkRewind } from '../validate/rewind.ts';
import { checkBackupLabels } from '../validate/backup-labels.ts';
import { backedUpRow, copiedVolumes, copyNamesOf } from '../../backups/rules/node-copies.ts';

interface BackupAdmission {
  readonly serviceId: string;
  readonly spec: ServiceSpec;
  readonly calendar: Calendar;
  readonly role: ApiRole | undefined;
  /** The service that the change updates or rolls back; undefined for a new one. */
  readonly before: ServiceRow | undefined;
}

/**
 * Checks the backup labels of the spec that `change` stores, and adds to its warnings. If an admin lowers `shoal.backup.keep`,
 * the change also lowers the retention that is stored with the volumes. Nothing else lowers that one,
 * so a label that arrives by another path, such as an automatic rollback, removes no snapshot.
 *
 * @throws ShoalError `invalidSpec {field}`, `permissionDenied`
 */
export function withBackups(
  view: StoreView,
  change: Change<readonly string[]>,
  admission: BackupAdmission,
): Change<readonly string[]> {
  const { calendar, role, spec, before } = admission;
  checkRewind(spec, before?.current.spec, role === 'admin');
  const settings = backupSettingsOf(spec);
  if (settings === undefined) return change;
  const { keep } = settings;
  checkBackupLabels(spec, { calendar, nowMs: view.clusterMs });
  const uses = usesOf(view, admission);
  const names = targetsOf(view, spec, uses);
  const isSameLabel =
    backupLabel(spec, BackupLabel.keep) === backupLabel(before?.current.spec, BackupLabel.keep);
  const known =
    before && isSameLabel
      ? targetsOf(
          view,
          before.current.spec,
          slotUsesOf(view, before).flatMap((slot) => slot.uses),
        )
      : [];
  const lowered = names.filter((name) => {
    const promised = promisedRetention(backedUpRow(view, name));
    return !known.includes(name) && promised !== undefined && lowersRetention(promised, keep);
  });
  if (role !== 'admin') refuseLowering(view, { before, keep, lowered });
  const stored = lowered.flatMap((name) => storedBackups(view, name) ?? []);
  return {
    ...change,
    reads: [...change.reads, ...stored.map(({ read }) => read)],
    ops: [
      ...change.ops,
      ...stored.map((each) => each.put({ ...each.state, keep: formatRetention(keep) })),
    ],
    result: [
      ...change.result,
      ...backupWarnings(view, spec, [...names, ...copiedVolumes(view, spec, uses)]),
    ],
    needsFreshView: true,
  };
}

/** Bounds the slots whose volumes a request checks. The others keep their stored retention. */
const slotsMax = 1000;

/** What the spec's tasks will mount. */
function usesOf(
  view: StoreView,
  { serviceId, spec, before }: BackupAdmission,
): readonly VolumeUse[] {
  const mode = spec.mode?.mode;
  const stated = mode?.kind === 'replicated' ? mode.value.replicas : 0;
  const replicas = Math.min(spec.scaling?.max ?? stated, slotsMax);
  const slots = new Set([
    mode?.kind === 'replicatedJob' ? 0 : (spec.volumes?.firstSlot ?? 1),
    ...Array.from({ length: replicas }, (_, index) => index + 1),
    ...(before ? slotUsesOf(view, before).map(({ slot }) => slot) : []),
  ]);
  return [...slots].flatMap((slot) => usesOfNextTask(view, { serviceId, spec, slot }));
}

/** The volumes at whose home the tasks run, and the copies that they write to. */
function targetsOf(view: StoreView, spec: ServiceSpec, uses: readonly VolumeUse[]): string[] {
  const copies = copiedVolumes(view, spec, uses).flatMap((name) => copyNamesOf(view, name));
  return [...new Set(uses.filter(isBound).map(({ name }) => name)), ...copies];
}

interface Lowering {
  readonly before: ServiceRow | undefined;
  readonly keep: Retention;
  /** The volumes whose snapshots were promised more than `keep`. */
  readonly lowered: readonly string[];
}

function refuseLowering(view: StoreView, { before, keep, lowered: [name] }: Lowering): void {
  const refusal = (from: Retention, suffix: string): ShoalError =>
    new ShoalError(
      'permissionDenied',
      `lowering ${BackupLabel.keep} from ${formatRetention(from)} to ${formatRetention(keep)} needs the admin role, because it removes backups${suffix}`,
    );
  if (name !== undefined)
    throw refusal(
      promisedRetention(backedUpRow(view, name)) ?? 'all',
      ` of ${describeVolume(name)}`,
    );
  const spec = before?.current.spec;
  if (spec === undefined || backupLabel(spec, BackupLabel.keep) === '') return;
  const labelled = backupSettingsOf(spec)?.keep ?? 'all';
  if (lowersRetention(labelled, keep)) throw refusal(labelled, '');
}

function backupWarnings(view: StoreView, spec: ServiceSpec, names: readonly string[]): string[] {
  const { schedule = '', mode, command = '' } = backupSettingsOf(spec) ?? {};
  if (
    names.length === 0 &&
    isTranslated(spec) &&
    spec.mode?.mode?.kind === 'replicated' &&
    spec.task?.container?.mounts.length === 0
  )
    return [
      'the service mounts no volume, so the shoal.backup.* labels apply only if its image declares a VOLUME',
    ];
  if (names.length === 0) {
    return [
      'the shoal.backup.* labels have no effect, because the service writes to no local volume: mount a named one',
    ];
  }
  const warnings = [];
  const hasLog = backupLabel(spec, rewindLabel) !== '';
  if ((schedule !== '' || hasLog) && backupRepository(view) === undefined) {
    warnings.push(
      `label ${hasLog ? rewindLabel : BackupLabel.schedule} has no effect until the cluster has a repository: run "shoal volume repository set LOCATION"`,
    );
  }
  if (command !== '' && mode !== 'command')
    warnings.push(`label ${BackupLabel.command} has no effect with ${BackupLabel.mode}=${mode}`);
  const hasLoad = backupLabel(spec, BackupLabel.load) !== '';
  if (mode === 'command' && !hasLoad && usualLoad(command) === undefined)
    warnings.push(
      `without the label ${BackupLabel.load}, a restore cannot load the output of ${BackupLabel.command}: set it to the command that reads the dump, such as "psql -U postgres"`,
    );
  for (const label of [BackupLabel.load, dumpPathsLabel])
    if (command === '' && backupLabel(spec, label) !== '')
      warnings.push(`label ${label} has no effect without ${BackupLabel.command}`);
  const points = mountPointsOf(view, { serviceId: 'ID', spec, slot: mainSlotOf(view, spec) });
  for (const path of declaredDumpPaths(spec) ?? [])
    if (!points.some((point) => point.path === containerPathOf(path)))
      warnings.push(`label ${dumpPathsLabel} names ${path}, where the service mounts no volume`);
  if (hasLog && !points.some((point) => holdsPostgres(view, spec, point)))
    warnings.push(
      `label ${rewindLabel} has no effect except on PostgreSQL, and no volume of the service is known to hold its data`,
    );
  return warnings;
}
