// A rollback leaves a database on its new version once that may have changed the data.
import {
  isPostgresMajor,
  reindexAdvice,
} from '../../../../common/pure/volumes/database-versions.ts';
import { StepState, TaskState, type Release } from '../../../../proto/gen/objects.ts';
import { hasMetClients } from '../../rules/data-hold.ts';
import { imageOf } from '../../../images/rules/image-fetch.ts';
import { hasCrashed } from '../../../specs/tasks/serving.ts';
import { allReleases, partsOf, predecessorsOf, serviceOfPart } from '../../rules/stack.ts';
import type { TaskRow } from '../../../store/rows.ts';
import type { PartRow, StackRow } from '../../../store/tables/stacks.ts';
import { isLive, isPlaced, isRestarting, whyUnplaced } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { copiesOf } from '../../../volumes/rules/copies.ts';
import { conditionOf, type Condition } from '../../release/rules/condition.ts';
import { knownImages } from '../../data/rules/data-record.ts';
import {
  changesImage,
  databaseData,
  isOfVersion,
  leavesDirectory,
  stepOf,
  versionOfFiles,
  type DatabaseData,
  type KnownImages,
} from '../../data/rules/database-changes.ts';
import { serverOfImage } from '../../../../common/pure/volumes/databases.ts';
import { upgradeIn } from '../../postgres-upgrade/rules/progress.ts';

/** A service that a rollback leaves as it is. */
export interface KeptService {
  /** Its part, and those of the services that it needs or has replaced. */
  readonly parts: readonly PartRow[];
  readonly name: string;
  readonly image: string;
  readonly text: string;
}

/** The databases that a rollback of the release would now have to leave as they are. */
export function databasesToKeep(
  view: StoreView,
  stack: StackRow,
  release: Release,
  nowMs: number,
): readonly KeptService[] {
  const parts = partsOf(view, release);
  const images = knownImages(view, stack.id);
  return parts.flatMap((part) => {
    const { name, service: spec } = part.spec;
    const row = serviceOfPart(view, part);
    if (!spec || !row || part.step?.state !== StepState.stepWritten) return [];
    const way = release.returns.find(({ serviceId }) => serviceId === row.id);
    if (way && !hasMetClients(view, release, way)) return [];
    const tasks = view
      .tasksOfService(row.id)
      .filter((task) => imageOf(task.revision.spec) === imageOf(spec));
    const { state } = conditionOf(view, row, { sinceRevision: part.statusVersion, nowMs });
    const hasExited = tasks.some((task) => hasCrashed(task) || isRestarting(task));
    const outcome = hasExited && state !== 'ready' ? 'failed' : state;
    const byVersions = (): string | undefined => {
      // The record stays as it was at the release's start.
      const data = databaseData(view, stack.memory.data?.mounts ?? [], spec);
      if (!data || !changesImage(view, data) || leavesDirectory(images, data)) return undefined;
      if (release.data?.volumes.some((one) => one.name === data.mount.volume)) return undefined;
      if (!tasks.some((task) => mayHaveStarted(view, task))) return undefined;
      const isBlameless = ![name, ''].includes(release.failure?.service ?? '');
      return whyKept(view, images, data, { state: outcome, isBlameless });
    };
    const upgrade = upgradeIn(release, row.id);
    if (upgrade?.swappedAtMs === 0) return [];
    const why = upgrade ? `${upgrade.to}, to which its data has been upgraded` : byVersions();
    if (why === undefined) return [];
    const former = predecessorsOf(parts, part);
    const text = [
      `${name} stays on ${why}`,
      ...former.map(
        (one) =>
          `the other services no longer find it as ${one.spec.name} until a deploy gives it that name again`,
      ),
      ...(outcome === 'failed' ? ['it is DOWN until a deploy repairs it'] : []),
    ].join(', and ');
    return { parts: [part, ...former], name, image: imageOf(spec), text };
  });
}

/**
 * The new version with the reason, or undefined if the old version can return.
 * `isBlameless` is true if another service has failed the release.
 */
function whyKept(
  view: StoreView,
  images: KnownImages,
  data: DatabaseData,
  { state, isBlameless }: { readonly state: Condition['state']; readonly isBlameless: boolean },
): string | undefined {
  const step = stepOf(images, data);
  const image = imageOf(data.spec);
  if (typeof step === 'string') {
    // Some images name no version. A successor that works is the safe choice, except for a PostgreSQL, which converts nothing.
    // An application may only embed a database or share its volume, and must not keep the version that has failed.
    const isServer = isBlameless && Boolean(data.mount.server || serverOfImage(image, []));
    const next = images.get(image)?.database || (isServer ? 'its new image' : '');
    const isSafer =
      step === 'unknown' && next !== '' && data.database !== 'PostgreSQL' && state !== 'failed';
    return isSafer ? `${next}, because its old version may no longer read its data` : undefined;
  }
  const { kind, from, to } = step;
  if (kind === 'collation')
    return `${to.text}, which has started on its data: ${reindexAdvice(step)}`;
  // Another product that fails has not understood the files, as Valkey those of Redis 7.4.
  if (from.product !== to.product && state === 'failed') return undefined;
  // Another PostgreSQL runs only on files that its image or a person has converted.
  const hasOwnFiles = (): boolean =>
    image.includes('upgrade') ||
    state === 'ready' ||
    copiesOf(view, data.mount.volume).some(({ copy }) =>
      isOfVersion(versionOfFiles(view, images, data, copy), to.text),
    );
  const isKept = isPostgresMajor(step) ? hasOwnFiles() : kind === 'upgrade';
  return isKept ? `${to.text}, because ${from.text} may no longer read its data` : undefined;
}

/** A node reports a start late, and starts a task that it has been assigned whatever the spec says by then. */
function mayHaveStarted(view: StoreView, task: TaskRow): boolean {
  if (task.reportedState === TaskState.rejected) return false;
  return isPlaced(task) || (isLive(task) && !whyUnplaced(task, view));
}

/** The image that a service has kept through the last such rollback between two releases. */
export function keptImageOf(
  stack: StackRow | undefined,
  name: string,
  { after, before = Infinity }: { readonly after: number; readonly before?: number },
): string | undefined {
  return allReleases(stack?.releases)
    .findLast((one) => one.number > after && one.number < before && one.keptImages.get(name))
    ?.keptImages.get(name);
}
