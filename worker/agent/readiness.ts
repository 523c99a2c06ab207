import type { Clock } from '../../common/ports/clock.ts';
import type { TaskSockets } from '../../common/ports/task-sockets.ts';
import { backoffMs } from '../../common/pure/backoff.ts';
import type { Listener } from '../../common/pure/net/listeners.ts';
import type { Assignment, ReadinessChecks } from '../../proto/gen/dispatcher.ts';
import {
  newTaskReadiness,
  TaskState,
  type TaskReadiness,
  type TaskStatus,
  type TcpPort,
} from '../../proto/gen/objects.ts';
import type { ContainerView, Executor } from '../executor/contract.ts';
import { closedPortText, isServicePort, listensElsewhere } from '../task/closed-port.ts';
import type { RouteProbe } from '../../proto/gen/routes.ts';
import { routeTitle } from '../../common/pure/routes/service-routes.ts';
import { orUndefined } from '../../common/run/failures.ts';

/** How long a program may listen only on other ports, or take to install that of its health check. */
const patienceMs = 60_000;
/** How long it may listen nowhere outside a release, whose default timeout is as long. */
const silenceMs = 600_000;
/** How long a first version gets to open a published port. Some are published only for a debugger. */
const firstPortMs = 10_000;
/** Each report is a Raft write. Most tasks listen before the first one is due. */
const reportBackoff = { firstMs: 1000, maxMs: 600_000 };
/** The pause between two looks is a tenth of the time waited, within these bounds. */
const pauseMsMin = 25;
const awaitedPauseMsMax = 500;
const watchedPauseMsMin = 500;
const watchedPauseMsMax = 60_000;
/** Each search for a missing program starts processes in the container. */
const searchPauseMs = 5000;
const probePauseMs = 1000;
/** A replica without the sidecar gets twice the time that the one with it took to open its ports, and this. */
const replicaLagMs = 15_000;

export interface ReadinessParts {
  /** The `startMs` of the other replica that a sidecar has joined. */
  readonly joinedStartMs: (assignment: Assignment) => number | undefined;
  /** Without it, every port counts as open. */
  readonly sockets?: TaskSockets | undefined;
  readonly executor: Executor;
  readonly clock: Clock;
}

interface Target {
  readonly host: string;
  readonly port: number;
  readonly listeners: readonly Listener[];
  /** The container has passed a health check. */
  readonly isChecked: boolean;
}

type Obstacle = Pick<TaskReadiness, 'obstacle' | 'detail' | 'isLasting'> & { route?: string };

const noObstacle: Obstacle = { obstacle: '', detail: '', isLasting: false };

/** Carries out the `ReadinessChecks` for one run of a task's container. */
export class Readiness {
  readonly #parts: ReadinessParts;
  #obstacle = noObstacle;
  #openPorts: readonly TcpPort[];
  /** Ports that have closed again, like that of a setup wizard. No later task is expected to open them. */
  readonly #passingPorts = new Set<number>();
  /** Ports that have taken the connection of a probe. */
  readonly #probed = new Set<number>();
  readonly #hasRun: boolean;
  #hasListened: boolean;
  #sinceMs: number | undefined;
  #startMs: number | undefined;
  #elsewhereSinceMs: number | undefined;
  #searchAtMs = 0;
  #probeAtMs = 0;
  #probeFault = noObstacle;
  #reports = 0;
  #reportedAtMs: number | undefined;
  #pauseMs: number | undefined;

  constructor(parts: ReadinessParts, status: TaskStatus) {
    this.#parts = parts;
    this.#openPorts = status.readiness?.openPorts ?? [];
    this.#hasListened = status.readiness?.hasListened === true;
    this.#hasRun = status.state >= TaskState.running;
  }

  /** True while an awaited port accepts no connections, or the route's probe fails. */
  get isUnreachable(): boolean {
    return this.#obstacle.obstacle === 'port' || this.#obstacle.obstacle === 'route';
  }

  /** How long the run took to become ready; undefined until it is. */
  get startMs(): number | undefined {
    return this.#startMs;
  }

  /** When to look at the ports again; undefined if nothing is left to see. */
  get pauseMs(): number | undefined {
    return this.#pauseMs;
  }

  /** Looks at the container. A run that is RUNNING already, as after an upgrade, is never held back. */
  async look(
    assignment: Assignment,
    run: TaskStatus,
    container: ContainerView | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const { sockets, clock } = this.#parts;
    const { readiness: checks, desiredState } = assignment;
    this.#pauseMs = undefined;
    if (sockets === undefined || checks === undefined || container?.state !== 'running') return;
    if (desiredState > TaskState.running || run.state > TaskState.running || run.error !== '')
      return;
    this.#sinceMs ??= clock.nowMs();
    const isStarting = run.state < TaskState.running;
    const isWatching = checks.watchedPorts.length > 0;
    // The run may be older than the daemon.
    if (!isStarting) this.#startMs ??= patienceMs;
    if (!isStarting && !isWatching) return;
    const listeners = await sockets.listeners(container.pid);
    this.#noteOpenPorts(checks.watchedPorts, listeners);
    this.#hasListened ||= checks.awaitsListener && listeners.some(isServicePort);
    const isSilent = checks.awaitsListener && !this.#hasListened;
    if (isSilent) this.#pause(pauseMsMin, awaitedPauseMsMax);
    if (!isStarting) this.#pause(watchedPauseMsMin, watchedPauseMsMax);
    else if (isSilent && container.health === 'none' && this.#waitedMs() < patienceMs)
      this.#obstacle = { obstacle: 'port', detail: 'it listens on no port', isLasting: false };
    else if (container.health === 'none' || container.health === 'healthy') {
      this.#obstacle = await this.#closedPort(sockets, assignment, container, listeners);
      if (!this.isUnreachable) this.#obstacle = await this.#badStatus(sockets, assignment, signal);
      if (!this.isUnreachable) this.#startMs = this.#waitedMs();
      if (this.isUnreachable) this.#pause(pauseMsMin, awaitedPauseMsMax);
      else if (isWatching) this.#pause(watchedPauseMsMin, watchedPauseMsMax);
    } else if (checks.findsCheckProgram && clock.nowMs() >= this.#searchAtMs) {
      this.#obstacle = await this.#missingProgram(assignment, listeners, signal);
    }
  }

  /** The readiness for a report of `state`. */
  at(state: TaskState, { readiness }: TaskStatus): TaskReadiness | undefined {
    return this.#with(state === TaskState.shutdown ? (readiness ?? noObstacle) : noObstacle);
  }

  /** The readiness of a running container, if it differs from that in `status` and a report is due. */
  news({ readiness: last = newTaskReadiness() }: TaskStatus): TaskReadiness | undefined {
    if (this.#sinceMs === undefined) return undefined;
    const { detail, isLasting } = this.#obstacle;
    const nowMs = this.#parts.clock.nowMs();
    const dueMs = (this.#reportedAtMs ?? this.#sinceMs) + backoffMs(reportBackoff, this.#reports);
    const isUrgent =
      isLasting !== last.isLasting ||
      this.#hasListened !== last.hasListened ||
      portsText(this.#openPorts) !== portsText(last.openPorts);
    if (!isUrgent && (detail === last.detail || nowMs < dueMs)) return undefined;
    this.#reports += 1;
    this.#reportedAtMs = nowMs;
    return this.#with(this.#obstacle) ?? newTaskReadiness();
  }

  #noteOpenPorts(watched: readonly TcpPort[], listeners: readonly Listener[]): void {
    // The program may be reloading.
    if (listeners.length === 0) return;
    const isOpen = ({ port }: TcpPort): boolean => listeners.some((one) => isPublic(one, port));
    for (const one of this.#openPorts) if (!isOpen(one)) this.#passingPorts.add(one.port);
    this.#openPorts = watched.filter((one) => isOpen(one) && !this.#passingPorts.has(one.port));
  }

  #with({ obstacle, detail, isLasting, route = '' }: Obstacle): TaskReadiness | undefined {
    const seen = { openPorts: this.#openPorts, hasListened: this.#hasListened };
    if (obstacle === '' && seen.openPorts.length === 0 && !seen.hasListened) return undefined;
    return newTaskReadiness({ obstacle, detail, isLasting, route, ...seen });
  }

  #waitedMs(): number {
    return this.#parts.clock.nowMs() - (this.#sinceMs ?? 0);
  }

  #pause(minMs: number, maxMs: number): void {
    this.#pauseMs = Math.min(maxMs, Math.max(minMs, Math.ceil(this.#waitedMs() / 10)));
  }

  async #closedPort(
    sockets: TaskSockets,
    assignment: Assignment,
    container: ContainerView,
    listeners: readonly Listener[],
  ): Promise<Obstacle> {
    const host = clientAddress(assignment, container);
    const { readiness: checks } = assignment;
    if (host === undefined || checks === undefined) return noObstacle;
    const isProven = checks.isProven || this.#hasRun;
    const isChecked = container.health !== 'none';
    const ports = checks.awaitedPorts.map(({ port }) => port);
    if (ports.length === 0 && !isProven)
      ports.push(...this.#firstPorts(checks, listeners, isChecked));
    for (const port of ports) {
      const isLate = !checks.hasDeadline && this.#waitedMs() >= silenceMs;
      if (await this.#isOpen(sockets, { host, port, listeners, isChecked })) {
        if (isChecked || hasAccepted(port, listeners, await sockets.listeners(container.pid)))
          continue;
        const detail = `port ${port} is open, but the program does not accept connections yet`;
        return { obstacle: 'port', detail, isLasting: isLate };
      }
      // The port is the sidecar's, or this replica would have opened it by now.
      const joinedMs = this.#parts.joinedStartMs(assignment) ?? Infinity;
      if (this.#waitedMs() >= 2 * joinedMs + replicaLagMs) continue;
      const nowMs = this.#parts.clock.nowMs();
      const sinceMs = listensElsewhere(port, listeners)
        ? (this.#elsewhereSinceMs ?? nowMs)
        : undefined;
      this.#elsewhereSinceMs = sinceMs;
      const isElsewhere =
        !(checks.sharesPorts && checks.hasDeadline) && nowMs - (sinceMs ?? nowMs) >= patienceMs;
      // Its other ports and its names may have clients. `PortWatch` reports the closed one.
      if (isElsewhere && isProven) continue;
      const detail = closedPortText(port, listeners);
      return { obstacle: 'port', detail, isLasting: isElsewhere || isLate };
    }
    return noObstacle;
  }

  /** Only the release gives up on such a task, because the cause may be another service. A slow page is left to it too. */
  async #badStatus(
    sockets: TaskSockets,
    assignment: Assignment,
    signal: AbortSignal,
  ): Promise<Obstacle> {
    const checks = assignment.readiness;
    const address = ingressAddress(assignment);
    if (checks?.probe === undefined || address === undefined || this.#hasRun) return noObstacle;
    const { clock } = this.#parts;
    const sentMs = clock.nowMs();
    if (sentMs < this.#probeAtMs) return this.#probeFault;
    const faultOf = async (probe: RouteProbe): Promise<Obstacle | undefined> => {
      const { route, path } = probe;
      const status = await sockets.statusOf(address, probe, signal);
      const isClosed = status === 0 && clock.nowMs() - sentMs < probe.timeoutMs / 2;
      if (!isClosed && status < 500) return undefined;
      const detail = `the new task answers GET ${path}${route ? ` on ${routeTitle(route)}` : ''} with ${isClosed ? 'a closed connection' : `status ${status}`}`;
      return { obstacle: 'route', detail, isLasting: false, route };
    };
    const faults = await Promise.all([checks.probe, ...checks.moreProbes].map(faultOf));
    this.#probeAtMs = clock.nowMs() + probePauseMs;
    this.#probeFault = faults.find(Boolean) ?? noObstacle;
    return this.#probeFault;
  }

  /** The published port to wait for when no old task shows which ones matter. */
  #firstPorts(
    { watchedPorts }: ReadinessChecks,
    listeners: readonly Listener[],
    isChecked: boolean,
  ): readonly number[] {
    const ports = watchedPorts.map(({ port }) => port);
    const open = ports.find((port) => listeners.some((one) => isPublic(one, port)));
    if (open !== undefined) return [open];
    const local = ports.find((port) => listeners.some((one) => one.port === port));
    if (local !== undefined && listeners.every(({ scope }) => scope === 'loopback')) return [local];
    return isChecked || this.#waitedMs() >= firstPortMs ? [] : ports.slice(0, 1);
  }

  /** A connection without a request makes many programs log an error, so a port gets one, and none if a health check and the socket table agree. */
  async #isOpen(
    sockets: TaskSockets,
    { host, port, listeners, isChecked }: Target,
  ): Promise<boolean> {
    const own = listeners.filter((one) => isPublic(one, port));
    if (own.length === 0) this.#probed.delete(port);
    const isSure = isChecked && own.some(({ scope, isIpv6 }) => scope === 'any' && !isIpv6);
    if (isSure || this.#probed.has(port)) return true;
    if (!(await sockets.accepts(host, port))) return false;
    this.#probed.add(port);
    return true;
  }

  /** An entrypoint may install the program first. It has finished once the container listens. */
  async #missingProgram(
    { taskId, spec }: Assignment,
    listeners: readonly Listener[],
    signal: AbortSignal,
  ): Promise<Obstacle> {
    const { executor, clock } = this.#parts;
    const program = await orUndefined(executor.missingCheckProgram(taskId, signal));
    this.#searchAtMs = program === '' ? Infinity : clock.nowMs() + searchPauseMs;
    if (!program) return program === '' ? noObstacle : this.#obstacle;
    const { command = [], args = [], healthcheck } = spec?.container ?? {};
    const mayInstall = /\b(?:install|add|sync|ci)\b/.test([...command, ...args].join(' '));
    const startPeriodMs = (healthcheck?.startPeriodNs ?? 0) / 1e6;
    const isLate = !mayInstall && this.#waitedMs() >= Math.max(patienceMs, startPeriodMs);
    // A process may also fail to start once for another reason.
    const isConfirmed = this.#obstacle.obstacle === 'check-program';
    const isUp = listeners.some(({ scope }) => scope !== 'loopback');
    return {
      obstacle: 'check-program',
      detail: `its health check runs ${program}, which the container does not have`,
      isLasting: isConfirmed && (isUp || isLate),
    };
  }
}

/**
 * A server such as gunicorn listens before its application has loaded, and the probe's connection waits in the queue until then.
 * If the application fails to load, the queue disappears with the socket.
 */
function hasAccepted(port: number, before: readonly Listener[], now: readonly Listener[]): boolean {
  const own = now.filter((one) => one.port === port);
  if (own.length === 0) return !before.some((one) => one.port === port);
  return own.every(({ queued }) => queued === 0);
}

function portsText(ports: readonly TcpPort[]): string {
  return ports.map(({ port }) => port).join();
}

function isPublic(listener: Listener, port: number): boolean {
  return listener.port === port && listener.scope !== 'loopback';
}

/** The address to which routes and published ports lead; undefined in the host's network. */
function clientAddress(assignment: Assignment, container: ContainerView): string | undefined {
  return ingressAddress(assignment) ?? container.addresses[0];
}

export function ingressAddress({ networks, addresses }: Assignment): string | undefined {
  const ingress = networks.find((network) => network.ingress)?.id;
  return addresses.find(({ networkId }) => networkId === ingress)?.address.split('/')[0];
}
