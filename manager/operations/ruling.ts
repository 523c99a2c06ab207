// Applies the table to what is going on.
import { asId } from '../../common/pure/ids.ts';
import { shortList } from '../../common/pure/text/phrases.ts';
import type { Read } from '../../proto/gen/changeset.ts';
import { Table } from '../../proto/gen/objects.ts';
import { readReleases, stackOf } from '../stacks/rules/stack.ts';
import { serviceBucket, servicesBucket } from '../store/buckets.ts';
import { readBucket, homeOf, readOf } from '../store/ops.ts';
import { stackKey } from '../store/tables/stacks.ts';
import type { StoreView } from '../store/view.ts';
import { readVolume } from '../volumes/rules/changes.ts';
import { activitiesOf } from './activities.ts';
import type { Activity, Wanted } from './activity.ts';
import { type OperationKind, type Outcome, outcomeOf } from './table.ts';
import { isAtWork, usersOfVolumes } from './work.ts';

/** The activities that a wanted operation meets, by their cells. It proceeds if none refuses it and it awaits none. */
export interface Ruling {
  readonly refuser: Activity | undefined;
  readonly awaited: readonly Activity[];
  readonly interrupted: readonly Activity[];
}

/** The operations that meet a release only once it is at work, so that the release can wait for them before. */
const stoppers: readonly OperationKind[] = ['move', 'restore', 'backup', 'drain', 'expiry'];

/** @param nowMs cluster time */
export function rulingOn(view: StoreView, wanted: Wanted, nowMs: number = view.clusterMs): Ruling {
  const all = activitiesOf(view, nowMs);
  const met = (outcome: Outcome): readonly Activity[] =>
    all.filter(
      (one) =>
        outcomeOf(one.kind, wanted.kind) === outcome &&
        meets(view, one, wanted) &&
        !wanted.owns?.(one),
    );
  return { refuser: met('refuse')[0], awaited: met('wait'), interrupted: met('interrupt') };
}

/** False if the two concern different data, so that neither has to give way. */
function meets(view: StoreView, first: Activity, second: Wanted): boolean {
  if (second.nodeId !== undefined && !first.nodeIds?.includes(second.nodeId)) return false;
  if (first.needs) return overlap(first.needs, second.stops);
  if (second.needs && first.stops) return overlap(first.stops, second.needs);
  if (first.volumes) return overlap(first.volumes, second.volumes);
  if (first.release && stoppers.includes(second.kind) && !isAtWork(view, first.release))
    return false;
  // One schedule at a time changes the cluster, and only while no person does.
  if (second.kind === 'update' && (first.release || first.kind === 'maintenance'))
    return second.stacks.length > 0;
  return first.stack !== undefined && second.stacks.includes(first.stack);
}

function overlap(some: readonly string[], others: readonly string[] = []): boolean {
  return some.some((one) => others.includes(one));
}

/** Preconditions: no release, job or volume operation that the wanted one could meet has begun. */
export function readsOf(
  view: StoreView,
  { stacks, volumes = [], stops = [] }: Wanted,
): readonly Read[] {
  const ofStacks = stacks.flatMap((name) => view.rowsBy(Table.services, stackKey(name)));
  const stopped = stops.flatMap((id) => view.service(asId<'service'>(id)) ?? []);
  const jobs = [...new Set([...ofStacks, ...stopped])].filter(({ job }) => job);
  const buckets = [servicesBucket, ...jobs.map(({ id }) => serviceBucket(id))];
  return [
    ...stacks.flatMap((name) => view.row(Table.stacks, name) ?? []).map(readReleases),
    ...volumes.flatMap((name) => readVolume(view, name)),
    ...jobs.map(({ id, desiredVersion }) =>
      readOf({ ...homeOf.serviceJob, key: id }, desiredVersion),
    ),
    ...buckets.map((name) => readBucket(name, view.bucketVersion(name))),
  ];
}

/** Such as `release 7 of stack shop and job shop_migrate`. */
export function titlesOf(activities: readonly Activity[]): string {
  const titles = [...new Set(activities.map(({ title }) => title))];
  return titles.length === 2 ? titles.join(' and ') : shortList(titles);
}

/** A request on a stack as a whole, which stops the services of `stops`. */
export function onStack(kind: OperationKind, stack: string, stops: readonly string[] = []): Wanted {
  return { kind, stacks: [stack], stops };
}

/** An operation that stops the tasks of volumes, or replaces or deletes their data. */
export function onVolumes(
  view: StoreView,
  kind: OperationKind,
  volumes: readonly string[],
): Wanted {
  const users = usersOfVolumes(view, volumes);
  const owners = view
    .rows(Table.stacks)
    .flatMap(({ id, memory }) =>
      overlap(volumes, [...memory.volumes, ...(memory.copy?.unfilled.values() ?? [])]) ? id : [],
    );
  const stacks = new Set([...owners, ...users.map(({ current }) => stackOf(current.spec))]);
  return { kind, volumes, stacks: [...stacks].filter(Boolean), stops: users.map(({ id }) => id) };
}

/** The activity for which the table refuses an operation on the volumes. */
export function refuserOf(
  view: StoreView,
  kind: OperationKind,
  volumes: readonly string[],
): Activity | undefined {
  return rulingOn(view, onVolumes(view, kind, volumes)).refuser;
}
