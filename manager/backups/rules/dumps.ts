// How a restore loads the output of a backup command.
import { BackupLabel, dumpPathsLabel } from '../../../common/pure/labels/labels.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { usualLoad } from '../../../common/pure/volumes/databases.ts';
import {
  VolumeOperationKind,
  VolumeOperationState,
  type RestoredVolume,
} from '../../../proto/gen/objects.ts';
import { clusterRestore } from '../../store/cluster-restore.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { backupLabel } from './backup-labels.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import type { MountPoint } from '../../volumes/rules/mounts.ts';
import { slotsBoundTo, volumeRow, type SlotUses } from '../../volumes/rules/users.ts';
import { dumpedVolumes, pointsOf } from './dump-scope.ts';

/** The slot whose image loads a volume's dump. */
export interface DumpLoader extends SlotUses {
  readonly command: string;
  /** The mounts that the load fills. */
  readonly points: readonly MountPoint[];
  /** The other volumes that the dump replaces. Their part of the restore has no snapshot of its own. */
  readonly companions: readonly VolumeRow[];
}

/** Returns the reason, with its remedy, if no dump can be loaded into the volume. */
export function dumpLoaderOf(view: StoreView, name: string): DumpLoader | string {
  const slots = slotsBoundTo(view, name);
  const having = (label: string): SlotUses | undefined =>
    slots.find(({ service }) => backupLabel(service.current.spec, label) !== '');
  const slot = having(BackupLabel.load) ?? having(BackupLabel.command) ?? slots[0];
  const opening = `the backup of ${describeVolume(name)} is a dump, and`;
  if (slot === undefined) return `${opening} no service mounts it: deploy its database first`;
  const { spec } = slot.service.current;
  const command =
    backupLabel(spec, BackupLabel.load) || usualLoad(backupLabel(spec, BackupLabel.command));
  if (command === undefined)
    return `${opening} ${spec.name} has no command that loads it from standard input: set x-shoal.backup.load, or run "shoal service update --detach --label-add '${BackupLabel.load}=COMMAND' ${spec.name}"`;
  const dumped = dumpedVolumes(view, slot);
  // A volume may be recognized as the database's only by the files that were lost with its node.
  const names = dumped.length === 0 ? [name] : dumped;
  const points = pointsOf(view, slot).filter((point) => names.includes(point.name));
  if (!names.includes(name) || points.some(({ isWhole }) => !isWhole))
    return `${opening} ${spec.name} does not keep its database in all of that volume: correct ${dumpPathsLabel}, or load "shoal volume dump ${shellQuote(name)}" yourself`;
  const others = new Set(names).difference(new Set([name]));
  const companions = [...others].flatMap((one) => volumeRow(view, one) ?? []);
  return { ...slot, command, points, companions };
}

export function companionsOfDump(view: StoreView, name: string): readonly VolumeRow[] {
  const loader = dumpLoaderOf(view, name);
  return typeof loader === 'string' ? [] : loader.companions;
}

/** True if the cluster's restore of 0.7.0 has emptied the volume for its dump, and the volume has got no other data since. */
export function awaitsLoad(view: StoreView, row: VolumeRow): boolean {
  const { volumes = [], startedAtMs = 0 } = clusterRestore(view) ?? {};
  const { load, operationId } = volumes.find(({ name }) => name === row.id) ?? {};
  const { id, kind, state } = row.operation ?? {};
  const isRestored =
    id !== operationId &&
    kind === VolumeOperationKind.operationRestore &&
    state === VolumeOperationState.operationDone;
  const isRenewed = Math.max(row.backups?.seriesMs ?? 0, row.createdAtMs) > startedAtMs;
  return load !== undefined && operationId !== '' && !isRestored && !isRenewed;
}

/** What to say of a volume that `awaitsLoad`. */
export function unloadedDump({ name, snapshot }: RestoredVolume): {
  readonly reason: string;
  readonly remedy: string;
} {
  return {
    reason: `the dump of ${describeVolume(name)} was not loaded before the upgrade of Shoal`,
    remedy: `run "shoal volume restore ${shellQuote(name)} ${snapshot.slice(0, 8)}"`,
  };
}

/** The entries of the cluster's restore whose volumes `awaitsLoad`. */
export function unloadedDumps(view: StoreView): readonly RestoredVolume[] {
  return (clusterRestore(view)?.volumes ?? []).filter(({ name, load }) => {
    const row = load && volumeRow(view, name);
    return row !== undefined && awaitsLoad(view, row);
  });
}
