import { asId } from '../../../common/pure/ids.ts';
import {
  Facet,
  newTaskMove,
  Table,
  TaskState,
  type PlannedMove,
} from '../../../proto/gen/objects.ts';
import { isReadyAndActive, healthOf } from '../../lifecycle/node-health.ts';
import {
  noDecision,
  placeholderId,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
  type Draft,
} from '../../store/decider.ts';
import { taskOf, type StoreEvent } from '../../store/events.ts';
import { keyPages } from '../../store/key-pages.ts';
import { asksToRebalance } from '../../specs/services/move-labels.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { scanCost } from '../slot/chunks.ts';
import { earlier, remainingMs } from '../slot/decision-time.ts';
import { createTask, putDesired, readDesired, readStatus } from '../slot/drafts.ts';
import { parseKey, serviceKey } from '../slot/keys.ts';
import { noNode, slotIn } from '../slot/slot.ts';
import type { RoomCheck } from '../update/pending-slots.ts';
import { isRebalancing, whyUnsettled } from './movable.ts';
import { nextMove, type RebalanceInput, type RebalanceStep } from './next-move.ts';
import { putPlan, putRebalance, readRebalance } from './rebalance-ops.ts';
import { whyNeverMoved } from '../../lifecycle/overlap.ts';

/** How long a node must be unchanged before an automatic rebalance moves tasks to it. */
const steadyMs = 30_000;

/** Plans the moves to the nodes `targets` that even out one service's spread. */
export type SpreadPlanner = (
  view: StoreView,
  service: ServiceRow,
  scope: { readonly targets: ReadonlySet<string>; readonly clusterMs: number },
) => readonly PlannedMove[];

/**
 * Decider that carries out a service's stored rebalance plan, and makes that plan for services with
 * `shoal.rebalance=auto`. It starts each move and records its outcome; the move decider finishes it.
 */
export class RebalanceDecider implements Decider {
  readonly name = 'rebalance';
  readonly derivedIndex = undefined;
  readonly #hasRoom: RoomCheck;
  readonly #plan: SpreadPlanner;

  constructor(hasRoom: RoomCheck, plan: SpreadPlanner) {
    this.#hasRoom = hasRoom;
    this.#plan = plan;
  }

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.nodes) {
      const isBack = isAvailable(event.after) && !isAvailable(event.before);
      return isBack ? [...this.allKeys(view)].flat() : [];
    }
    if (event.table === Table.services) {
      const isChange = event.facets.includes(Facet.status) || event.facets.includes(Facet.spec);
      return isChange && mayHaveWork(event.after) ? [serviceKey(event.key)] : [];
    }
    const task = taskOf(event);
    const service = task && view.service(task.serviceId);
    return service !== undefined && isRebalancing(service) ? [serviceKey(service.id)] : [];
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return keyPages(view.eachService(), (service) =>
      mayHaveWork(service) ? serviceKey(service.id) : undefined,
    );
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const scope = parseKey(key);
    const service = scope?.kind === 'service' ? view.service(scope.serviceId) : undefined;
    if (service === undefined || !mayHaveWork(service)) return noDecision;
    budget.spend(1 + scanCost(view.tasksOfService(service.id).length));
    const { rebalance } = service;
    if (rebalance === undefined || !isRebalancing(service)) return this.#auto(view, service, now);
    const input = { view, service, rebalance, hasRoom: this.#hasRoom };
    const step = nextMove(input, now);
    if (step.kind === 'wait') return { ...noDecision, wakeAtMs: step.wakeAtMs };
    return { sets: [draftOf(input, step, now)], wakeAtMs: undefined, more: true };
  }

  /**
   * Plans a rebalance if a node has become steady since the service's previous plan. A rebalance
   * that fails is therefore not repeated until a node changes again. One service's plan is made
   * without yielding to the leader's other work.
   */
  #auto(view: StoreView, service: ServiceRow, now: DecideTime): Decision {
    if (whyNeverMoved(view, service) !== undefined) return noDecision;
    const plannedAtMs = service.rebalance?.plannedAtMs ?? 0;
    const targets = new Set<string>();
    let isDue = false;
    let wakeAtMs: number | undefined;
    for (const { id, updatedAtMs } of view.nodes().filter(isAvailable)) {
      const waitMs = remainingMs({ sinceMs: updatedAtMs, delayMs: steadyMs }, now);
      if (waitMs > 0) wakeAtMs = earlier(wakeAtMs, now.nowMs + waitMs);
      else targets.add(id);
      isDue ||= waitMs === 0 && updatedAtMs + steadyMs > plannedAtMs;
    }
    // The periodic resync returns to a service that is not settled now.
    if (!isDue || whyUnsettled(view, service) !== undefined) return { ...noDecision, wakeAtMs };
    const moves = this.#plan(view, service, { targets, clusterMs: now.clusterMs });
    if (moves.length === 0) return { ...noDecision, wakeAtMs };
    const ops = [putPlan(service, moves, now.clusterMs)];
    const draft = { reason: 'automatic rebalance', reads: readRebalance(service), claims: [], ops };
    return { sets: [draft], wakeAtMs, more: true };
  }
}

function mayHaveWork(service: ServiceRow | undefined): boolean {
  return service !== undefined && (isRebalancing(service) || asksToRebalance(service.current.spec));
}

function isAvailable(node: NodeRow | undefined): boolean {
  return isReadyAndActive(node) && healthOf(node) === 'healthy';
}

function draftOf(
  { view, service, rebalance }: RebalanceInput,
  step: Exclude<RebalanceStep, { kind: 'wait' }>,
  { clusterMs }: DecideTime,
): Draft {
  const reads = readRebalance(service);
  const progress = putRebalance(service, { ...rebalance, moves: step.moves });
  if (step.kind === 'record') {
    // An outcome must not rest on a step of the move decider that is still in flight and may fail.
    const changed = step.moves.find((move, at) => move !== rebalance.moves[at]);
    const old = changed && view.task(asId<'task'>(changed.taskId));
    const outcome = old === undefined ? reads : [...reads, readDesired(old)];
    return { reason: 'rebalance progress', reads: outcome, claims: [], ops: [progress] };
  }
  const { task, move } = step;
  const slot = slotIn(view, service.id, { number: task.slot, nodeId: noNode });
  const desired = { state: TaskState.running };
  return {
    reason: 'rebalance',
    reads: [...reads, ...slot.tasks.map(readDesired), readStatus(task)],
    claims: [],
    ops: [
      progress,
      putDesired(task, {
        ...desired,
        move: newTaskMove({ sinceMs: clusterMs, byRebalance: true }),
      }),
      createTask({
        id: placeholderId(0),
        service,
        slot: { ...slot, nodeId: asId<'node'>(move.toNodeId) },
        clusterMs,
        desired,
      }),
    ],
  };
}
