// Whether a service can run where its data is.
import { shellQuote } from '../../../common/pure/shell-quote.ts';
import { homeName, nodeRefOf } from '../rules/copies.ts';
import { firstSlotOf, needsHome, usesOfTask, usesUnder } from '../rules/mounts.ts';
import { describeVolume } from '../rules/policy.ts';
import { volumeRow } from '../rules/users.ts';
import { nodeNameOf } from '../../reports/timeline/names.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { membersOf, type Finding, type ServiceChange, type Transition } from './transition.ts';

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
