import { backoffMs } from '../../common/pure/backoff.ts';
import { TaskState, type TaskStatus } from '../../proto/gen/objects.ts';
import type { ContainerView } from '../executor/contract.ts';
import type { StateChange } from '../task/step.ts';

/** Each report is a Raft write, and the output of many checks differs every time. */
const reportBackoff = { firstMs: 10_000, maxMs: 600_000 };

/** Decides when one task's status carries the output of its last failed health check. */
export class HealthNotes {
  #note: string;
  #reports = 0;
  #dueMs = 0;

  constructor(status: TaskStatus) {
    this.#note = status.output;
  }

  /** Remembers the last check. Checks that run into the container's stop say nothing about the cause. */
  observe(status: TaskStatus, container: ContainerView | undefined): void {
    if (container?.state === 'running' && status.error === '')
      this.#note = container.failedCheck ?? '';
  }

  /** The output of a report. It is the note if the task is unhealthy, or was stopped before it became healthy. */
  outputOf(status: TaskStatus, { state, output = '', errorCode }: StateChange): string {
    const isUnhealthy = errorCode === 'unhealthy' || status.errorCode === 'unhealthy';
    const isGivenUp = status.state === TaskState.starting && state === TaskState.shutdown;
    return isUnhealthy || isGivenUp ? this.#note : output;
  }

  /** A new output for a task that is still starting, if its note has changed and a report is due. */
  update(status: TaskStatus, nowMs: number): string | undefined {
    if (nowMs < this.#dueMs || this.#note === status.output) return undefined;
    this.#dueMs = nowMs + backoffMs(reportBackoff, this.#reports);
    this.#reports += 1;
    return this.#note;
  }
}
