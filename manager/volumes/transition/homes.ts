// Whether a service can run where its data is.
import { shellQuote } from '../../../common/pure/shell-quote.ts';
import { homeName, homeNode, nodeRefOf } from '../rules/copies.ts';
import {
  firstSlotOf,
  isBound,
  usesOfNextTask,
  needsHome,
  usesOfTask,
  usesUnder,
} from '../rules/mounts.ts';
import { describeVolume } from '../rules/policy.ts';
import { volumeRow } from '../rules/users.ts';
import { nodeNameOf } from '../../reports/timeline/names.ts';
import { isLive, isPlaced, isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import {
  declaredPaths,
  membersOf,
  type Finding,
  type ServiceChange,
  type Transition,
} from './transition.ts';
import { nodeMatcher } from '../../specs/constraint.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { splitHold } from '../rules/gate.ts';
import { holdText } from '../rules/holds.ts';
import { formerVolumesOfSlot } from '../rules/slots.ts';
import { isTranslated, replicasAtMost } from '../rules/writers.ts';

/** Refuses a policy that would silently take a running task from its own copy to the home's. */
export function* awayFromHome(transition: Transition): Iterable<Finding> {
  for (const change of membersOf(transition)) yield* ownCopies(transition.view, change);
}

function* ownCopies(
  view: StoreView,
  { name: service, action, spec, before: row }: ServiceChange,
): Iterable<Finding> {
  if (row === undefined || action === 'replace' || spec.volumes === undefined) return;
  // The first replica of such a service is at the home already, and the warning about its other replicas asks for the label.
  if (firstSlotOf(row.current.spec) !== undefined) return;
  for (const task of view.tasksOfService(row.id).filter((one) => isLive(one) && isPlaced(one))) {
    const own = usesOfTask(view, task).filter(({ bond }) => bond === 'per-node');
    for (const { name } of usesUnder(task, spec).filter(needsHome)) {
      const volume = volumeRow(view, name);
      const isAway = volume !== undefined && volume.home.nodeId !== task.nodeId;
      if (!isAway || !own.some((use) => use.name === name)) continue;
      const [here, home] = [nodeNameOf(view, task.nodeId), homeName(view, volume)];
      const text = `the service runs on ${here}, but the home of ${describeVolume(name)} is ${home}: to use the copy on ${here}, first run "shoal volume adopt ${shellQuote(name)} ${nodeRefOf(view, task.nodeId)}"; to use the one on ${home}, first scale the service to 0`;
      yield { effect: 'refuse', service, text };
      return;
    }
  }
}

/** Refuses to stop a task whose successor would need volumes of two nodes. */
export function* splitHomes(transition: Transition): Iterable<Finding> {
  const { view } = transition;
  for (const { name: service, id, spec, before, restarts } of membersOf(transition)) {
    if (!before || !restarts || !isTranslated(spec) || replicasAtMost(spec) === 0) continue;
    const declared = declaredPaths(transition, spec) ?? [];
    const suits = nodeMatcher(spec.task?.placement?.constraints ?? []);
    // New constraints move a volume off its home.
    const stays = (row: VolumeRow): boolean => {
      const node = homeNode(view, row);
      return node === undefined || suits(node);
    };
    for (const { slot, nodeId } of view
      .tasksOfService(before.id)
      .filter((one) => isLive(one) && isUp(one))) {
      const rows = [
        ...usesOfNextTask(view, { serviceId: id, spec, slot }).filter(isBound),
        ...formerVolumesOfSlot(view, spec, slot).filter(({ target }) => declared.includes(target)),
      ]
        .flatMap(({ name }) => volumeRow(view, name) ?? [])
        .filter(stays);
      const isAway = ({ home }: VolumeRow): number => Number(home.nodeId !== nodeId);
      const hold = splitHold(
        view,
        rows.toSorted((left, right) => isAway(left) - isAway(right)),
      );
      if (hold === undefined) continue;
      yield { effect: 'refuse', service, text: holdText(hold) };
      break;
    }
  }
}
