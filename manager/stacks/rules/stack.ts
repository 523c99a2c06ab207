// Reads and writes of a stack's rows.
import { asId } from '../../../common/pure/ids.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import type { Op, Read } from '../../../proto/gen/changeset.ts';
import {
  CheckpointState,
  newReleaseStep,
  PartAction,
  ReleaseState,
  Table,
  type Checkpoint,
  type Release,
  type StackReleases,
  type StepState,
  DataPhase,
} from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { homeOf, putOp, readOf } from '../../store/ops.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { releaseKey, type PartRow, type StackRow, stackKey } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { ShoalError } from '../../../common/pure/errors.ts';

/** Marks the networks, secrets and configs that are removed when no kept release uses them. */
export const managedLabel = 'shoal.stack.managed';

/** Successful releases that keep their specs: the current one, and five to roll back to. */
const releasesKept = 6;
/** Other releases that stay in the history. */
const releasesListed = 20;

/** @throws ShoalError `invalidArgument` */
export function checkStackName(stack: string): void {
  if (!/^[a-z\d][\w.-]{0,127}$/i.test(stack)) {
    const rule =
      'at most 128 letters, digits and the characters _ . -, and starts with a letter or digit';
    throw new ShoalError('invalidArgument', `invalid stack name: a name has ${rule}`);
  }
}

/** The stack to which an object belongs, or an empty text. */
export function stackOf({ labels }: { readonly labels: ReadonlyMap<string, string> }): string {
  return labels.get(stackNamespaceLabel) ?? '';
}

/** The stack's services without its one-offs, which belong to no release. */
export function servicesOfStack(view: StoreView, stack: string): readonly ServiceRow[] {
  return view.rowsBy(Table.services, stackKey(stack)).filter(({ current }) => !current.spec.oneOff);
}

export function oneOffsOfStack(view: StoreView, stack: string): readonly ServiceRow[] {
  return view.rowsBy(Table.services, stackKey(stack)).filter(({ current }) => current.spec.oneOff);
}

/** The tasks that the stack's removed services have left. */
export function tasksOfRemoved(view: StoreView, stack: string): readonly TaskRow[] {
  return [...view.servicesWithTasks()]
    .filter((id) => view.row(Table.services, id) === undefined)
    .flatMap((id) => view.tasksOfService(id))
    .filter(({ revision }) => stackOf(revision.spec) === stack);
}

/** A service's name in the Compose file, as far as its name in the cluster tells. */
export function shortName(stack: string, { name }: ServiceSpec): string {
  return name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;
}

/** The parts of a release, each after those that it depends on. */
export function partsOf(view: StoreView, { id }: Release): readonly PartRow[] {
  return view.rowsBy(Table.releaseParts, releaseKey(id));
}

/** False for a service that the release's request lacked. */
export function isMember({ spec: { action } }: PartRow): boolean {
  return action !== PartAction.partRemove && action !== PartAction.partOrphan;
}

export function isChanged({ spec: { action } }: PartRow): boolean {
  return action !== PartAction.partUnchanged && action !== PartAction.partOrphan;
}

/** The pruned services that must go before `part` is written, because it takes over their port, route or data. */
export function predecessorsOf(parts: readonly PartRow[], part: PartRow): readonly PartRow[] {
  return parts.filter(
    ({ spec }) =>
      spec.action === PartAction.partRemove &&
      spec.dependsOn.some(({ name }) => name === part.spec.name),
  );
}

/** Finds a part's service by name, because a change of the mode gives it another id. */
export function serviceOfPart(view: StoreView, { spec }: PartRow): ServiceRow | undefined {
  const id = view.claimOwner('service-name', spec.service?.name.toLowerCase() ?? '');
  const row = id === undefined ? undefined : view.service(asId<'service'>(id));
  return row !== undefined && stackOf(row.current.spec) === spec.stack ? row : undefined;
}

/** A release that only takes a checkpoint counts while it runs. */
export function latestRelease(stack: StackRow | undefined): Release | undefined {
  return stack?.releases.history.findLast((one) => !one.isCheckpointOnly || one.endedAtMs === 0);
}

export function activeRelease(stack: StackRow | undefined): Release | undefined {
  const latest = latestRelease(stack);
  return latest?.endedAtMs === 0 ? latest : undefined;
}

/** The successful release that the stack runs. Undefined if a later one has left something behind. */
export function currentRelease(stack: StackRow | undefined): Release | undefined {
  const last = stack?.releases.history.findLast(
    (one) =>
      one.endedAtMs > 0 && !one.isCheckpointOnly && one.state !== ReleaseState.releaseRolledBack,
  );
  return last?.state === ReleaseState.releaseSucceeded && !last.isRemoved ? last : undefined;
}

/** True if the release has succeeded, and has done more than take a checkpoint. */
export function isGoodVersion({ state, isCheckpointOnly }: Release): boolean {
  return state === ReleaseState.releaseSucceeded && !isCheckpointOnly;
}

/** The releases to which a rollback can return, oldest first. */
export function keptReleases(releases: StackReleases): readonly Release[] {
  const pinned = keptCheckpoints(releases).map(({ checkpoint }) => checkpoint.release);
  return releases.history
    .filter((one) => isGoodVersion(one) && !one.isRemoved)
    .filter(({ number }, at, { length }) => at >= length - releasesKept || pinned.includes(number));
}

/** The default of a rollback. The release for a one-off never is: a return to it would remove or skip the application. */
export function previousRelease(view: StoreView, stack: StackRow): Release | undefined {
  // After a release that only waited for a one-off's dependencies, the stack still runs the one before it.
  const history = stack.releases.history.filter(
    (one) => !one.isForOneOff || one.failure !== undefined || partsOf(view, one).some(isChanged),
  );
  const current = currentRelease({ ...stack, releases: { ...stack.releases, history } });
  return keptReleases(stack.releases).findLast((one) => one !== current && !one.isForOneOff);
}

/** The history, or what the stack's removal has left of it. */
export function allReleases(releases: StackReleases | undefined): readonly Release[] {
  return releases ? [...releases.removed, ...releases.history] : [];
}

export function lastNumberOf(releases: StackReleases): number {
  return Math.max(releases.lastNumber, allReleases(releases).at(-1)?.number ?? 0);
}

function isLapsed({ isRemoved, heldUntilMs }: Release): boolean {
  return isRemoved && heldUntilMs === 0;
}

/** The data rollbacks that an undo or a repetition may refer to. */
export function lastRollbacks(releases: StackReleases): readonly Release[] {
  const all = allReleases(releases).filter((one) => one.data?.stoppedAtMs && !isLapsed(one));
  const swapped = all.findLast(({ data }) => data?.phase === DataPhase.dataSwapped);
  const undoable = all.findLast(({ data }) => data?.formerRelease);
  return all.filter((one) => [swapped, undoable, all.at(-1)].includes(one));
}

/** The last release that has succeeded on the stack's data, also before a removal. */
export function lastGood(releases: StackReleases): Release | undefined {
  const last = allReleases(releases).findLast(isGoodVersion);
  const isPinned = keptCheckpoints(releases).some((one) => one.checkpoint.release === last?.number);
  return last && (isPinned || !isLapsed(last)) ? last : undefined;
}

/** The releases to which a data rollback can return. Unlike `keptReleases`, they outlast the stack's removal. */
export function heldReleases(releases: StackReleases): readonly Release[] {
  const numbers = [
    lastGood(releases)?.number,
    ...keptCheckpoints(releases).map(({ checkpoint }) => checkpoint.release),
    ...lastRollbacks(releases).flatMap((one) => [one.data?.formerRelease, one.rollbackTo]),
  ];
  return allReleases(releases).filter(({ number }) => numbers.includes(number));
}

export type Checkpointed = Release & { readonly checkpoint: Checkpoint };

/** The releases for which nodes keep copies, oldest first. */
export function withCopies(releases: StackReleases): readonly Checkpointed[] {
  return allReleases(releases).filter(
    (one): one is Checkpointed => one.checkpoint?.state === CheckpointState.checkpointKept,
  );
}

/** The releases that keep a checkpoint of the stack's own data, oldest first. */
export function keptCheckpoints(releases: StackReleases): readonly Checkpointed[] {
  return withCopies(releases).filter(({ checkpoint }) => checkpoint.sourceStack === '');
}

/** Every spec that a release, or the rollback of one, may still write. What they refer to must not be pruned. */
export function keptSpecs(
  view: StoreView,
  { withRemoved = true }: { readonly withRemoved?: boolean } = {},
): readonly ServiceSpec[] {
  const all = view.rows(Table.stacks).flatMap(({ releases }) => allReleases(releases));
  const removed = new Set(all.filter(({ isRemoved }) => isRemoved).map(({ id }) => id));
  return view.rows(Table.releaseParts).flatMap((part) => {
    if (!withRemoved && removed.has(part.spec.releaseId)) return [];
    const isActive =
      activeRelease(view.row(Table.stacks, part.spec.stack))?.id === part.spec.releaseId;
    return [part.spec.service ?? [], (isActive && part.before) || []].flat();
  });
}

/** Precondition: no release of the stack has started or changed its state. */
export function readReleases({ id, lifecycleVersion }: StackRow): Read {
  return readOf({ ...homeOf.stackReleases, key: id }, lifecycleVersion);
}

export function putReleases({ id, releases }: StackRow, change: Partial<StackReleases>): Op {
  const value = { ...releases, ...change };
  const present = { ...value, removed: [] };
  const kept = [...keptReleases(present), ...withCopies(present), ...heldReleases(present)];
  const listed = new Set([...kept, ...value.history.slice(-releasesListed)]);
  return putOp(
    { ...homeOf.stackReleases, key: id },
    { kind: 'stackReleases', value: { ...value, history: [...listed].toSorted(byNumber) } },
  );
}

/** Replaces the release in the history that has the id of `release`. */
export function putRelease(stack: StackRow, release: Release, more?: Partial<StackReleases>): Op {
  const { history, removed } = stack.releases;
  const replace = (old: Release): Release => (old.id === release.id ? release : old);
  const lists = { history: history.map(replace), removed: removed.map(replace) };
  return putReleases(stack, { ...more, ...lists });
}

/** Precondition: the part's step is as the decider saw it. The control loop thus waits for a step in flight. */
export function readStep({ id, statusVersion }: PartRow): Read {
  return readOf({ ...homeOf.releaseStep, key: id }, statusVersion);
}

export function putStep({ id }: PartRow, state: StepState, error = ''): Op {
  const value = newReleaseStep({ state, error });
  return putOp({ ...homeOf.releaseStep, key: id }, { kind: 'releaseStep', value });
}

export function releaseTitle(stack: string, { number }: Release): string {
  return reasonAs('releaseProgress', number, stack, '');
}

function byNumber(left: Release, right: Release): number {
  return left.number - right.number;
}
