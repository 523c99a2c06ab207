import type { StoreEvent } from '../../../manager/store/events.ts';
import type { ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import { isLive, isPlaced, taskError } from '../../../manager/store/task-state.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { Table, TaskState } from '../../../proto/gen/objects.ts';
import { lacksAddresses } from './allocation-state.ts';
import { dependencyOf, hasUnfinishedUpdate } from './dependency-state.ts';
import type { Complain } from './task-rules.ts';

const backoffMsMax = 60_000;

/**
 * Checks the start order of dependent services and the crash-loop backoff.
 *
 * Invariant DO: a task is assigned only if a task of its dependency has run since its spec was
 * written. The dependency may fail between the decision and its commit, so it need not still be
 * running.
 *
 * Invariant RP: no restart delay exceeds the cap.
 */
export class OrderRules {
  readonly #complain: Complain;
  readonly #seen: (name: string) => void;
  readonly #services = new Map<string, ServiceRow>();
  readonly #running = new Map<string, TaskRow>();
  /** The store revision at which a task of each service last stopped running, by service name. */
  readonly #ranUntil = new Map<string, number>();

  constructor(complain: Complain, seen: (name: string) => void) {
    this.#complain = complain;
    this.#seen = seen;
  }

  note(events: readonly StoreEvent[]): void {
    for (const event of events) {
      if (event.table === Table.services && event.after !== undefined) {
        this.#services.set(event.key, event.after);
        if (event.after.lifecycle?.message.includes('waiting for') === true)
          this.#seen('an update waited for a dependency');
      }
      if (event.table !== Table.tasks) continue;
      const { before, after, key, revision } = event;
      if (after !== undefined && isRunning(after)) this.#running.set(key, after);
      else if (before !== undefined && this.#running.delete(key))
        this.#ranUntil.set(before.revision.spec.name, revision);
      if (after === undefined) continue;
      if (before === undefined) this.#checkDelay(after);
      else if (!isPlaced(before) && isPlaced(after)) this.#checkOrder(before, after);
    }
  }

  #checkDelay({ id, delayMs, revision }: TaskRow): void {
    const policyMs = (revision.spec.task?.restart?.delayNs ?? 5e9) / 1e6;
    if (delayMs <= policyMs) return;
    this.#seen('restart backed off');
    if (delayMs > backoffMsMax) this.#complain('RP', `${id} has a restart delay of ${delayMs} ms`);
  }

  #checkOrder(before: TaskRow, task: TaskRow): void {
    const service = this.#services.get(task.serviceId);
    // Skip tasks of an older spec, because the scheduler may have seen a different
    // `shoal.depends-on` label.
    if (service?.current.version !== task.revision.version) return;
    const name = dependencyOf(task.revision.spec);
    if (name === undefined) return;
    const reasons = [before, ...(service.placement?.unplaced ?? [])];
    if (reasons.some(({ explanation }) => explanation.startsWith('waiting for')))
      this.#seen('a task was assigned after waiting for a dependency');
    const runs = [...this.#running.values()].some(({ revision }) => revision.spec.name === name);
    // The scheduler sees a task before it is committed, but never before its spec is.
    if (!runs && (this.#ranUntil.get(name) ?? 0) < task.revision.version)
      this.#complain('DO', `${task.id} was assigned although ${name} has not run`);
  }
}

/**
 * Checks invariant L2: no task and no update waits for a dependency that runs and has no unfinished
 * update.
 */
export function needlessWait(view: StoreView, service: ServiceRow): string[] {
  const { spec } = service.current;
  const texts = [
    service.lifecycle?.message ?? '',
    // A sidecar's task that has ended keeps its last error.
    ...view
      .tasksOfService(service.id)
      .filter((task) => isLive(task) || !spec.task?.container?.shares.length)
      .map((task) => taskError(task, view)),
  ];
  const isExplained = (text: string): boolean =>
    text.includes('address') && lacksAddresses(view, service);
  const wait = texts.find((text) => text.includes('waiting for') && !isExplained(text));
  if (wait === undefined) return [];
  const name = dependencyOf(spec);
  const dependency = view.services().find(({ current }) => current.spec.name === name);
  const isMet =
    dependency !== undefined &&
    view.tasksOfService(dependency.id).some(isRunning) &&
    !hasUnfinishedUpdate(dependency);
  return name === undefined || isMet ? [`L2: ${spec.name} still says "${wait}"`] : [];
}

function isRunning(task: TaskRow): boolean {
  return isLive(task) && task.reportedState === TaskState.running;
}
