// Several tasks of one service that write to the same directory, or to copies of it.
import {
  newMount,
  UpdateOrder,
  VolumePolicy,
  type Mount,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { unappliedWarning } from '../../stacks/files/rules/file-conflicts.ts';
import { isExclusive, localMountsOf } from '../rules/mounts.ts';
import { describeVolume, labelledPolicy } from '../rules/policy.ts';
import { imageVolumesOf } from '../rules/slots.ts';
import {
  allowsCopies,
  allowsWriters,
  databaseByFiles,
  databaseIn,
  isTranslated,
  commonMounts,
  isShipped,
  replicasAtMost,
  volumeOf,
} from '../rules/databases/writers.ts';
import { isJobSpec } from '../../store/job.ts';
import type { StoreView } from '../../store/view.ts';
import { membersOf, type DataFinding, type ServiceChange, type Transition } from './transition.ts';
import { candidatesOf, runsNoServer } from '../rules/databases/servers.ts';

/** Refuses a second task on a database. What runs already is only warned about, unless the project changes that service. */
export function* extraReplicas(transition: Transition): Iterable<DataFinding> {
  const { view, kind } = transition;
  for (const change of membersOf(transition)) {
    const { name: service, action, before } = change;
    const copies = imageCopiesRisk(view, change);
    if (copies !== undefined) yield { effect: 'refuse', service, text: copies };
    const conflict = action === 'unchanged' ? unappliedWarning(view, before) : undefined;
    if (conflict !== undefined) yield { effect: 'warn', service, text: conflict };
    // Outside a release, only a deployed service is checked.
    if (kind !== 'update' || (before && isTranslated(change.spec)))
      yield* commonWriters(transition, change);
  }
}

function commonWriters({ view, kind }: Transition, change: ServiceChange): readonly DataFinding[] {
  const { name: service, action, spec, before } = change;
  const isChanged = action !== 'unchanged' && action !== 'restart';
  const known = knownDatabases(view, change);
  const isHarmless = isAllowed(change) || (known.size === 0 && runsNoServer(spec));
  const text = isHarmless ? undefined : databaseRisk(view, spec, known);
  if (text === undefined)
    return isChanged
      ? sharingNotes(change).map((note) => ({ effect: 'warn', service, text: note }))
      : [];
  const isOld = kind !== 'deploy' && before && !addsRisk(view, spec, before.current.spec);
  if (!isChanged || isOld) return [{ effect: 'warn', service, text }];
  // A path alone is reason enough to refuse a change, but not to block the way back from a failed one.
  const isSecondWriter = known.size > 0 && !hasSeparateCopies(spec);
  return [{ effect: 'refuse', service, text, isSecondWriter }];
}

/** By source: the databases for which there is more evidence than a path. */
function knownDatabases(
  view: StoreView,
  { spec, before, volumeFacts }: ServiceChange,
): ReadonlyMap<string, string> {
  const servers = candidatesOf(view, spec, before?.id).filter(({ isCertain }) => isCertain);
  const entries = commonMounts(spec).flatMap((mount) => {
    const database =
      servers.find((one) => one.mount === mount)?.database ??
      databaseByFiles(view, spec, mount) ??
      volumeFacts?.databases.get(mount.source);
    return database === undefined ? [] : [[mount.source, database] as const];
  });
  return new Map(entries);
}

/** Says how more replicas would split a database whose volume only the image declares. */
function imageCopiesRisk(view: StoreView, { spec, before }: ServiceChange): string | undefined {
  const allowed = Math.max(1, before ? replicasAtMost(before.current.spec) : 0);
  if (replicasAtMost(spec) <= allowed || allowsCopies(spec)) return undefined;
  // The slots of a replicated service count even if it is to become global.
  for (const { name: source, target } of imageVolumesOf(view, { ...spec, mode: undefined })) {
    const database = databaseIn(view, spec, newMount({ source, target }));
    if (database !== undefined)
      return `${replicasText(spec)} would write to separate copies of the ${database} data in ${target}, a VOLUME of the image: run one replica, or set x-shoal.volumes to per-node if that is intended`;
  }
  return undefined;
}

/** True when the user has allowed several writers. */
export function isAllowed({
  spec,
  volumeFacts,
}: Pick<ServiceChange, 'spec' | 'volumeFacts'>): boolean {
  if (isJobSpec(spec) && volumeFacts?.isDeclared === false) return false;
  return allowsWriters(spec, volumeFacts?.isDeclared);
}

function sharingNotes(service: ServiceChange): readonly string[] {
  const { spec, volumeFacts } = service;
  if (replicasAtMost(spec) < 2) return [];
  const local = localMountsOf(spec).map(({ name }) => name);
  const isData = (mount: Mount): boolean =>
    isShipped(spec, mount.source)
      ? volumeFacts?.dataCopies.includes(mount.source) === true
      : local.includes(volumeOf(spec, mount));
  return commonMounts(spec)
    .filter(isData)
    .flatMap(({ source, target }) => {
      const who = replicasText(spec);
      const what = `${target} (${describeVolume(source)})`;
      const hint = isShipped(spec, source) ? '; if they only read it, mount it with :ro' : '';
      if (!hasSeparateCopies(spec)) return `${who} share ${what}, so they run on one node${hint}`;
      return isAllowed(service)
        ? []
        : `${who} do not share ${what}: each node has its own copy; set x-shoal.volumes to per-node if that is intended${hint}`;
    });
}

/** Says how several tasks of the spec would harm a database. `seen` names further databases, by source. */
function databaseRisk(
  view: StoreView,
  spec: ServiceSpec,
  seen?: ReadonlyMap<string, string>,
): string | undefined {
  if (writersAtMost(spec) < 2) return undefined;
  for (const mount of commonMounts(spec)) {
    const database = databaseIn(view, spec, mount) ?? seen?.get(mount.source);
    if (database === undefined) continue;
    const data = `the ${database} data in ${mount.target} (${describeVolume(mount.source)})`;
    if (replicasAtMost(spec) === 1)
      return `an update would run two tasks on ${data}: set the update and rollback order to stop-first, or set x-shoal.volumes to shared if that is safe`;
    return hasSeparateCopies(spec)
      ? `${replicasText(spec)} would write to separate copies of ${data}: run one replica, or set x-shoal.volumes to per-node if that is intended`
      : `${replicasText(spec)} would all write to ${data}, which can destroy it: run one replica, or set x-shoal.volumes to shared if that is safe, or to per-node for a separate copy on each node`;
  }
  return undefined;
}

/** True when `spec` harms a database in a way that `before` did not. */
function addsRisk(view: StoreView, spec: ServiceSpec, before: ServiceSpec): boolean {
  return (
    replicasAtMost(spec) > replicasAtMost(before) ||
    (replicasAtMost(spec) > 1 && hasSeparateCopies(spec) !== hasSeparateCopies(before)) ||
    databaseRisk(view, before) === undefined
  );
}

function hasSeparateCopies(spec: ServiceSpec): boolean {
  return replicasAtMost(spec) === Infinity || labelledPolicy(spec) === VolumePolicy.volumesPerNode;
}

function replicasText(spec: ServiceSpec): string {
  const count = replicasAtMost(spec);
  if (count === Infinity) return 'the tasks on all nodes';
  return `${spec.scaling === undefined ? '' : 'up to '}${count} replicas`;
}

function writersAtMost(spec: ServiceSpec): number {
  const isStartFirst = [spec.update, spec.rollback].some(
    (one) => one?.order === UpdateOrder.startFirst,
  );
  return replicasAtMost(spec) + Number(isStartFirst && !isExclusive(spec));
}
