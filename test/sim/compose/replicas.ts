import { isTerminal } from '../../../manager/store/task-state.ts';
import type { World } from '../world.ts';
import { variableOf } from './images.ts';
import type { Process, Role } from './programs.ts';

export interface Run {
  readonly process: Process;
  readonly startedMs: number;
  /** When Shoal asked the engine to stop it. */
  stoppedMs?: number;
  /** Infinity while it runs. */
  endedMs: number;
}

const names: Partial<Record<Role, readonly string[]>> = { web: ['web'], db: ['db', 'database'] };
/** A new replica is known to every proxy this long after it has begun to serve. */
const settleMs = 10_000;

/** Records when and where the programs of a walk have run. */
export class Replicas {
  readonly #world: World;
  readonly #runs: Run[] = [];
  readonly #pausedMs = new Map<string, number>();

  constructor(world: World) {
    this.#world = world;
    const { clock, programs, nodes } = world;
    programs.started = (process) =>
      this.#runs.push({ process, startedMs: clock.nowMs(), endedMs: Infinity });
    for (const { engine } of nodes)
      engine.observe(({ kind, container }) => {
        const run = this.running(container.id);
        if (run !== undefined && kind !== 'started') run.endedMs = clock.nowMs();
      });
  }

  /** @param container its id or name */
  running(container: string): Run | undefined {
    return this.#runs.findLast(
      ({ process, endedMs }) =>
        endedMs === Infinity && [process.container.id, process.container.name].includes(container),
    );
  }

  runsOf(stack: string, role?: Role): readonly Run[] {
    return this.#runs.filter(
      ({ process }) => process.stack === stack && process.role === (role ?? process.role),
    );
  }

  servicesOf(stack: string, role: Role): readonly string[] {
    return names[role].map((name) => `${stack}_${name}`);
  }

  /** The nodes on which it has run since then, or last before, and those on which it is to run. */
  nodesOf(stack: string, role: Role, sinceMs: number): readonly string[] {
    const { manager, nodes } = this.#world;
    const services = this.servicesOf(stack, role);
    const tasks = [...(manager?.view.tasks() ?? [])].filter(
      (task) => services.includes(task.revision.spec.name) && !isTerminal(task),
    );
    return [
      ...this.#since(stack, role, sinceMs).map(({ process }) => process.node),
      ...nodes.filter(({ nodeId }) => tasks.some((task) => task.nodeId === nodeId)),
    ].map(({ name }) => name);
  }

  /** True if it has been without a replica since then, or one has started, stood still or ended. */
  isChanging(stack: string, role: Role, sinceMs: number): boolean {
    return this.#since(stack, role, sinceMs).some(
      ({ process, startedMs, endedMs }) =>
        endedMs < Infinity ||
        process.node.processes.isPaused ||
        startedMs + startMsOf(process) + settleMs >= sinceMs,
    );
  }

  /** True if its data keeps it on its node. */
  isTied(stack: string, role: Role): boolean {
    const mounts = this.runsOf(stack, role).at(-1)?.process.container.body.HostConfig?.Mounts;
    return role === 'db' || mounts?.some(({ ReadOnly }) => !ReadOnly) === true;
  }

  /** True for a database without a volume, whose container must not be replaced. */
  hasLayerData(stack: string, role: Role, sinceMs: number): boolean {
    return (
      role === 'db' && this.#since(stack, role, sinceMs).some(({ process }) => !process.volume)
    );
  }

  /** The longest time that a site which has run since then needs to start. */
  startMsOf(stack: string, sinceMs: number): number {
    const runs = this.#since(stack, 'web', sinceMs);
    return Math.max(0, ...runs.map(({ process }) => startMsOf(process)));
  }

  /** When a visitor first found a container of the stack in its present or last pause. */
  pausedMs(stack: string, visitMs: number): number {
    // The pause may end while the response is on its way.
    const wasPaused = this.runsOf(stack).some(({ process }) => process.foundFrozenMs >= visitMs);
    const isPaused = this.runsOf(stack).some(({ process }) => process.container.isPaused);
    const sinceMs = this.#pausedMs.get(stack) ?? this.#world.clock.nowMs();
    if (isPaused) this.#pausedMs.set(stack, sinceMs);
    else if (!this.#pausedMs.delete(stack) && !wasPaused) return -Infinity;
    return sinceMs;
  }

  /** A visit that succeeds while nothing is paused shows that a later pause is a new one. */
  noteServed(stack: string): void {
    if (!this.runsOf(stack).some(({ process }) => process.container.isPaused))
      this.#pausedMs.delete(stack);
  }

  #since(stack: string, role: Role, sinceMs: number): readonly Run[] {
    const runs = this.runsOf(stack, role);
    const earlier = runs.filter(({ startedMs }) => startedMs <= sinceMs);
    const lastEndMs = Math.max(0, ...earlier.map(({ endedMs }) => endedMs));
    return runs.filter(({ endedMs }) => endedMs >= Math.min(sinceMs, lastEndMs));
  }
}

function startMsOf({ container }: Process): number {
  return 1000 * Number(variableOf(container.body.Env, 'START_SECONDS'));
}
