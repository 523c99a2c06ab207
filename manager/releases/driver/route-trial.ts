import type { RouteProbe } from '../../../proto/gen/routes.ts';
import { isGoodStatus } from '../../specs/route-probe.ts';
import { isServing } from '../../specs/serving.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { fewRequests, momentMs } from '../../traffic/route-judge.ts';
import type { ProbeCall, StartProbe } from '../../traffic/route-probes.ts';

/** Probes the serving tasks of one service in turn, until one gives a good status. */
export class RouteTrial {
  readonly probe: RouteProbe;
  /** The latest status, which is 0 if the task gave none. Undefined until a node has answered. */
  status: number | undefined;
  readonly #start: StartProbe | undefined;
  #call: ProbeCall | undefined;
  #calls = 0;
  #nextMs = 0;

  constructor(probe: RouteProbe, start: StartProbe | undefined) {
    this.probe = probe;
    this.#start = start;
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
    const tasks = view.tasksOfService(service.id).filter((task) => isServing(view, task));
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
