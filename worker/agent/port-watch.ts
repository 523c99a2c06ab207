import type { Clock } from '../../common/ports/clock.ts';
import type { TaskSockets } from '../../common/ports/task-sockets.ts';
import type { Listener } from '../../common/pure/net/listeners.ts';
import { errorOf } from '../../common/run/failures.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import type { Assignment, EndpointSet } from '../../proto/gen/dispatcher.ts';
import { PortProtocol } from '../../proto/gen/specs.ts';
import type { ContainerView } from '../executor/contract.ts';
import { listenersText } from '../task/closed-port.ts';
import { listedPorts } from '../../common/pure/routes/service-routes.ts';

const roundMs = 5000;
/** A node with over 50 such tasks takes longer for a round. */
const checkPauseMs = 100;
/** How long a fault must last to be a warning. */
const lastingMs = 15_000;
/** How long the listeners of a sound task without TCP activity are reused. It may have replaced one with another. */
const quietMs = 60_000;

export interface PortWatchParts {
  readonly clock: Clock;
  readonly state: () => {
    readonly assignments: ReadonlyMap<string, Assignment>;
    readonly endpoints: ReadonlyMap<string, EndpointSet>;
  };
  readonly inspect: (taskId: string, signal: AbortSignal) => Promise<ContainerView | undefined>;
  readonly sockets: Pick<TaskSockets, 'listeners' | 'activity'>;
}

interface Reading {
  readonly all: readonly Listener[];
  readonly activity: string;
  readonly atMs: number;
}

/** The last check of one task. */
interface Check {
  readonly pid: number;
  readonly reading: Reading;
  /** False while the container has shown no listener, as under gVisor. */
  readonly isVisible: boolean;
  readonly queued: number;
  /** Continues a sentence about the task. Empty if nothing is wrong. */
  readonly fault: string;
  readonly sinceMs: number;
  readonly warning: string | undefined;
}

/**
 * Finds running tasks that take no connections on the ports of their route and their published ports. The kernel forwards a published port,
 * so no proxy sees its clients fail. It reads the container's sockets, and sends it nothing.
 */
export class PortWatch {
  readonly #parts: PortWatchParts;
  readonly #checks = new Map<string, Check>();

  constructor(parts: PortWatchParts) {
    this.#parts = parts;
  }

  get warnings(): readonly string[] {
    return [...this.byTask.values()];
  }

  get byTask(): ReadonlyMap<string, string> {
    const all = [...this.#checks].flatMap(([id, { warning }]) =>
      warning !== undefined && this.#portsOf(id).length > 0 ? [[id, warning] as const] : [],
    );
    return new Map(all);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, state } = this.#parts;
    for (;;) {
      const endMs = clock.nowMs() + pollDelayMs(clock, roundMs);
      const ids = new Set(
        [...state().assignments.keys()].filter((id) => this.#portsOf(id).length > 0),
      );
      for (const id of this.#checks.keys()) if (!ids.has(id)) this.#checks.delete(id);
      for (const [index, id] of [...ids].entries()) {
        if (index > 0) await clock.sleep(checkPauseMs, signal);
        const error = await errorOf(this.#check(id, signal));
        if (error !== undefined) this.#checks.delete(id);
      }
      await clock.sleep(Math.max(0, endMs - clock.nowMs()), signal);
    }
  }

  async #check(taskId: string, signal: AbortSignal): Promise<void> {
    const { clock, state, inspect } = this.#parts;
    const container = await inspect(taskId, signal);
    if (container?.state !== 'running') {
      this.#checks.delete(taskId);
      return;
    }
    const { pid, isPaused = false } = container;
    const last = this.#checks.get(taskId);
    const before = last?.pid === pid ? last : undefined;
    const reading = await this.#read(pid, before);
    const { all } = reading;
    const ports = this.#portsOf(taskId);
    const open = all.filter(({ scope, port }) => ports.includes(port) && scope !== 'loopback');
    const queued = open.reduce((sum, one) => sum + one.queued, 0);
    const isVisible = all.length > 0 || before?.isVisible === true;
    let fault = '';
    if (open.length === 0 && isVisible) fault = notListening(ports, all);
    // A busy program's queue also shrinks.
    else if (queued > 0 && queued >= (before?.queued ?? 0))
      fault = `accepts no connections: ${isPaused ? 'its container is paused' : 'it is frozen or overloaded'}`;
    const sinceMs = before?.fault === fault ? before.sinceMs : clock.nowMs();
    const { serviceName = '', slot = 0 } = state().assignments.get(taskId) ?? {};
    const isLasting = fault !== '' && clock.nowMs() - sinceMs >= lastingMs;
    const warning = isLasting
      ? `task ${serviceName}${slot > 0 ? `.${slot}` : ''} ${fault}`
      : undefined;
    this.#checks.set(taskId, { pid, reading, isVisible, queued, fault, sinceMs, warning });
  }

  async #read(pid: number, before: Check | undefined): Promise<Reading> {
    const { clock, sockets } = this.#parts;
    const activity = sockets.activity?.(pid) ?? '';
    const atMs = clock.nowMs();
    const last = before?.fault === '' && before.queued === 0 ? before.reading : undefined;
    if (activity !== '' && last?.activity === activity && atMs - last.atMs < quietMs) return last;
    return { all: await sockets.listeners(pid), activity, atMs };
  }

  /** The container's TCP ports that get clients from outside. A task that starts or stops has none. */
  #portsOf(taskId: string): readonly number[] {
    const { assignments, endpoints } = this.#parts.state();
    const assignment = assignments.get(taskId);
    const set = assignment && endpoints.get(assignment.serviceId);
    const endpoint = set?.endpoints.find((one) => one.taskId === taskId);
    if (set === undefined || endpoint === undefined) return [];
    const published = [...set.ports, ...set.addressedPorts]
      .filter(({ protocol }) => protocol === PortProtocol.tcp)
      .map(({ targetPort }) => targetPort);
    const routed = endpoint.routePort || endpoint.guardedRoutePort || endpoint.canaryPort;
    const several = listedPorts(endpoint).map(({ port }) => port);
    return [...new Set([routed, ...several, ...published])].filter((port) => port > 0);
  }
}

function notListening(ports: readonly number[], all: readonly Listener[]): string {
  const instead = all.length === 0 ? '' : `, only on ${listenersText(all)}`;
  return `does not listen on port ${ports.slice(0, 3).join(' or ')}${instead}`;
}
