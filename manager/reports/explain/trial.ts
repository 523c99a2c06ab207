import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { Candidate } from '../../scheduler/candidate.ts';
import type { Demand, Filter, Offer } from '../../scheduler/filters/filter.ts';
import { FilterPipeline } from '../../scheduler/filters/pipeline.ts';
import { noLoad, withTasks, type NodeLoad } from '../../scheduler/node-index.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import { isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';

/** The tasks that occupy a node, and what they use. */
export interface Occupancy {
  readonly tasks: readonly TaskRow[];
  readonly load: NodeLoad;
}

/** A trial placement of one task on one node. `spec` and `node` may be edited copies. */
export interface Trial extends Occupancy {
  readonly view: StoreView;
  readonly node: NodeRow;
  readonly spec: ServiceSpec;
  readonly demand: Demand;
}

/** Counts what the scheduler counts: every assigned task that has not ended. */
export function occupancyOf(view: StoreView, { id }: NodeRow): Occupancy {
  const tasks = view.tasksOfNode(id).filter((task) => isPlaced(task) && !isTerminal(task));
  return { tasks, load: withTasks(noLoad, tasks) };
}

/** The node as the scheduling filters see it. */
export function offerOf({ node: row, tasks, load, demand }: Trial): Offer {
  const occupants = tasks.filter(({ serviceId }) => serviceId === demand.serviceId).length;
  const score = { row, occupants, serviceTasks: 0, totalTasks: 0, failures: 0, failedAtMs: 0 };
  return new Candidate(score, load, demand);
}

/** The scheduler's filters that reject the node. */
export function refusalsOf(trial: Trial): readonly Filter[] {
  return new FilterPipeline(trial.demand).refusing(offerOf(trial));
}
