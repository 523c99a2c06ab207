// What the backup of a volume stores: its files, a dump, or both.
import { seriesOf, type VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import type { BackupMode } from './backup-labels.ts';
import { sourceKey, backupSources, type BackupSource } from './backups.ts';
import { dumpedVolumes } from './dump-scope.ts';

const extraSuffix = '-dump';

export interface BackupMethod {
  /** `command` if a dump replaces the volume's files. */
  readonly mode: BackupMode;
  /** The dump replaces no volume of its task, so it is stored in addition to the files. */
  readonly hasExtraDump: boolean;
  readonly source: BackupSource | undefined;
}

export function backupMethod(
  view: StoreView,
  name: string,
  sources: ReturnType<typeof backupSources> = backupSources(view),
): BackupMethod {
  const source = sources.get(sourceKey(name))?.[0];
  if (source?.mode !== 'command')
    return { mode: source?.mode ?? 'pause', hasExtraDump: false, source };
  // Another service may decide the mode of the database's volume.
  const dumped = dumpedVolumes(view, source).filter(
    (each) => sources.get(each)?.[0]?.service === source.service,
  );
  const mode = dumped.includes(name) ? 'command' : 'pause';
  return { mode, hasExtraDump: dumped.length === 0, source };
}

/** Extra dumps have their own series, so that the retention counts them apart from the files. */
export function extraDumpSeries(volume: VolumeRow): string {
  return seriesOf(volume) + extraSuffix;
}

export function isExtraDump({ series }: { readonly series: string }): boolean {
  return series.endsWith(extraSuffix);
}

/** The value of `BackupSuccess.hasFiles`. */
export function recordsFiles({ fileName }: { readonly fileName: string }): boolean {
  return fileName === '';
}

/** True if the volume's latest backup is a dump that does not replace its files. Release 0.4.0 stored one for every volume of a service. */
export function lacksFiles(
  view: StoreView,
  { id, backups }: VolumeRow,
  known?: BackupMethod,
): boolean {
  const success = backups?.success;
  if (success === undefined || success.hasFiles || success.pause !== undefined) return false;
  const { mode, source } = known ?? backupMethod(view, id);
  return source?.mode === 'command' && mode !== 'command';
}
