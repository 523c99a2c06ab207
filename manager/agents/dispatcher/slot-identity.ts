// Sends a slot's host name and image volumes to its task's node, and records what the node finds.
import { isAnonymousName, volumeNameAt } from '../../../common/pure/volumes/image-volumes.ts';
import { equalBytes } from '../../../common/pure/text/bytes.ts';
import { disposableLabel } from '../../../common/pure/labels/labels.ts';
import type { Op, Read } from '../../../proto/gen/changeset.ts';
import {
  newAssignedIdentity,
  type Assignment,
  type FoundIdentity,
} from '../../../proto/gen/dispatcher.ts';
import {
  encodeSlotIdentity,
  newImageVolume,
  newSlotIdentity,
  newStoredSlot,
  Table,
  type ImageVolume,
  type SlotIdentity,
} from '../../../proto/gen/objects.ts';
import { MountType, newMount } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { nodeLocalNetworks } from '../../allocator/attachments.ts';
import {
  tasksOfSlotRow,
  disposablePaths,
  imageVolumesOfTask,
  keepsSlots,
  slotHostname,
  slotIdOf,
} from '../../volumes/rules/slots.ts';
import type { StoreEvent } from '../../store/events.ts';
import { createOp, homeOf, putOp, readOf } from '../../store/ops.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { sharesOf } from '../../specs/services/shares.ts';
import { tasksBorrowingFrom, firstHomes } from '../../volumes/rules/assigned.ts';

/** Bounds of what a node can make the managers store for a slot. */
const volumesMax = 64;
const targetLengthMax = 1024;

/** The host name that the task gets because its spec has none; empty if the engine chooses. */
export function defaultHostname(view: StoreView, task: TaskRow): string {
  const { spec } = task.revision;
  if (!keepsSlots(view, spec) || spec.task?.container?.hostname !== '') return '';
  if (sharesOf(spec).some(({ kind }) => kind === 'network')) return '';
  const isOnHost = nodeLocalNetworks(view, spec).some((row) => row.spec.driver === 'host');
  return isOnHost ? '' : slotHostname(view, spec.name, task);
}

/** Adds the slot's host name and volumes to the assignment's spec, where a node of any version finds them. */
export function withIdentity(view: StoreView, task: TaskRow, assignment: Assignment): Assignment {
  const { spec, serviceLabels } = assignment;
  if (spec?.container === undefined || !keepsSlots(view, task.revision.spec)) return assignment;
  const volumes = imageVolumesOfTask(view, task);
  const stack = serviceLabels.get(stackNamespaceLabel) ?? '';
  const volumeLabels = new Map([[stackNamespaceLabel, stack]]);
  const mounts = volumes.map(({ name: source, target }) =>
    newMount({ type: MountType.volume, source, target, volumeLabels }),
  );
  const container = {
    ...spec.container,
    hostname: spec.container.hostname || defaultHostname(view, task),
    mounts: [...spec.container.mounts, ...mounts],
  };
  const isHere = ({ name }: ImageVolume): boolean =>
    assignment.volumes.some((home) => home.name === name);
  const identity = newAssignedIdentity({
    keptPaths: volumes.map(({ target }) => target),
    disposablePaths: disposablePaths((view.service(task.serviceId)?.current ?? task.revision).spec),
    isAtHome: task.slot === 0 || volumes.every(isHere),
  });
  return { ...assignment, spec: { ...spec, container }, identity };
}

/** The tasks whose slot row or disposable paths the event changes. */
export function tasksWithNewIdentity(view: StoreView, event: StoreEvent): readonly TaskRow[] {
  if (event.table === Table.slots)
    return [
      ...tasksOfSlotRow(view, event.after),
      ...tasksBorrowingFrom(view, event.after?.identity.service ?? ''),
    ];
  if (event.table !== Table.services || event.after === undefined) return [];
  const [before, after] = [event.before, event.after].map((row) =>
    row?.current.spec.labels.get(disposableLabel),
  );
  return before === after ? [] : view.tasksOfService(event.after.id);
}

/** The change that records what a node has found for its task, with a home for each new volume. Undefined if nothing is new. */
export function identityChange(
  view: StoreView,
  task: TaskRow,
  found: FoundIdentity,
): { readonly reads: readonly Read[]; readonly ops: readonly Op[] } | undefined {
  const { spec } = task.revision;
  if (!keepsSlots(view, spec) || !speaksForSlot(view, task)) return undefined;
  const id = slotIdOf(task);
  const row = view.row(Table.slots, id);
  const stack = spec.labels.get(stackNamespaceLabel) ?? '';
  const before = row?.identity ?? newSlotIdentity({ stack, service: spec.name, slot: task.slot });
  const value = nextIdentity(view, task, found, before);
  if (equalBytes(encodeSlotIdentity(before), encodeSlotIdentity(value))) return undefined;
  const own = value.volumes.filter(({ target }) => task.slot > 0 && found.volumes.has(target));
  const homes = firstHomes(
    view,
    task,
    own.map(({ name }) => name),
  );
  const facet = { ...homeOf.slotIdentity, key: id };
  return {
    reads: [readOf(facet, row?.statusVersion ?? 0), ...homes.reads],
    ops: [
      row === undefined
        ? createOp({ kind: 'slot', value: newStoredSlot({ id, identity: value }) })
        : putOp(facet, { kind: 'slotIdentity', value }),
      ...homes.ops,
    ],
  };
}

/** Two tasks of a slot may have different images, and the newer one counts. */
function speaksForSlot(view: StoreView, task: TaskRow): boolean {
  const isNewer = (other: TaskRow): boolean =>
    other.createdAtMs > task.createdAtMs &&
    slotIdOf(other) === slotIdOf(task) &&
    isLive(other) &&
    isPlaced(other);
  return isLive(task) && !view.tasksOfSlot(task.serviceId, task.slot).some(isNewer);
}

function nextIdentity(
  view: StoreView,
  task: TaskRow,
  found: FoundIdentity,
  before: SlotIdentity,
): SlotIdentity {
  const known = new Map(before.volumes.map((one) => [one.target, one]));
  const mounted = imageVolumesOfTask(view, task);
  for (const one of mounted) known.set(one.target, { ...one, isDeclared: false });
  for (const [target, own] of found.volumes) {
    if (target.length > targetLengthMax || (known.size >= volumesMax && !known.has(target)))
      continue;
    // A node must not be able to attach another service's data to the slot.
    const isInherited = isAnonymousName(own) && view.row(Table.volumes, own) === undefined;
    const name =
      isInherited && !isInUse(view, task, known.get(target))
        ? own
        : (known.get(target)?.name ?? volumeNameAt(`${before.service}.${task.slot}`, target));
    known.set(target, newImageVolume({ target, name, isDeclared: true }));
  }
  const volumes = [...known.values()];
  // The engine's default is the container's short id.
  const hasOwnName = /^[\da-f]{12}$/.test(found.hostname) && defaultHostname(view, task) !== '';
  const hostname = hasOwnName ? found.hostname : before.hostname;
  return {
    ...before,
    hostname,
    volumes,
    sinceMs: mounted.length === 0 && found.volumes.size > 0 ? task.createdAtMs : before.sinceMs,
    isInherited: hostname !== '' || volumes.some(({ name }) => isAnonymousName(name)),
  };
}

/** True while an older task runs on the slot's volume, as when a release that made the path disposable is rolled back. */
function isInUse(view: StoreView, task: TaskRow, volume: ImageVolume | undefined): boolean {
  if (volume === undefined) return false;
  const tasks = tasksOfSlotRow(view, view.row(Table.slots, slotIdOf(task)));
  return tasks.some((other) => other.id !== task.id && isLive(other) && other.runningSinceMs > 0);
}
