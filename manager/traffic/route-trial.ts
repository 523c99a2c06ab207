import type { RouteProbe } from '../../proto/gen/routes.ts';
import { isGoodStatus } from '../specs/routes/route-probe.ts';
import { isServing } from '../specs/tasks/serving.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { fewRequests, momentMs } from './route-judge.ts';
import type { ProbeCall, StartProbe } from './route-probes.ts';

export type TaskFilter = (view: StoreView, task: TaskRow) => boolean;

/** Probes tasks of one service in turn, by default the serving ones, until one gives a good status. */
export class RouteTrial {
  readonly probe: RouteProbe;
  /** The latest status, which is 0 if the task gave none. Undefined until a node has answered. */
  status: number | undefined;
  readonly #start: StartProbe | undefined;
  readonly #isTried: TaskFilter;
  #call: ProbeCall | undefined;
  #calls = 0;
  #nextMs = 0;

  constructor(probe: RouteProbe, start: StartProbe | undefined, isTried: TaskFilter = isServing) {
    this.probe = probe;
    this.#isTried = isTried;
    this.#start = start;
  }

  /** Polls, and returns true while the tasks fail as they would in a migration. Status 500 shows an application that has started. */
  suggestsMigration(view: StoreView, service: ServiceRow, nowMs: number): boolean {
    return this.poll(view, service, nowMs, true) && this.status !== 500;
  }

  /** Returns true while the trial goes on. Unless it `persists`, any status ends it, and so do a few calls without one. */
  poll(view: StoreView, service: ServiceRow, nowMs: number, persists: boolean): boolean {
    const outcome = this.#call?.outcome;
    if (outcome === 'pending') return true;
    this.#call = undefined;
    if (typeof outcome === 'number') this.status = outcome;
    const hasTried = this.status !== undefined || this.#calls >= fewRequests;
    if (persists ? isGoodStatus(this.status) : hasTried) return false;
    if (nowMs < this.#nextMs) return true;
    const tasks = view.tasksOfService(service.id).filter((task) => this.#isTried(view, task));
    const first = this.#calls % Math.max(1, tasks.length);
    for (const { id, nodeId } of [...tasks.slice(first), ...tasks]) {
      const node = view.node(nodeId);
      this.#call ??= node && this.#start?.(node, { taskId: id, probe: this.probe });
    }
    if (this.#call === undefined) return false;
    this.#calls += 1;
    this.#nextMs = nowMs + momentMs;
    return true;
  }
}
