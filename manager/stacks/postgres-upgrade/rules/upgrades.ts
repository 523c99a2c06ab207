// Decides which steps of a PostgreSQL a release carries out on its files: a later major version, or another sort order.
import { nextReplacedId } from '../../../../common/pure/backups/replaced-content.ts';
import {
  isPostgresUpgrade,
  type VersionStep,
} from '../../../../common/pure/volumes/database-versions.ts';
import { databaseAtPath, pgdataIn } from '../../../../common/pure/volumes/databases.ts';
import {
  newDatabaseUpgrade,
  Table,
  type DatabaseUpgrade,
  type DataMount,
  type Release,
  type StackCopy,
} from '../../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../../proto/gen/specs.ts';
import { imageOf } from '../../../images/rules/image-fetch.ts';
import { hasFeature, nodeHasFeature } from '../../../store/levels.ts';
import type { PartRow, StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { homeNode } from '../../../volumes/rules/copies.ts';
import { isAtOrBelow } from '../../../volumes/rules/databases/seen-databases.ts';
import { volumeRow } from '../../../volumes/rules/users.ts';
import {
  dataOfSpec,
  dataRecord,
  foreignRecords,
  knownImages,
} from '../../data/rules/data-record.ts';
import {
  databaseData,
  leavesDirectory,
  stepOf,
  type DatabaseData,
  type KnownImages,
} from '../../data/rules/database-changes.ts';
import { predecessorsOf, partsOf, stackOf } from '../../rules/stack.ts';

const earlierPoint = '/var/lib/postgresql/data';

/** Undefined if the step needs no work from Shoal. A text says why Shoal cannot do that work. */
export function upgradeOf(
  view: StoreView,
  images: KnownImages,
  data: DatabaseData,
  step: VersionStep,
): DatabaseUpgrade | string | undefined {
  const { spec, mount } = data;
  const isLeft = step.kind === 'collation' && leavesDirectory(images, data);
  const isConverted = step.kind === 'upgrade' && convertsItself(spec);
  const next = dataOfSpec(view, spec).find(({ place }) => place === mount.place);
  if (!isPostgresUpgrade(step) || isLeft || isConverted || next === undefined) return undefined;
  const row = volumeRow(view, mount.volume);
  if (row === undefined || mount.place.includes('/'))
    return `${mount.place} is not a whole local volume`;
  const level = homeNode(view, row)?.status.description?.levelMax ?? 0;
  if (!hasFeature(view, 'postgresUpgrades') || !nodeHasFeature(level, 'postgresUpgrades'))
    return 'the cluster needs a newer Shoal for that';
  return newDatabaseUpgrade({
    volume: next.volume,
    from: step.from.text,
    to: step.to.text,
    formerService: mount.service,
    formerImage: mount.pinnedImage || mount.image,
    formerTarget: mount.target,
    target: next.target,
    // The node checks it before it writes.
    directory: data.pgdata || images.get(imageOf(spec))?.pgdata || next.target,
  });
}

export function convertsItself(spec: ServiceSpec): boolean {
  return /upgrade[^/]*$/.test(imageOf(spec));
}

export function isPostgresData({ target, pgdata, server }: DataMount): boolean {
  return (server || databaseAtPath(target, [`PGDATA=${pgdata}`])) === 'PostgreSQL';
}

/** Up to version 17, the official image declares a `VOLUME` that covers a mount above it. Later versions need that higher mount. */
export function whyMisplaced({
  volume,
  to,
  target,
  directory,
}: DatabaseUpgrade): string | undefined {
  const isCovered =
    majorOf(to) < 18 && isAtOrBelow(directory, earlierPoint) && !isAtOrBelow(target, earlierPoint);
  if (isAtOrBelow(directory, target) && !isCovered) return undefined;
  const point = isCovered ? earlierPoint : directory.replace(/\/\d+\/docker$/, '');
  return `${to} keeps its data in ${directory}: mount the volume ${volume} at ${point} instead of ${target}.`;
}

export function majorOf(version: string): number {
  return Number(/\d+/.exec(version)?.[0]);
}

/** The data that a service of `--data-from` gets from its namesake. Its `volume` is that of the source. */
export function copiedData(
  view: StoreView,
  copy: Pick<StackCopy, 'sources' | 'unfilled'> | undefined,
  spec: ServiceSpec,
): DatabaseData | undefined {
  const [source] = copy?.sources ?? [];
  if (!copy?.unfilled.size || source === undefined) return undefined;
  const namesake = source + spec.name.slice(stackOf(spec).length);
  const mount = dataRecord(view, source).find(
    (one) => one.service === namesake && isPostgresData(one),
  );
  const [place] = copy.unfilled.entries().find(([, from]) => from === mount?.volume) ?? [];
  if (mount === undefined || place === undefined) return undefined;
  const pgdata = pgdataIn(spec.task?.container?.env);
  return { database: 'PostgreSQL', spec, pgdata, mount: { ...mount, place } };
}

/** The upgrade that a part's step begins. */
export function upgradeOfPart(
  view: StoreView,
  stack: StackRow,
  release: Release,
  part: PartRow,
): DatabaseUpgrade | undefined {
  const { service: spec, serviceId, name } = part.spec;
  const { copy } = stack.memory;
  const isAccepted = stack.releases.answers.includes(`major/${name}`) && !release.isScheduled;
  if (!spec || release.data || (!isAccepted && copy === undefined)) return undefined;
  const leaving = predecessorsOf(partsOf(view, release), part).flatMap(
    ({ before }) => before?.name ?? [],
  );
  const copied =
    copy && copiedData(view, { ...copy, unfilled: filledBy(view, release, spec) }, spec);
  const record = [...(stack.memory.data?.mounts ?? []), ...foreignRecords(view, stack.id)];
  const own = isAccepted && databaseData(view, record, spec, leaving);
  const data = copied || own;
  if (!data) return undefined;
  const images = new Map(
    [...view.rows(Table.stacks), stack].flatMap(({ id }) => [...knownImages(view, id)]),
  );
  const step = stepOf(images, data);
  const upgrade = typeof step === 'object' ? upgradeOf(view, images, data, step) : undefined;
  if (typeof upgrade !== 'object' || whyMisplaced(upgrade)) return undefined;
  return { ...upgrade, serviceId, keepAs: nextReplacedId([], release.startedAtMs) };
}

/** The volumes of a service that `fillCopy` has filled in this release, with their sources. */
function filledBy(
  view: StoreView,
  { id }: Release,
  spec: ServiceSpec,
): ReadonlyMap<string, string> {
  const filled = dataOfSpec(view, spec).flatMap(({ volume }) => {
    const { operation } = volumeRow(view, volume) ?? {};
    const source = operation?.id.startsWith(id) ? operation.source : undefined;
    return source ? [[volume, source.name] as const] : [];
  });
  return new Map(filled);
}

/** The questions about hidden data that do not apply to a mount whose content changes with its service. */
export function settledQuestions(service: string, { target, place }: DataMount): readonly string[] {
  return [`mount/${service}/${target}`, `leave/${service}/${place}`];
}
