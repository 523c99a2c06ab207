// Groups a stack's services by the registry tag that they follow.
import { canonicalTag, digestOf } from '../../../../common/pure/images/image-reference.ts';
import {
  parseUpdateSchedule,
  type UpdateSchedule,
} from '../../../../common/pure/images/update-schedule.ts';
import { Table, type TagCheck } from '../../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../../proto/gen/specs.ts';
import { isScheduled } from '../../../specs/services/cron-labels.ts';
import { pinnedImage, pinOf } from '../../rules/image-pin.ts';
import { isRehearsal, isRestoring } from '../../../store/cluster-restore.ts';
import { compareText } from '../../../store/order.ts';
import type { ServiceRow } from '../../../store/rows.ts';
import { tagKey } from '../../../store/tables/pushed-images.ts';
import type { PartRow, StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import {
  appliedReleases,
  recordedDependencies,
} from '../../../stacks/rules/compose-dependencies.ts';
import { imageOf } from '../../rules/image-fetch.ts';
import { conditionOf } from '../../../stacks/release/rules/condition.ts';
import { keptImageOf } from '../../../stacks/rollback/rules/kept-databases.ts';
import {
  currentRelease,
  isMember,
  partsOf,
  servicesOfStack,
  shortName,
  stackOf,
} from '../../../stacks/rules/stack.ts';

export interface TagMember {
  /** The service's name in the Compose file. */
  readonly name: string;
  readonly row: ServiceRow;
  /** Empty while the image is not pinned. */
  readonly digest: string;
}

/** The services that move together. */
export interface TagGroup {
  readonly stack: string;
  readonly tag: string;
  readonly members: readonly TagMember[];
  /** The spec whose login a lookup uses. */
  readonly spec: ServiceSpec;
  /** The members' `x-shoal.updates`, or empty. */
  readonly setting: string;
  readonly schedule: UpdateSchedule;
  readonly check: TagCheck | undefined;
}

export function tagGroups(view: StoreView, stack: string): readonly TagGroup[] {
  const stored = view.row(Table.stacks, stack);
  const all = updatedServices(view, stack).filter(({ row }) => followsTag(view, row.current.spec));
  const byTag = Map.groupBy(all, ({ row }) => canonicalTag(imageOf(row.current.spec)));
  return [...byTag].flatMap(([tag, members]) => {
    const specs = members.map(({ row }) => row.current.spec);
    const spec = specs.find(({ task }) => task?.container?.registryAuth) ?? specs[0];
    const [setting = ''] = members.flatMap(
      ({ name }) => stored?.memory.updates?.schedules.get(name) ?? [],
    );
    const check = stored?.tags?.checks.find((one) => one.tag === tag);
    return spec ? { stack, tag, members, spec, setting, schedule: scheduleOf(setting), check } : [];
  });
}

/** The groups that the leader looks up. Previews and copies share their project's file, but not its schedule. */
export function watchedGroups(view: StoreView): readonly TagGroup[] {
  if (isRestoring(view) || isRehearsal(view)) return [];
  return view
    .rows(Table.stacks)
    .filter(
      ({ memory, releases }) => memory.updates?.schedules.size && !memory.copy && !releases.preview,
    )
    .flatMap(({ id }) => tagGroups(view, id))
    .filter(({ schedule }) => schedule.mode !== 'off');
}

/** The services of an update. A job that has left the project must not run again. */
export function updatedServices(view: StoreView, stack: string): readonly TagMember[] {
  const stored = view.row(Table.stacks, stack);
  const hasEnded = (row: ServiceRow): boolean =>
    row.job
      ? !isScheduled(row.current.spec)
      : conditionOf(view, row, { sinceRevision: Infinity, nowMs: view.clusterMs }).state === 'done';
  return servicesOfStack(view, stack)
    .map((row) => ({
      row,
      name: releasedPart(view, row)?.spec.name ?? shortName(stack, row.current.spec),
      digest: digestOf(pinnedImage(view, row.current.spec)),
    }))
    .filter((one) => !stored || isInProject(view, stored, one) || !hasEnded(one.row))
    .toSorted((left, right) => compareText(left.name, right.name));
}

function isInProject(view: StoreView, stack: StackRow, { name, row }: TagMember): boolean {
  const last = stack.releases.history.findLast((one) => !one.isUpdate && !one.isCheckpointOnly);
  if (
    stack.memory.updates?.services.length &&
    !last?.rollbackTo &&
    (!last?.failure || last.isWithdrawn)
  )
    return stack.memory.updates.services.includes(name);
  // The stored names are not those of the running version, so its release or a dependent decides.
  return (
    releasedPart(view, row)?.spec.releaseId === currentRelease(stack)?.id ||
    servicesOfStack(view, stack.id)
      .flatMap(({ current }) => recordedDependencies(view, current.spec.name, stack))
      .some(([on]) => on.name === row.current.spec.name)
  );
}

/** The service's part in the last release that has had it. */
function releasedPart(view: StoreView, { current: { spec } }: ServiceRow): PartRow | undefined {
  return appliedReleases(view.row(Table.stacks, stackOf(spec)))
    .flatMap((release) => partsOf(view, release))
    .find((part) => isMember(part) && part.spec.service?.name === spec.name);
}

/** True if a person has set the service's image with `service update` or `service rollback`. */
export function isSetByHand(view: StoreView, row: ServiceRow): boolean {
  const { spec } = row.current;
  const part = releasedPart(view, row)?.spec;
  const stack = view.row(Table.stacks, stackOf(spec));
  if (keptImageOf(stack, part?.name ?? '', { after: 0 }) === imageOf(spec)) return false;
  const known = stack?.tags?.setByHand ?? [];
  return known.includes(imageOf(spec)) || imageOf(part?.service ?? spec) !== imageOf(spec);
}

/** False for a built, pushed or local image, and for a digest that the user has written. */
function followsTag(view: StoreView, spec: ServiceSpec): boolean {
  const image = imageOf(spec);
  const written = spec.labels.get('com.docker.stack.image') ?? '';
  const isPushed = view
    .rowsBy(Table.pushedImages, tagKey(canonicalTag(image)))
    .some((row) => row.spec.versions.some((one) => !one.isConfined || one.stack === stackOf(spec)));
  if (isPushed || spec.task?.container?.pushedImage || digestOf(written) !== '') return false;
  return digestOf(image) === '' ? pinOf(view, spec) !== undefined : /:[^/]+@/.test(image);
}

function scheduleOf(setting: string): UpdateSchedule {
  const schedule = parseUpdateSchedule(setting);
  return typeof schedule === 'string' ? { mode: 'off' } : schedule;
}
