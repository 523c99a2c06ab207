// Whether a service can run where its data is.
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { nodeNameOf, nodeRefOf } from '../../specs/nodes/names.ts';
import { homeName, homeNode } from '../rules/copies.ts';
import {
  firstSlotOf,
  isBound,
  mainSlotOf,
  usesOfNextTask,
  needsHome,
  usesOfTask,
  usesUnder,
} from '../rules/mounts.ts';
import { describeVolume } from '../rules/policy.ts';
import { volumeRow } from '../rules/users.ts';
import { isLive, isPlaced, isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import {
  declaredPaths,
  membersOf,
  type DataFinding,
  type ServiceChange,
  type Transition,
} from './transition.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { begunOperation } from '../rules/changes.ts';
import { splitHold, staysAtHome } from '../rules/gate.ts';
import { isOpen } from '../rules/groups/group-member.ts';
import { holdText } from '../rules/holds.ts';
import { formerVolumesOfSlot } from '../rules/slots.ts';
import { isTranslated, replicasAtMost } from '../rules/databases/writers.ts';

/** Slots of one service that are checked before they run. */
const slotsMax = 1000;

/** Refuses a policy that would silently take a running task from its own copy to the home's. */
export function* awayFromHome(transition: Transition): Iterable<DataFinding> {
  for (const change of membersOf(transition)) yield* ownCopies(transition.view, change);
}

function* ownCopies(
  view: StoreView,
  { name: service, action, spec, before: row }: ServiceChange,
): Iterable<DataFinding> {
  if (row === undefined || action === 'replace' || spec.volumes === undefined) return;
  // The first replica of such a service is at the home already, and the warning about its other replicas asks for the label.
  if (firstSlotOf(row.current.spec) !== undefined) return;
  for (const task of view.tasksOfService(row.id).filter((one) => isLive(one) && isPlaced(one))) {
    const own = usesOfTask(view, task).filter(({ bond }) => bond === 'per-node');
    for (const { name } of usesUnder(task, spec).filter(needsHome)) {
      const volume = volumeRow(view, name);
      const isAway = volume !== undefined && volume.home.nodeId !== task.nodeId;
      if (!isAway || !own.some((use) => use.name === name)) continue;
      const here = nodeNameOf(view, task.nodeId);
      const home = homeName(view, volume);
      const text = `the service runs on ${here}, but the home of ${describeVolume(name)} is ${home}: to use the copy on ${here}, first run "shoal volume adopt ${shellQuote(name)} ${nodeRefOf(view, task.nodeId)}"; to use the one on ${home}, first scale the service to 0`;
      yield { effect: 'refuse', service, text };
      return;
    }
  }
}

/** Refuses a spec whose tasks would need volumes of two nodes. */
export function* splitHomes(transition: Transition): Iterable<DataFinding> {
  const { view } = transition;
  /** For each new volume, a volume that its first user ties it to. */
  const beside = new Map<string, VolumeRow>();
  for (const change of membersOf(transition)) {
    const { name: service, id, spec, restarts } = change;
    if (!restarts || !isTranslated(spec) || replicasAtMost(spec) === 0) continue;
    const declared = declaredPaths(transition, spec) ?? [];
    for (const [slot, nodeId] of slotsToStart(transition, change)) {
      const names = [
        ...usesOfNextTask(view, { serviceId: id, spec, slot }).filter(isBound),
        ...formerVolumesOfSlot(view, spec, slot).filter(({ target }) => declared.includes(target)),
      ].map(({ name }) => name);
      // The first volume stays, so its home is the task's node, or else a node that takes a move.
      const isAway = (row: VolumeRow): number =>
        Number(nodeId ? row.home.nodeId !== nodeId : !isOpen(homeNode(view, row)));
      const rows = names
        .flatMap((name) => volumeRow(view, name) ?? beside.get(name) ?? [])
        // A slot without a running task loses nothing while it waits for a move.
        .filter((row) => staysAtHome(view, row, spec) && (nodeId !== '' || !isChangingHome(row)))
        .toSorted((left, right) => isAway(left) - isAway(right));
      for (const name of names) if (rows[0] && !beside.has(name)) beside.set(name, rows[0]);
      const hold = splitHold(view, rows);
      if (hold === undefined) continue;
      yield { effect: 'refuse', service, text: holdText(hold) };
      break;
    }
  }
}

function isChangingHome(row: VolumeRow): boolean {
  const to = begunOperation(row)?.toNodeId ?? '';
  return to !== '' && to !== row.home.nodeId;
}

/**
 * Lists the slots that get a new task, each with the node of its running task, or else no text. As in
 * swarm mode, an `update` may leave a task pending, so only its running tasks count.
 */
function slotsToStart(
  { view, kind }: Transition,
  { before, spec }: ServiceChange,
): ReadonlyMap<number, string> {
  const live = before ? view.tasksOfService(before.id).filter(isLive) : [];
  const slots = new Map<number, string>(live.filter(isUp).map((one) => [one.slot, one.nodeId]));
  const mode = spec.mode?.mode;
  if (kind === 'update' || mode?.kind.startsWith('global')) return slots;
  const count = mode?.kind === 'replicated' ? Math.min(mode.value.replicas, slotsMax) : 1;
  const lowest = Array.from({ length: count }, (_, index) => index + 1);
  const kept =
    mode?.kind === 'replicatedJob'
      ? [0]
      : [mainSlotOf(view, spec), ...live.map(({ slot }) => slot)];
  for (const slot of [...kept, ...lowest])
    if (slots.size < count && !slots.has(slot)) slots.set(slot, '');
  return slots;
}
