// Finds the specs that give a database's existing data another image.
import { isPostgresMajor, stepBetween } from '../../../../common/pure/volumes/database-versions.ts';
import {
  databaseAtPath,
  pgdataIn,
  serverOfImage,
  usualDirectory,
} from '../../../../common/pure/volumes/databases.ts';
import {
  Table,
  type DataMount,
  type ImagePaths,
  type VolumeCopy,
} from '../../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../../proto/gen/specs.ts';
import { imageOf } from '../../../images/rules/image-fetch.ts';
import { pinnedImage } from '../../../images/rules/image-pin.ts';
import { isJobSpec } from '../../../store/job.ts';
import type { StoreView } from '../../../store/view.ts';
import { copiesOf } from '../../../volumes/rules/copies.ts';
import { isAtOrBelow } from '../../../volumes/rules/databases/seen-databases.ts';
import { dataOfSpec, entriesFor, isStored, versionOf } from './data-record.ts';

/** The data that a database server's new spec takes over. */
export interface DatabaseData {
  readonly database: string;
  readonly spec: ServiceSpec;
  /** The `PGDATA` that the spec sets, if any. */
  readonly pgdata: string;
  /** The mount with the database's files, and the image that has last used them. */
  readonly mount: DataMount;
}

/** What the nodes have found in images, by the reference in the spec. */
export type KnownImages = ReadonlyMap<string, ImagePaths>;

/** An application embeds these, so its image has no database's version. */
export function isServerName(name: string | undefined): name is string {
  return Boolean(name) && name !== 'SQLite' && name !== 'RocksDB';
}

/**
 * Undefined for a service that is no database, or whose files begin in another volume.
 * @param record the stack's, from before the release
 * @param leaving the services that the release removes. A new service takes over no data from one that stays.
 */
export function databaseData(
  view: StoreView,
  record: readonly DataMount[],
  spec: ServiceSpec,
  leaving: readonly string[] = [],
): DatabaseData | undefined {
  const isHandedOver = ({ service }: DataMount): boolean =>
    service === spec.name || leaving.includes(service) || !view.named(Table.services, service)[0];
  const all = isJobSpec(spec) ? [] : entriesFor(record, spec).filter(isHandedOver);
  const { command = [], args = [], env = [] } = spec.task?.container ?? {};
  // The first sign that finds a mount decides, so that a volume of dumps beside the data does not count.
  const signs: readonly ((mount: DataMount) => string | undefined)[] = [
    ({ target }) => databaseAtPath(target, env),
    ({ server }) => server,
    ({ volume }) => copiesOf(view, volume).find(({ copy }) => copy.database)?.copy.database,
    () => serverOfImage(imageOf(spec), [...command, ...args]),
  ];
  const sign = signs.find((one) => all.map(one).some(isServerName));
  const mounts = all.filter((one) => isServerName(sign?.(one)) && isStored(view, one.volume));
  const [mount] = mounts.toSorted((left, right) => right.target.length - left.target.length);
  if (!mount) return undefined;
  const next = dataOfSpec(view, spec);
  const successor = next.find(({ target }) => target === mount.target);
  if (!(successor ? [successor] : next).some(({ place }) => place === mount.place))
    return undefined;
  // The record lists the last user of the files first, which may have had another name.
  const isOfServer = (one: DataMount): boolean =>
    one === mount || isServerName(one.server || serverOfImage(one.image, []));
  const last = record
    .filter((one) => one.place === mount.place && one.target === mount.target)
    .find((one) => isHandedOver(one) && isOfServer(one));
  return { database: sign?.(mount) ?? '', spec, pgdata: pgdataIn(env), mount: last ?? mount };
}

export function changesImage(view: StoreView, { spec, mount }: DatabaseData): boolean {
  const old = mount.pinnedImage || pinnedImage(view, spec, mount.image);
  return mount.image !== '' && old !== pinnedImage(view, spec);
}

export function stepOf(
  images: KnownImages,
  { spec, mount }: DatabaseData,
): ReturnType<typeof stepBetween> {
  return stepBetween(versionOf(images, mount.image), versionOf(images, imageOf(spec)));
}

/** The directory in the container at which PostgreSQL looks for its files. */
function directoryOf(images: KnownImages, image: string, own: string): string {
  return own || images.get(image)?.pgdata || usualDirectory(image, []);
}

/** True if PostgreSQL gets another `PGDATA`, and so leaves its old files alone. */
export function leavesDirectory(images: KnownImages, data: DatabaseData): boolean {
  const { spec, pgdata, mount, database } = data;
  const next = directoryOf(images, imageOf(spec), pgdata);
  return database === 'PostgreSQL' && next !== directoryOf(images, mount.image, mount.pgdata);
}

/** True if the service sets another `PGDATA`, and no upgrade brings the data there. */
export function startsAfresh(
  images: KnownImages,
  data: DatabaseData,
  step: ReturnType<typeof stepBetween>,
): boolean {
  const isUpgrade = typeof step === 'object' && step.kind === 'upgrade' && isPostgresMajor(step);
  return !isUpgrade && leavesDirectory(images, data) && data.mount.pgdata !== data.pgdata;
}

/** The version of the files in the new spec's `PGDATA`, such as `PostgreSQL 16`; empty if the copy shows none there. */
export function versionOfFiles(
  view: StoreView,
  images: KnownImages,
  { spec, pgdata, mount }: DatabaseData,
  copy: VolumeCopy | undefined,
): string {
  const { target = '' } = dataOfSpec(view, spec).find(({ place }) => place === mount.place) ?? {};
  const directory = directoryOf(images, imageOf(spec), pgdata);
  const file = `${mount.place}${directory.slice(target.length)}/PG_VERSION`;
  const isThere = isAtOrBelow(directory, target) && file === `${copy?.name}/${copy?.databaseFile}`;
  return isThere && copy?.databaseVersion ? `PostgreSQL ${copy.databaseVersion}` : '';
}

/** True if the result of `versionOfFiles` is that of an image's `version`, on whatever system. */
export function isOfVersion(files: string, version: string): boolean {
  return files !== '' && `${version} `.startsWith(`${files} `);
}
