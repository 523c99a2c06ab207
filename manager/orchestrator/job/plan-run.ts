import { TaskState } from '../../../proto/gen/objects.ts';
import { NodeAvailability, type ReplicatedJobMode } from '../../../proto/gen/specs.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { planNode } from '../global/plan-node.ts';
import { shouldRestart } from '../restart/policy.ts';
import { Freshness } from '../slot/freshness.ts';
import { isWanted, noNode, type Slot, slotsOfNodes } from '../slot/slot.ts';

/** One run of a job. */
export interface RunInput {
  readonly view: StoreView;
  readonly service: ServiceRow;
  /** The run's tasks. */
  readonly tasks: readonly TaskRow[];
}

/** The progress of a run, counted in slots, and the steps that advance it. */
export interface RunPlan {
  readonly completed: number;
  readonly total: number;
  /** True when no slot is in progress and none is left to start. */
  readonly isOver: boolean;
  /** The slots that get a task now. `isWaiting` is true while an earlier task of the slot stops. */
  readonly starts: Iterable<{ readonly slot: Slot; readonly isWaiting: boolean }>;
  /** The tasks of a global job whose node may no longer run them. */
  readonly stops: readonly { readonly task: TaskRow; readonly to: TaskState }[];
}

/**
 * Plans one run. The restart decider retries failed tasks. A slot that it has given up counts as
 * failed and gets no further task, so the restart policy's limits are exact.
 */
export function planRun(input: RunInput): RunPlan {
  const mode = input.service.current.spec.mode?.mode;
  return mode?.kind === 'replicatedJob' ? planReplicated(input, mode.value) : planGlobal(input);
}

/** The state of a slot is the highest among its tasks. */
const Outcome = { givenUp: 1, complete: 2, active: 3 } as const;

/** A failed task stays active until the restart decider has replaced it or given it up. */
function outcomeOf(task: TaskRow): number {
  if (task.reportedState === TaskState.complete) return Outcome.complete;
  return isWanted(task) ? Outcome.active : Outcome.givenUp;
}

function planReplicated({ tasks }: RunInput, mode: ReplicatedJobMode): RunPlan {
  const slots = new Map<number, number>();
  for (const task of tasks) {
    slots.set(task.slot, Math.max(slots.get(task.slot) ?? 0, outcomeOf(task)));
  }
  const outcomes = [...slots.values()];
  const active = outcomes.filter((outcome) => outcome === Outcome.active).length;
  const left = Math.max(0, mode.totalCompletions - slots.size);
  return {
    completed: outcomes.filter((outcome) => outcome === Outcome.complete).length,
    // An update of a cron job may lower the total below the number of slots already started.
    total: slots.size + left,
    isOver: active + left === 0,
    starts: lowestFree(slots, Math.min(left, mode.maxConcurrent - active)),
    stops: [],
  };
}

function* lowestFree(used: ReadonlyMap<number, number>, count: number): RunPlan['starts'] {
  for (let number = 1, found = 0; found < count; number += 1) {
    if (used.has(number)) continue;
    found += 1;
    yield { slot: { number, nodeId: noNode, tasks: [] }, isWaiting: false };
  }
}

/** A node that cannot run the job counts only if its task has completed or failed for good. */
function planGlobal({ view, service, tasks }: RunInput): RunPlan {
  const slots = slotsOfNodes(view, tasks);
  const matches = nodeMatcher(service.current.spec.task?.placement?.constraints ?? []);
  const freshness = new Freshness(view, service);
  const counts = { active: 0, complete: 0, failed: 0, missing: 0 };
  const starts: { slot: Slot; isWaiting: boolean }[] = [];
  const stops: RunPlan['stops'][number][] = [];
  for (const slot of slots) {
    const node = view.node(slot.nodeId);
    // A pause has no end, so a task that waits for it would hold up the schedule.
    const isSkipped =
      node?.spec.availability === NodeAvailability.pause && isScheduled(service.current.spec);
    const waiting = slot.tasks.filter((task) => isSkipped && isWanted(task) && !isPlaced(task));
    stops.push(...waiting.map((task) => ({ task, to: TaskState.shutdown })));
    const state = nodeSlotState(slot, isSkipped);
    if (node !== undefined || state === 'active') counts[state] += 1;
    if (node !== undefined && (state === 'complete' || state === 'failed')) continue;
    if (waiting.length > 0) continue;
    const step = planNode({ view, service, node, slot, matches, freshness });
    if (step.kind === 'create') starts.push({ slot, isWaiting: step.isWaiting });
    if (step.kind === 'stop') stops.push(...step.tasks.map((task) => ({ task, to: step.to })));
  }
  const open = counts.active + starts.length;
  const total = open + counts.complete + counts.failed;
  // A run without any eligible node waits for one.
  return { completed: counts.complete, total, isOver: open === 0 && total > 0, starts, stops };
}

/** `missing` also covers a task that was interrupted and runs again when its node returns. */
function nodeSlotState(
  slot: Slot,
  isSkipped: boolean,
): 'active' | 'complete' | 'failed' | 'missing' {
  const outcome = Math.max(...slot.tasks.map(outcomeOf));
  if (outcome === Outcome.active) return 'active';
  if (outcome === Outcome.complete) return 'complete';
  if (isSkipped && slot.tasks.some(isPlaced)) return 'failed';
  const newest = slot.tasks.at(-1);
  if (newest === undefined || !isPlaced(newest)) return 'missing';
  return shouldRestart(slot, newest, newest.appliedAtMs) ? 'missing' : 'failed';
}
