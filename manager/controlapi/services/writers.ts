// Keeps a second task off the database of a deployed service.
import { ShoalError } from '../../../common/pure/errors.ts';
import { newMount, UpdateOrder, VolumePolicy, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { databaseHold } from '../../volumes/rules/extra-replicas.ts';
import { holdText } from '../../volumes/rules/holds.ts';
import { firstSlotOf, isExclusive } from '../../volumes/rules/mounts.ts';
import { describeVolume, labelledPolicy } from '../../volumes/rules/policy.ts';
import { imageVolumesOf } from '../../volumes/rules/slots.ts';
import {
  allowsCopies,
  allowsWriters,
  commonMounts,
  databaseIn,
  isTranslated,
  mayBeDefault,
  replicasAtMost,
} from '../../volumes/rules/writers.ts';
import { hasFeature } from '../../store/levels.ts';
import type { StoreView } from '../../store/view.ts';

export interface WriterAdmission {
  /** For a release, whose plan checks the writers itself: whether the project sets the volume policy. */
  readonly declaresPolicy?: boolean | undefined;
}

/** Records that the user has chosen the policy. Outside a plan, a change of the label is that choice. */
export function withDeclaredPolicy(
  view: StoreView,
  spec: ServiceSpec,
  current: ServiceSpec | undefined,
  declaresPolicy: boolean | undefined,
): ServiceSpec {
  if (!spec.volumes || !mayBeDefault(spec) || !hasFeature(view, 'singleWriters')) return spec;
  const isKept = current !== undefined && labelledPolicy(current) === labelledPolicy(spec);
  const isDeclared = declaresPolicy ?? (!isKept || allowsWriters(current));
  return { ...spec, volumes: { ...spec.volumes, isDeclared } };
}

/** Says how several tasks of the spec would harm a database. `seen` names the databases in the project's files, by volume. */
export function databaseRisk(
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
export function addsRisk(view: StoreView, spec: ServiceSpec, before: ServiceSpec): boolean {
  return (
    replicasAtMost(spec) > replicasAtMost(before) ||
    (replicasAtMost(spec) > 1 && hasSeparateCopies(spec) !== hasSeparateCopies(before)) ||
    databaseRisk(view, before) === undefined
  );
}

/** Refuses an update of a deployed service that its plan would refuse. @throws ShoalError `failedPrecondition` */
export function checkWriters(view: StoreView, spec: ServiceSpec, before: ServiceSpec): void {
  const isChosen =
    labelledPolicy(spec) !== labelledPolicy(before) && !hasFeature(view, 'singleWriters');
  if (!isTranslated(spec) || allowsWriters(spec, isChosen || undefined)) return;
  const risk = databaseRisk(view, spec);
  if (risk !== undefined && addsRisk(view, spec, before))
    throw new ShoalError('failedPrecondition', risk);
}

/** Refuses more replicas of a database whose volume only the image declares. @throws ShoalError `failedPrecondition` */
export function checkImageWriters(
  view: StoreView,
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
): void {
  const allowed = Math.max(1, before ? replicasAtMost(before) : 0);
  if (replicasAtMost(spec) <= allowed || allowsCopies(spec)) return;
  // The slots of a replicated service count even if it is to become global.
  for (const { name: source, target } of imageVolumesOf(view, { ...spec, mode: undefined })) {
    const database = databaseIn(view, spec, newMount({ source, target }));
    if (database === undefined) continue;
    throw new ShoalError(
      'failedPrecondition',
      `${replicasText(spec)} would write to separate copies of the ${database} data in ${target}, a VOLUME of the image: run one replica, or set x-shoal.volumes to per-node if that is intended`,
    );
  }
}

/** Warns that the extra replicas of a database stay pending. */
export function pendingReplicaWarning(view: StoreView, spec: ServiceSpec): string | undefined {
  if (firstSlotOf(spec) === undefined || !hasFeature(view, 'singleWriters')) return undefined;
  const hold = databaseHold(view, spec);
  return hold && holdText(hold);
}

export function hasSeparateCopies(spec: ServiceSpec): boolean {
  return replicasAtMost(spec) === Infinity || labelledPolicy(spec) === VolumePolicy.volumesPerNode;
}

export function replicasText(spec: ServiceSpec): string {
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
