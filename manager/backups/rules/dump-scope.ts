// Which volumes the output of a backup command stands for. In doubt, a volume keeps the backup of its files.
import {
  databaseAtPath,
  databaseOfDump,
  databaseOfImage,
} from '../../../common/pure/volumes/databases.ts';
import { containerPathOf, mountPointOver } from '../../../common/pure/volumes/image-volumes.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { BackupLabel, dumpPathsLabel } from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';
import { backupLabel } from './backup-labels.ts';
import { copyOn, homeNode } from '../../volumes/rules/copies.ts';
import { mountPointsOf, type MountPoint } from '../../volumes/rules/mounts.ts';
import { volumeRow, type SlotUses } from '../../volumes/rules/users.ts';

/** The files of these databases often lie among an application's other files. */
const embedded: ReadonlySet<string> = new Set(['SQLite', 'RocksDB', 'Redis']);
const logVariable = 'POSTGRES_INITDB_WALDIR=';
const hostOption =
  /(?:\s-h\s*|\s--host[=\s]+|(?:\bhost|PGHOST|MYSQL_HOST)=|:\/\/(?:[^\s@/]*@)?)["']?([^\s"':/]+)/g;

/** A mount that holds the files of a database server and nothing else. */
export interface DataDirectory extends MountPoint {
  readonly database: string;
}

/** The container paths that the label `shoal.backup.replaces` lists. Undefined without the label. */
export function declaredDumpPaths(spec: ServiceSpec): readonly string[] | undefined {
  const value = backupLabel(spec, dumpPathsLabel);
  if (value === '') return undefined;
  return value.toLowerCase() === 'none' ? [] : value.split(',').map((path) => path.trim());
}

/** The volumes of a slot whose files its service's backup command replaces. */
export function dumpedVolumes(view: StoreView, slot: SlotUses): readonly string[] {
  const { spec } = slot.service.current;
  const points = pointsOf(view, slot);
  const paths = declaredDumpPaths(spec)?.map(containerPathOf) ?? inferredPaths(view, slot);
  return points
    .filter(({ name }) => points.every((one) => one.name !== name || paths.includes(one.path)))
    .map(({ name }) => name);
}

/** Undefined unless the slot has exactly one. */
export function dataDirectoryOf(view: StoreView, slot: SlotUses): DataDirectory | undefined {
  const [only, other] = pointsOf(view, slot).flatMap((point) => {
    const database = databaseFilling(view, slot.service.current.spec, point);
    return database === undefined ? [] : { ...point, database };
  });
  return other === undefined ? only : undefined;
}

/** The bound mounts of the slot. */
export function pointsOf(
  view: StoreView,
  { service, slot, uses }: SlotUses,
): readonly MountPoint[] {
  return mountPointsOf(view, { serviceId: service.id, spec: service.current.spec, slot }).filter(
    ({ name }) => uses.some((use) => use.name === name && use.bond !== 'per-node'),
  );
}

function inferredPaths(view: StoreView, slot: SlotUses): readonly string[] {
  const { spec } = slot.service.current;
  const directory = dataDirectoryOf(view, slot);
  if (directory === undefined || dumpedDatabase(spec) !== directory.database) return [];
  // PostgreSQL's log is useless without its data, and `initdb` refuses a restored one.
  return [directory, logMountOf(view, slot) ?? directory].map(({ path }) => path);
}

/** The mount that contains PostgreSQL's log, and the log's directory. */
function logMountOf(
  view: StoreView,
  slot: SlotUses,
): (MountPoint & { readonly directory: string }) | undefined {
  const env = slot.service.current.spec.task?.container?.env ?? [];
  const setting = env.findLast((one) => one.startsWith(logVariable));
  const directory = containerPathOf(setting?.slice(logVariable.length) ?? '');
  const points = pointsOf(view, slot);
  const over = mountPointOver(
    points.map(({ path }) => path),
    directory,
  );
  const point = points.find(({ path, isWhole }) => isWhole && path === over);
  return point && { ...point, directory };
}

/** Precedes a backup command. It fails, so that the files are stored, if the dump would replace other files beside the log. */
export function logVolumeGuard(view: StoreView, slot: SlotUses): string {
  const log = logMountOf(view, slot);
  if (!log || log.path === log.directory || declaredDumpPaths(slot.service.current.spec)) return '';
  const isReplaced = inferredPaths(view, slot).includes(log.path);
  if (!isReplaced || log.path === dataDirectoryOf(view, slot)?.path) return '';
  const find = `find ${shellQuote(log.path)} -xdev \\( -path ${shellQuote(log.directory)} -o -name lost+found \\) -prune -o ! -type d -print`;
  const error = `a dump would lose the files in ${log.path} beside the log: move them to another volume, or remove the backup command`;
  return `[ -z "$(${find} 2>&1)" ] || { echo ${shellQuote(error)} >&2; exit 1; }\n`;
}

/** The database in the task that the command dumps. Undefined if the command may read another server. */
function dumpedDatabase(spec: ServiceSpec): string | undefined {
  const command = backupLabel(spec, BackupLabel.command);
  const isOwn = (host: string): boolean =>
    ['localhost', '127.0.0.1'].includes(host) || `_${spec.name}`.endsWith(`_${host}`);
  const hosts = spec.task?.container?.env.filter((one) => /^(?:PG|MYSQL_)HOST=/.test(one)) ?? [];
  const settings = [command, ...hosts].join(' ');
  if (settings.matchAll(hostOption).some(([, host = '']) => !isOwn(host))) return undefined;
  return databaseOfDump(command) ?? databaseOfImage(spec.task?.container?.image ?? '');
}

export function databaseFilling(
  view: StoreView,
  spec: ServiceSpec,
  { name, path, isWhole }: MountPoint,
): string | undefined {
  if (!isWhole) return undefined;
  const { image = '', env = [] } = spec.task?.container ?? {};
  const row = volumeRow(view, name);
  const { database = '', databaseFile = '' } = (row && copyOn(homeNode(view, row), name)) ?? {};
  const ofImage = databaseOfImage(image);
  const isUsual = ofImage === 'Redis' ? path === '/data' : ofImage === databaseAtPath(path, env);
  if (ofImage !== undefined && isUsual) return ofImage;
  const found = databaseAtPath(path) ?? (databaseFile.includes('/') ? '' : database);
  return found === '' || embedded.has(found) ? undefined : found;
}
