// A node's recovery and a drain stop many tasks at once. Each is one cause for the tasks that have not failed by themselves.
import { mapInSteps, type Steps } from '../../../common/pure/steps.ts';
import { counted } from '../../../common/pure/text/phrases.ts';
import { RestartPhase, TaskState } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { startAdvancedAtMs } from '../../lifecycle/start-progress.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import { lastExitOf, wasInterrupted } from '../../specs/tasks/exits.ts';
import { asksForReboot } from '../../specs/nodes/reboot.ts';
import { endedByItself, isWell } from '../../specs/tasks/serving.ts';
import { predecessorOf, slotTasks } from '../../specs/tasks/succession.ts';
import { awaitsEngine, isDown } from '../../store/node-status.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { volumeHoldOf } from '../../volumes/rules/gate.ts';
import { nodeSubject, type Finding, type ProblemSources } from './finding.ts';

/** A task that has not advanced for this long is a problem of its own. The node's waits for dependencies are shorter. */
const stallMs = 120_000;

export function* transitionFindings(sources: ProblemSources): Steps<readonly Finding[]> {
  const found = yield* mapInSteps(sources.view.nodes(), (node) =>
    isDown(node) || awaitsEngine(node.status) || asksForReboot(node.spec)
      ? []
      : [recovery(sources, node) ?? [], drain(sources, node) ?? []].flat(),
  );
  return found.flat();
}

function recovery({ view, nowMs }: ProblemSources, node: NodeRow): Finding | undefined {
  const own = view.tasksOfNode(node.id);
  const hit = own.filter(wasInterrupted);
  const returning = hit.flatMap((task) =>
    task.desiredState <= TaskState.running ? task : replacementsOf(view, task),
  );
  if (returning.length === 0) return undefined;
  const up = own.filter((task) => isLive(task) && isWell(task));
  // The exits may have been reported long before the node's return.
  const progressMs = Math.max(
    up.length === 0 ? node.updatedAtMs : 0,
    ...[...hit, ...returning].map(changedAtMs),
    ...up
      .filter((task) => wasInterrupted(lastExitOf(task) ?? predecessorOf(view, task) ?? task))
      .map(changedAtMs),
  );
  const pending = returning.filter((task) => {
    const hasStarted = task.restart?.phase === RestartPhase.restartStarting;
    return !isBlocked(task) && nowMs - (hasStarted ? changedAtMs(task) : progressMs) < stallMs;
  });
  if (pending.length === 0) return undefined;
  const total = new Set([...own.filter(isLive), ...pending]).size;
  return {
    kind: 'node-recovering',
    subject: nodeSubject(node),
    cause: `node ${nodeName(node)} is recovering from a restart of its engine or machine: it runs ${up.length} of ${counted(total, 'task')}`,
    remedy: 'wait: the tasks start by themselves, dependencies first',
    sinceMs: Math.min(...pending.map((task) => lastExitOf(task)?.appliedAtMs ?? task.updatedAtMs)),
    taskIds: pending.map(({ id }) => id),
  };
}

function drain({ view, nowMs }: ProblemSources, node: NodeRow): Finding | undefined {
  if (node.spec.availability !== NodeAvailability.drain) return undefined;
  const own = view.tasksOfNode(node.id);
  const pending = own
    .filter((task) => !endedByItself(task))
    .flatMap((task) => replacementsOf(view, task))
    .filter((task) => {
      if (!isPlaced(task)) return true;
      const sinceMs = changedAtMs(task) || task.updatedAtMs;
      const pullMs = task.reportedState === TaskState.preparing ? startAdvancedAtMs(task) : 0;
      return !isBlocked(task) && nowMs - Math.max(sinceMs, pullMs) < stallMs;
    });
  if (pending.length === 0) return undefined;
  const unplaced = pending.filter(
    (task) => !isPlaced(task) && volumeHoldOf(view, task)?.kind !== 'transient',
  ).length;
  const lack = unplaced === 0 ? '' : `, ${unplaced} without another node`;
  return {
    kind: 'node-draining',
    subject: nodeSubject(node),
    cause: `node ${nodeName(node)} is being drained: ${counted(own.filter(isLive).length, 'task')} still on it, ${pending.length - unplaced} moving${lack}`,
    remedy:
      unplaced === 0
        ? 'wait: the tasks start by themselves on other nodes'
        : `let those tasks run elsewhere, or end the drain with "shoal node update --availability active ${nodeRef(view, node)}"`,
    sinceMs: Math.min(...pending.map(({ createdAtMs }) => createdAtMs)),
    taskIds: pending.map(({ id }) => id),
  };
}

/** The task's direct successor, until that runs or fails. An update answers for its own tasks. */
function replacementsOf(view: StoreView, old: TaskRow): readonly TaskRow[] {
  return slotTasks(view, old).filter(
    (task) =>
      isLive(task) &&
      task.runningSinceMs === 0 &&
      task.error === '' &&
      !task.byUpdate &&
      predecessorOf(view, task)?.id === old.id,
  );
}

function isBlocked({ restart, readiness }: TaskRow): boolean {
  return restart?.isBlocked === true || readiness?.isLasting === true;
}

/** When the task's state last changed. The output of a health check moves only `appliedAtMs`, and the node's clock may be ahead. */
function changedAtMs({ appliedAtMs, timestampMs }: TaskRow): number {
  return Math.min(appliedAtMs, timestampMs);
}
