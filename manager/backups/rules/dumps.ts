// The outputs of backup commands that the restore of the cluster has yet to load.
import { BackupLabel } from '../../../common/pure/labels/labels.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { DumpLoad, RestoredVolume } from '../../../proto/gen/objects.ts';
import { nodeRefOf } from '../../specs/nodes/names.ts';
import { clusterRestore } from '../../store/cluster-restore.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { backupLabel } from './backup-labels.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { successorOf } from './unrestored.ts';
import { slotsBoundTo, volumeRow, type SlotUses } from '../../volumes/rules/users.ts';
import { errorWithOutput } from './command-output.ts';
import { postgresLoad, strictLoad } from '../../../common/pure/volumes/databases.ts';
import { backupMethod } from './backup-method.ts';

export const loadAttemptsMax = 3;

/** The volumes of a task that have dumps have the output of the same command, so they share one load. */
export interface PendingDump extends SlotUses {
  readonly entries: readonly RestoredVolume[];
  /** The entry whose snapshot is loaded. */
  readonly newest: RestoredVolume;
  readonly load: DumpLoad;
  /** Empty if the service lacks the label. */
  readonly command: string;
}

export function pendingDumps(
  view: StoreView,
  volumes: readonly RestoredVolume[] = clusterRestore(view)?.volumes ?? [],
): readonly PendingDump[] {
  const dumps = new Map<string, PendingDump>();
  const pending = volumes.filter(({ load }) => load !== undefined);
  for (const entry of pending.toSorted((left, right) => left.timeMs - right.timeMs)) {
    const owner = ownerOf(view, entry.name);
    if (owner === undefined || entry.load === undefined) continue;
    const key = `${owner.service.id}.${owner.slot}`;
    const entries = [...(dumps.get(key)?.entries ?? []), entry];
    const command = backupLabel(owner.service.current.spec, BackupLabel.load);
    dumps.set(key, { ...owner, entries, newest: entry, load: entry.load, command });
  }
  return [...dumps.values()];
}

export function pendingDumpOf(
  view: StoreView,
  name: string,
  volumes?: readonly RestoredVolume[],
): PendingDump | undefined {
  return pendingDumps(view, volumes).find(({ entries }) =>
    entries.some((one) => one.name === name),
  );
}

/** True while a backup of the volume would take the place of its dump, also if its service was removed. */
export function awaitsLoad(view: StoreView, { id, backups, createdAtMs }: VolumeRow): boolean {
  const restore = clusterRestore(view);
  const isPending = restore?.volumes.some(({ name, load }) => name === id && load !== undefined);
  return (
    isPending === true &&
    Math.max(backups?.seriesMs ?? 0, createdAtMs) <= (restore?.startedAtMs ?? 0)
  );
}

function ownerOf(view: StoreView, name: string): SlotUses | undefined {
  const slots = slotsBoundTo(view, name);
  const having = (label: string): SlotUses | undefined =>
    slots.find(({ service }) => backupLabel(service.current.spec, label) !== '');
  return having(BackupLabel.load) ?? having(BackupLabel.command) ?? slots[0];
}

/** The value of `DumpLoad.triedWith`. */
export function loadSettings({ current: { spec } }: ServiceRow): string {
  return `${spec.task?.forceUpdate ?? 0} ${backupLabel(spec, BackupLabel.load)}`;
}

export function loadFailures({ load, service }: PendingDump): number {
  return load.triedWith === loadSettings(service) ? load.failures : 0;
}

/** Why the load waits for a person. Undefined while the leader works on it. */
export function dumpGap(
  view: StoreView,
  dump: PendingDump,
): { readonly reason: string; readonly remedy: string } | undefined {
  const { load, command } = dump;
  const { name } = dump.newest;
  if (load.operationId !== '' || (command !== '' && loadFailures(dump) < loadAttemptsMax))
    return undefined;
  const service = dump.service.current.spec.name;
  const row = volumeRow(view, name);
  const successor = row && successorOf(view, row);
  const giveUp =
    load.isOwnCopy && row
      ? `keep the data as it is with "shoal volume adopt ${shellQuote(name)} ${nodeRefOf(view, row.home.nodeId)}"`
      : `start without the data with "shoal volume recover ${shellQuote(name)} --to ${nodeRefOf(view, successor?.id)} --from empty"`;
  if (command === '') {
    const isPostgres = /\bpg_dumpall\b[^|]*$/.test(
      backupLabel(dump.service.current.spec, BackupLabel.command),
    );
    const example = isPostgres ? postgresLoad : 'COMMAND';
    return {
      reason: `the backup of ${describeVolume(name)} is a dump, and ${service} has no command that loads it from standard input`,
      remedy: `run "shoal service update --detach --label-add '${BackupLabel.load}=${example}' ${service}", or ${giveUp}`,
    };
  }
  return {
    reason: `the dump of ${describeVolume(name)} was not loaded: ${errorWithOutput(load)}`,
    remedy: `to load it again into an empty volume, correct the label ${BackupLabel.load} or run "shoal service update --detach --force ${service}"; or ${giveUp}`,
  };
}

/** How to restore a dump by hand. The dump goes through a file, because a pipe would hide a download that broke off. */
export function manualLoadSteps(view: StoreView, name: string, snapshotId: string): string {
  const { spec } = backupMethod(view, name).source?.service.current ?? {};
  const load =
    spec && strictLoad(backupLabel(spec, BackupLabel.command), backupLabel(spec, BackupLabel.load));
  const id = snapshotId.slice(0, 8);
  const command = load === undefined ? 'LOAD_COMMAND' : `sh -c ${shellQuote(load)}`;
  return `First save it with "shoal volume dump ${shellQuote(name)} ${id} > ${id}.dump". Then stop the database's clients and drop its databases or tables: it must be EMPTY, or the load is incomplete. Then run: shoal exec -i ${spec?.name ?? 'SERVICE'} ${command} < ${id}.dump`;
}
