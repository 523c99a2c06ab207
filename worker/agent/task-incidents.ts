import type { Clock } from '../../common/ports/clock.ts';
import { withoutTaskPrefix } from '../../common/pure/cluster/older-texts.ts';
import { interruptedCode } from '../../common/pure/docker/restart-rules.ts';
import { newTaskIncident, type TaskIncident } from '../../proto/gen/dispatcher.ts';
import { IncidentKind, RestartPhase, TaskState, type TaskStatus } from '../../proto/gen/objects.ts';
import type { ContainerView } from '../executor/contract.ts';
import type { StatusWithIncidents } from './task-reports.ts';

/** The incidents of each kind that wait for a manager. A longer loop loses its oldest while the node is disconnected. */
const keptMax = 8;
const causeLengthMax = 300;
/** An exit within this time of a kill is its result. The engine reports the kill first. */
const exitLagMs = 2000;

const { incidentCrash, incidentRestart, incidentKill } = IncidentKind;

/** Notes the crashes, restarts and kills of one task. A status shows only the latest, and a report may skip statuses. */
export class TaskIncidents {
  readonly #clock: Clock;
  #list: readonly TaskIncident[];
  /** When a kill in a running container is noted, on the monotonic clock. */
  #dueMs: number | undefined;

  constructor(clock: Clock, status: StatusWithIncidents) {
    this.#clock = clock;
    this.#list = status.incidents ?? [];
  }

  /** Shortens a pause, so that `observe` is called when a kill is due. */
  limitPause(pauseMs: number | undefined): number | undefined {
    if (this.#dueMs === undefined) return pauseMs;
    return Math.min(pauseMs ?? Infinity, Math.max(0, Math.ceil(this.#dueMs - this.#clock.nowMs())));
  }

  mark(status: TaskStatus): StatusWithIncidents {
    return this.#list.length === 0 ? status : { ...status, incidents: this.#list };
  }

  /** Notes a new kill for lack of memory, and returns whether there was one. */
  observe(container: ContainerView | undefined, { localRestarts }: TaskStatus): boolean {
    const dueMs = this.#dueMs ?? this.#clock.nowMs() + exitLagMs;
    this.#dueMs = undefined;
    if (container?.memoryKill === undefined || this.#wasKilled(container)) return false;
    const { state, exitCode, startedAtMs, finishedAtMs, memoryKill } = container;
    const { atMs, isAtLimit } = memoryKill;
    const notedMs = this.#list.findLast(({ kind }) => kind === incidentKill)?.number ?? -1;
    if ((atMs || startedAtMs) <= notedMs) return false;
    // Older engines keep `OOMKilled` from the run before until the container exits again.
    if (state === 'running' && atMs === 0 && (localRestarts > 0 || notedMs >= 0)) return false;
    if (state === 'running' && this.#clock.nowMs() < dueMs) {
      this.#dueMs = dueMs;
      return false;
    }
    const hasEnded =
      state === 'exited' && exitCode !== 0 && (atMs === 0 || finishedAtMs - atMs < exitLagMs);
    const when = hasEnded ? { atMs: finishedAtMs, exitCode } : { atMs };
    const cause = when.atMs === 0 ? 'the daemon noticed it only now' : '';
    this.#add({ kind: incidentKill, isAtLimit, cause, ...when });
    return true;
  }

  /** Notes the crash or the restart that a new status reports. */
  follow(before: TaskStatus, after: TaskStatus, container: ContainerView | undefined): void {
    const { restart, exitCode } = after;
    if (after.localRestarts > before.localRestarts) {
      const atMs = container?.startedAtMs ?? 0;
      this.#add({ kind: incidentRestart, atMs, exitCode: before.exitCode, cause: before.error });
    }
    const hasCrashed =
      after.state === TaskState.failed
        ? before.state !== TaskState.failed
        : restart?.error !== '' && (restart?.exits ?? 0) > (before.restart?.exits ?? 0);
    if (!hasCrashed) return;
    // After a refused restart, the container still shows its earlier exit.
    const hasExited =
      container?.state === 'exited' && before.restart?.phase !== RestartPhase.restartWaiting;
    if (hasExited && this.#wasKilled(container)) return;
    const note =
      after.errorCode === interruptedCode
        ? 'it had ended earlier, with its engine or machine, which is back now: '
        : '';
    const exit = hasExited && { atMs: container.finishedAtMs, exitCode };
    this.#add({ kind: incidentCrash, cause: note + withoutTaskPrefix(after.error), ...exit });
  }

  /** True if the container's exit has been noted as a kill. */
  #wasKilled({ state, finishedAtMs }: ContainerView): boolean {
    const last = this.#list.findLast(({ kind }) => kind === incidentKill);
    const isExit = state === 'exited' && last?.exitCode !== undefined;
    return isExit && last.atMs === Math.floor(finishedAtMs);
  }

  #add(fields: Partial<TaskIncident> & Pick<TaskIncident, 'kind' | 'cause'>): void {
    const nowMs = Math.ceil(this.#clock.wallMs());
    const incident = newTaskIncident({
      ...fields,
      number: Math.max(nowMs, (this.#list.at(-1)?.number ?? 0) + 1),
      atMs: Math.floor(fields.atMs || nowMs),
      cause: fields.cause.slice(0, causeLengthMax).toWellFormed(),
    });
    const dropped = this.#list.filter(({ kind }) => kind === fields.kind).at(-keptMax);
    this.#list = [...this.#list.filter((one) => one !== dropped), incident];
  }
}
