import type { ApiRole } from '../../../common/pure/access/api-roles.ts';
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { BackupLabel, dumpPathsLabel } from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { backupLabel, backupSettingsOf } from '../../backups/rules/backup-labels.ts';
import { backupRepository, promisedRetention, storedBackups } from '../../backups/rules/backups.ts';
import { usualLoad } from '../../../common/pure/volumes/databases.ts';
import { declaredDumpPaths } from '../../backups/rules/dump-scope.ts';
import { isBound, mainSlotOf, mountPointsOf, usesOfNextTask } from '../../volumes/rules/mounts.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { formatRetention, lowersRetention, type Retention } from '../../backups/rules/retention.ts';
import { slotUsesOf, volumeRow } from '../../volumes/rules/users.ts';
import { isTranslated } from '../../volumes/rules/databases/writers.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { Change } from '../../proposer/submit.ts';
import { checkBackupLabels } from '../validate/backup-labels.ts';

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
  const settings = backupSettingsOf(spec);
  if (settings === undefined) return change;
  const { keep } = settings;
  checkBackupLabels(spec, { calendar, nowMs: view.clusterMs });
  const names = volumesOf(view, admission);
  const isSameLabel =
    backupLabel(spec, BackupLabel.keep) === backupLabel(before?.current.spec, BackupLabel.keep);
  const known = before && isSameLabel ? boundVolumes(view, before) : [];
  const lowered = names.filter((name) => {
    const promised = promisedRetention(volumeRow(view, name));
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
    result: [...change.result, ...backupWarnings(view, spec, names)],
    needsFreshView: true,
  };
}

/** Bounds the slots whose volumes a request checks. The others keep their stored retention. */
const slotsMax = 1000;

/** The volumes at whose home the spec's tasks will run. */
function volumesOf(
  view: StoreView,
  { serviceId, spec, before }: BackupAdmission,
): readonly string[] {
  const mode = spec.mode?.mode;
  const stated = mode?.kind === 'replicated' ? mode.value.replicas : 0;
  const replicas = Math.min(spec.scaling?.max ?? stated, slotsMax);
  const slots = new Set([
    mode?.kind === 'replicatedJob' ? 0 : (spec.volumes?.firstSlot ?? 1),
    ...Array.from({ length: replicas }, (_, index) => index + 1),
    ...(before ? slotUsesOf(view, before).map(({ slot }) => slot) : []),
  ]);
  const uses = [...slots].flatMap((slot) => usesOfNextTask(view, { serviceId, spec, slot }));
  return [...new Set(uses.filter(isBound).map(({ name }) => name))];
}

function boundVolumes(view: StoreView, service: ServiceRow): readonly string[] {
  return slotUsesOf(view, service).flatMap(({ uses }) =>
    uses.filter(isBound).map(({ name }) => name),
  );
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
    throw refusal(promisedRetention(volumeRow(view, name)) ?? 'all', ` of ${describeVolume(name)}`);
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
      'the shoal.backup.* labels have no effect, because no volume of the service has a home: mount a named volume, and set the label shoal.volumes=exclusive or shared',
    ];
  }
  const warnings = [];
  if (schedule !== '' && backupRepository(view) === undefined) {
    warnings.push(
      `label ${BackupLabel.schedule} has no effect until the cluster has a repository: run "shoal volume repository set LOCATION"`,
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
  return warnings;
}
