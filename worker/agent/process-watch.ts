import type { Clock } from '../../common/ports/clock.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import {
  newContainerLocation,
  newJournalRecord,
  type ContainerLocation,
} from '../../proto/gen/node.ts';
import { RestartPhase, TaskState, type TaskStatus } from '../../proto/gen/objects.ts';
import type { ContainerProbe, LayerDatabases } from '../../proto/ports/container-probe.ts';
import { deadlines } from '../deadlines.ts';
import type { ContainerView } from '../executor/contract.ts';
import type { Journal } from '../journal/journal.ts';
import { hasData } from '../task/restart.ts';

const pollMs = 1000;
/** What fits into the node's description. */
const reportedMax = 256;

export interface ProcessWatchParts {
  readonly probe: ContainerProbe;
  readonly journal: Pick<Journal, 'content' | 'append'>;
  readonly clock: Clock;
  /** Called when `deadTasks` has changed. */
  readonly changed: () => void;
}

/** What is left of a container that does not run. */
export interface Remains {
  readonly pids: readonly number[];
  readonly databases: LayerDatabases;
}

/** Records where the tasks' containers lie while they run, and finds those that have died while the engine is unavailable. */
export class ProcessWatch {
  readonly #parts: ProcessWatchParts;
  readonly #wentAway = new Wakeup();
  /** The timestamp that each dead task's status had at its death. */
  readonly #dead = new Map<string, number | undefined>();
  /** The tasks whose layers were searched during this outage. */
  readonly #searched = new Set<string>();
  readonly #located = new WeakSet<ContainerLocation>();
  #engine = { isAvailable: true, sinceMs: 0 };

  constructor(parts: ProcessWatchParts) {
    this.#parts = parts;
  }

  /** See `NodeDescription.deadTasks`. */
  get deadTasks(): readonly string[] {
    return [...this.#dead.keys()].slice(0, reportedMax);
  }

  observe({ taskId, containerId, state, pid, imageVolumes = [] }: ContainerView): void {
    const { probe, journal } = this.#parts;
    const known = journal.content.locations.get(taskId);
    if (state !== 'running' || (known?.containerId === containerId && this.#located.has(known)))
      return;
    const found = probe.locate(containerId, pid);
    if (found === undefined) return;
    const value = newContainerLocation({ ...found, taskId, containerId, imageVolumes });
    this.#located.add(value);
    journal.append([newJournalRecord({ record: { kind: 'location', value } })]);
  }

  /** Undefined if the node cannot tell. */
  async remainsOf(taskId: string, signal: AbortSignal): Promise<Remains | undefined> {
    const { probe } = this.#parts;
    const location = this.#locationOf(taskId);
    if (location === undefined) return undefined;
    const pids = (await probe.processes([location]))?.get(location.containerId);
    const databases = await probe.databases(location.layer, signal);
    return pids && databases && { pids, databases };
  }

  noteEngine(isAvailable: boolean): void {
    if (isAvailable === this.#engine.isAvailable) return;
    this.#engine = { isAvailable, sinceMs: this.#parts.clock.nowMs() };
    this.#searched.clear();
    if (!isAvailable) this.#wentAway.notify();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, changed } = this.#parts;
    try {
      for (;;) {
        if (this.#engine.isAvailable && this.#dead.size === 0) await this.#wentAway.wait(signal);
        await clock.sleep(pollMs, signal);
        const forMs = clock.nowMs() - this.#engine.sinceMs;
        const { isAvailable } = this.#engine;
        for (const taskId of this.#dead.keys()) {
          if (this.#isDown(taskId) && (!isAvailable || forMs < deadlines.engineReturnMs)) continue;
          this.#dead.delete(taskId);
          changed();
        }
        if (!isAvailable && forMs >= deadlines.engineRestartMs) await this.#findDead(signal);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  async #findDead(signal: AbortSignal): Promise<void> {
    const { probe, journal, changed } = this.#parts;
    const outage = this.#engine;
    const open = [...journal.content.locations.values()].filter((one) => this.#mayDie(one));
    const processes = open.length > 0 ? await probe.processes(open) : undefined;
    for (const { taskId, containerId, layer } of open) {
      if (processes?.get(containerId)?.length !== 0) continue;
      const databases = await probe.databases(layer, signal);
      if (this.#engine !== outage) return;
      if (databases !== undefined) this.#searched.add(taskId);
      if (databases === 'tooLarge' || databases?.length !== 0) continue;
      this.#dead.set(taskId, this.#statusOf(taskId)?.timestampMs);
      changed();
    }
  }

  /** False for a task with data, and for one that pauses between two runs or was stopped on request. */
  #mayDie({ taskId, imageVolumes }: ContainerLocation): boolean {
    const assignment = this.#parts.journal.content.assignments.get(taskId);
    const status = this.#statusOf(taskId);
    if (!assignment || !status || !this.#locationOf(taskId) || this.#searched.has(taskId))
      return false;
    const { state, restart } = status;
    const isResting = restart?.phase === RestartPhase.restartWaiting && restart.error === '';
    return state <= TaskState.running && !isResting && !hasData(assignment, imageVolumes);
  }

  /** False once the dead task has ended or works again. Its last status before the outage says nothing. */
  #isDown(taskId: string): boolean {
    const status = this.#statusOf(taskId);
    if (status === undefined || status.state > TaskState.running) return false;
    const isWell = status.state === TaskState.running && status.error === '';
    return !isWell || status.timestampMs === this.#dead.get(taskId);
  }

  #locationOf(taskId: string): ContainerLocation | undefined {
    const location = this.#parts.journal.content.locations.get(taskId);
    return location?.containerId === this.#statusOf(taskId)?.containerId ? location : undefined;
  }

  #statusOf(taskId: string): TaskStatus | undefined {
    return this.#parts.journal.content.statuses.get(taskId)?.status;
  }
}
