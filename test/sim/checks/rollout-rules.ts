import { equalBytes } from '../../../common/pure/text/bytes.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import type { VolumeRow } from '../../../manager/store/tables/volumes.ts';
import { isPlaced, isTerminal } from '../../../manager/store/task-state.ts';
import { NodeState, Table, TaskState, UpdateState, DataPhase } from '../../../proto/gen/objects.ts';
import type { ServiceLifecycle } from '../../../proto/gen/objects.ts';
import {
  encodeEndpointSpec,
  encodeServiceSpec,
  encodeTaskSpec,
  newEndpointSpec,
  newTaskSpec,
  NodeAvailability,
  RestartCondition,
  UpdateFailureAction,
  UpdateOrder,
  type ServiceSpec,
  type UpdateConfig,
} from '../../../proto/gen/specs.ts';
import { deadImages } from '../machines/images.ts';
import { isOnlyWriter, hasVolumes } from '../volumes/services.ts';
import { mayLackAddresses } from './allocation-state.ts';
import { isDisplaced, isRolledBack } from './displaced.ts';
import { type DependencyRows, mustUpdateWait } from './dependency-state.ts';
import { resourceIds } from './resource-rules.ts';
import type { Complain } from './task-rules.ts';
import type { TimeMap } from '../../../manager/store/time/stored-times.ts';
import { stepAll } from './stepped.ts';
import type { StackRow } from '../../../manager/store/tables/stacks.ts';
import { activeRelease, stackOf } from '../../../manager/stacks/rules/stack.ts';
import { previousRevision } from '../../../manager/specs/services/previous-revision.ts';
import { VerbLabel } from '../../../common/pure/labels/labels.ts';

/**
 * The longest time that a new task waits for the old task of its slot to stop, in milliseconds of
 * cluster time.
 */
const oldTaskStopMs = 60_000;
/**
 * Allowed difference between the time of a decision and that of its commit, in cluster
 * milliseconds.
 */
const slackMs = 2000;
const nanosecondsPerMillisecond = 1_000_000;

interface TaskChange {
  readonly before: TaskRow | undefined;
  readonly after: TaskRow | undefined;
}

interface ServiceChange {
  readonly before: ServiceRow | undefined;
  readonly after: ServiceRow | undefined;
}

/** The slots whose tasks the running service update has started to replace. */
interface Taken {
  readonly specVersion: number;
  readonly slots: Set<string>;
}

const legalSteps: Readonly<Record<UpdateState, readonly UpdateState[]>> = {
  // An update that only has to shut down an old task starts and ends in one change.
  [UpdateState.updateNone]: [
    UpdateState.updating,
    UpdateState.completed,
    UpdateState.rollbackStarted,
  ],
  [UpdateState.updating]: [UpdateState.paused, UpdateState.completed, UpdateState.rollbackStarted],
  [UpdateState.paused]: [UpdateState.rollbackStarted],
  [UpdateState.completed]: [UpdateState.updating, UpdateState.rollbackStarted],
  [UpdateState.rollbackStarted]: [UpdateState.rollbackPaused, UpdateState.rollbackCompleted],
  [UpdateState.rollbackPaused]: [UpdateState.rollbackStarted],
  [UpdateState.rollbackCompleted]: [UpdateState.updating, UpdateState.rollbackStarted],
};

/**
 * Checks rolling updates (invariant T7) and restarts after every change set, against an independent
 * model: update parallelism, delay and order, the rollback target, the update status, and the
 * restart policy.
 */
export class RolloutRules {
  readonly #complain: Complain;
  readonly #seen: (name: string) => void;
  readonly #isTimeTrue: boolean;
  readonly #nodes = new Map<string, NodeRow>();
  readonly #services = new Map<string, ServiceRow>();
  readonly #stacks = new Map<string, StackRow>();
  readonly #volumes = new Map<string, VolumeRow>();
  /** Every spec that each service has had, by service id and then spec version. */
  readonly #specs = new Map<string, Map<number, ServiceSpec>>();
  /** The tasks in each slot, keyed by service and slot, then by task id. */
  readonly #slots = new Map<string, Map<string, TaskRow>>();
  readonly #taken = new Map<string, Taken>();
  /** The number of tasks created so far, for each service, slot and spec version. */
  readonly #made = new Map<string, number>();
  /** The cluster time until which each service's update may have been held, by service id. Infinity while it is. */
  readonly #heldUntilMs = new Map<string, number>();
  /** The cluster time since which each service's dependency has been unmet, by service id. */
  readonly #heldSinceMs = new Map<string, number>();
  #nowMs = 0;
  #tasks: TaskChange[] = [];
  #changes: ServiceChange[] = [];

  /** @param isTimeTrue false if clocks jump, which disables the checks of durations */
  constructor(complain: Complain, seen: (name: string) => void, isTimeTrue: boolean) {
    this.#complain = complain;
    this.#seen = seen;
    this.#isTimeTrue = isTimeTrue;
  }

  /**
   * True if a slot of the service may have two desired tasks, because its current or previous spec
   * is start-first.
   */
  maySpareTwo(serviceId: string): boolean {
    const specs = this.#specs.get(serviceId);
    // The service was removed before the check began, so its update order is unknown.
    if (specs === undefined) return true;
    if ([...specs.values()].every(mountsAlone)) return false;
    return [...specs.values()].some(
      ({ update, rollback }) =>
        update?.order === UpdateOrder.startFirst || rollback?.order === UpdateOrder.startFirst,
    );
  }

  stepped(map: TimeMap): void {
    this.#nowMs = map(this.#nowMs, 'event');
    stepAll([this.#services, this.#heldUntilMs, this.#heldSinceMs, ...this.#slots.values()], map);
  }

  note(event: StoreEvent): void {
    const { table, key } = event;
    this.#nowMs = Math.max(this.#nowMs, event.after?.updatedAtMs ?? 0);
    if (table === Table.nodes) put(this.#nodes, key, event.after);
    else if (table === Table.services) this.#noteService(event);
    else if (table === Table.volumes) put(this.#volumes, key, event.after);
    else if (table === Table.stacks) put(this.#stacks, key, event.after);
    else if (table === Table.tasks) this.#noteTask(event);
  }

  #noteService(event: StoreEvent): void {
    const before = event.before as ServiceRow | undefined;
    const after = event.after as ServiceRow | undefined;
    put(this.#services, event.key, after);
    this.#changes.push({ before, after });
    const specs = this.#specs.get(event.key) ?? new Map<number, ServiceSpec>();
    if (after === undefined) return;
    this.#specs.set(event.key, specs);
    for (const revision of [after.previous, after.current]) {
      if (revision !== undefined) specs.set(revision.version, revision.spec);
    }
  }

  #noteTask(event: StoreEvent): void {
    const before = event.before as TaskRow | undefined;
    const after = event.after as TaskRow | undefined;
    this.#tasks.push({ before, after });
    const task = after ?? before;
    if (task === undefined) return;
    this.#specs.get(task.serviceId)?.set(task.revision.version, task.revision.spec);
    const key = slotKey(task);
    const rows = this.#slots.get(key) ?? new Map<string, TaskRow>();
    put(rows, task.id, after);
    if (rows.size === 0) this.#slots.delete(key);
    else this.#slots.set(key, rows);
  }

  /** Runs the update and restart checks, after all events of one change set have been recorded. */
  endOfSet(): void {
    const tasks = this.#tasks;
    const changes = this.#changes;
    this.#tasks = [];
    this.#changes = [];
    this.#noteHolds();
    for (const change of changes) this.#checkService(change);
    const bySlot = Map.groupBy(tasks, ({ before, after }) => slotKey((after ?? before) as TaskRow));
    const taken = new Map<string, TaskRow[]>();
    for (const [key, slot] of bySlot) {
      const service = this.#services.get(key.split('/')[0] ?? '');
      if (service === undefined) continue;
      this.#checkSlot(service, key, slot);
      const task = this.#takenBy(service, slot);
      if (task !== undefined) taken.set(service.id, [...(taken.get(service.id) ?? []), task]);
    }
    for (const made of taken.values()) this.#checkWorkers(made);
  }

  #noteHolds(): void {
    const rows: DependencyRows = {
      services: () => [...this.#services.values()],
      tasksOfService: (id) =>
        [...this.#slots].flatMap(([key, slot]) =>
          key.startsWith(`${id}/`) ? [...slot.values()] : [],
        ),
      node: (id) => this.#nodes.get(id),
    };
    for (const [id, service] of this.#services) {
      const isHeld = mustUpdateWait(rows, service);
      put(this.#heldSinceMs, id, isHeld ? (this.#heldSinceMs.get(id) ?? this.#nowMs) : undefined);
      if (isHeld || mayLackAddresses(service, rows.tasksOfService(service.id)))
        this.#heldUntilMs.set(id, Infinity);
      else if (this.#heldUntilMs.get(id) === Infinity) this.#heldUntilMs.set(id, this.#nowMs);
    }
  }

  /**
   * True if the service's update may have been held when the updater decided, which is shortly
   * before the commit. If clocks jump, any time since the spec was written counts.
   */
  #mayBeHeld({ id, current }: ServiceRow): boolean {
    const sinceMs = this.#isTimeTrue ? this.#nowMs - slackMs : current.writtenAtMs;
    return (this.#heldUntilMs.get(id) ?? -Infinity) >= sinceMs;
  }

  #checkService({ before, after }: ServiceChange): void {
    if (before === undefined || after === undefined) return;
    if (before.lifecycle === after.lifecycle) return;
    const from = stateOf(before.lifecycle);
    const to = stateOf(after.lifecycle);
    const { name } = after.current.spec;
    if (from !== to) {
      if (to !== UpdateState.updateNone) this.#seen(`update ${updateWords[to]}`);
      // Only a new spec clears the update status.
      const isLegal =
        to === UpdateState.updateNone
          ? after.current.version !== before.current.version
          : legalSteps[from].includes(to);
      if (!isLegal) this.#complain('T7', `update of ${name} went from ${from} to ${to}`);
    }
    if (from !== to && to === UpdateState.rollbackStarted) this.#checkRollback(before, after);
    const isEnd = to === UpdateState.completed || to === UpdateState.rollbackCompleted;
    if (from !== to && isEnd) this.#checkEnd(after);
  }

  /**
   * A manual rollback restores the previous spec; an automatic one restores the spec from before
   * the update.
   */
  #checkRollback(before: ServiceRow, after: ServiceRow): void {
    const message = after.lifecycle?.message ?? '';
    // An update that resumes an earlier rollback restores no spec, so there is nothing to check.
    if (message === 'rollback in progress') return;
    const isByHand = message.startsWith('manually');
    this.#seen(isByHand ? 'rollback by hand' : 'rollback after a failure');
    const begun = isByHand ? 0 : (before.lifecycle?.rollbackVersion ?? 0);
    const target = this.#specs.get(after.id)?.get(begun);
    // If the manager started from a snapshot, the checker may not know the rollback's target spec.
    if (begun > 0 && target === undefined) return;
    const wanted = target ?? this.#beforeStop(before) ?? before.previous?.spec;
    // A user's rollback passes over restarts. That of a release has the same status.
    const shown = isByHand ? previousRevision(before)?.spec : undefined;
    const isSame = [wanted, shown].some(
      (spec) => spec && equalBytes(encodeServiceSpec(spec), encodeServiceSpec(after.current.spec)),
    );
    const { name } = after.current.spec;
    if (!isSame) this.#complain('T7', `rollback of ${name} does not lead to what it was before`);
  }

  /** A stop or a restart during a release is not what its rollback undoes. A stop stays in force. */
  #beforeStop({ id, current, previous }: ServiceRow) {
    const isMark = ([key]) => key === VerbLabel.stopped || key === VerbLabel.stopTimeout;
    const marks = [...current.spec.labels].filter(isMark);
    if (!previous) return undefined;
    const { startedAtMs = Infinity } = activeRelease(this.#stacks.get(stackOf(current.spec))) ?? {};
    const wasRestarted =
      previous.writtenAtMs > startedAtMs && [...previous.spec.labels].some(isMark);
    if (marks.length === 0 && !wasRestarted) return undefined;
    const marked = (spec) => ({
      ...spec,
      labels: new Map([...[...spec.labels].filter((label) => !isMark(label)), ...marks]),
    });
    const differs = (spec) =>
      !equalBytes(encodeServiceSpec(spec), encodeServiceSpec(marked(current.spec)));
    if (differs(marked(previous.spec))) return undefined;
    const earlier = [...(this.#specs.get(id) ?? [])].filter(
      ([version]) => version < current.version,
    );
    return earlier.map(([, spec]) => marked(spec)).findLast(differs);
  }

  /**
   * Checks that a completed update leaves no task of another spec, and no task that never ran
   * unless failures are tolerated.
   */
  #checkEnd(service: ServiceRow): void {
    const { current, lifecycle } = service;
    const { name } = current.spec;
    const failed = new Set(lifecycle?.failedSlots);
    const config = configOf(service);
    const { data } = activeRelease(this.#stacks.get(stackOf(current.spec))) ?? {};
    const bears =
      data?.phase === DataPhase.dataSwapped ||
      config?.failureAction === UpdateFailureAction.updateContinue;
    const image = current.spec.task?.container?.image ?? '';
    for (const [key, rows] of this.#slots) {
      if (!key.startsWith(`${service.id}/`)) continue;
      const wanted = [...rows.values()].filter(isWanted);
      const node = this.#nodes.get(key.split('/')[1] ?? '');
      const newest = newestOf(rows.values());
      // If the new task failed permanently, the old one keeps running.
      const hasFailed =
        newest !== undefined && isTerminal(newest) && !isStale(newest, current.spec);
      const isShut = key.split('/')[1] !== '' && node !== undefined && !isOpen(node);
      for (const task of wanted) {
        if (!isShut && !hasFailed && isStale(task, current.spec)) {
          this.#complain('T7', `update of ${name} is over, and ${task.id} has another spec`);
        }
      }
      const since = lifecycle?.specVersion ?? 0;
      const isDead = wanted.some(
        (task) => task.byUpdate && task.revision.version >= since && !failed.has(slotName(task)),
      );
      const isStrict = !bears && (config?.maxFailureRatio ?? 0) === 0;
      if (isStrict && isDead && deadImages.includes(image) && lifecycle?.slots !== 0) {
        this.#complain('T7', `update of ${name} to ${image} is said to be complete`);
      }
    }
  }

  #checkSlot(service: ServiceRow, key: string, changes: readonly TaskChange[]): void {
    const rows = [...(this.#slots.get(key)?.values() ?? [])];
    for (const change of changes) {
      this.#checkStop(service, rows, change);
      this.#checkStart(service, rows, change);
      this.#checkRestart(service, changes, change);
      this.#checkHeld(service, changes, change);
    }
    if (rows.every(({ desiredState }) => desiredState === TaskState.remove)) {
      for (const made of this.#made.keys()) {
        if (made.startsWith(`${key} `)) this.#made.delete(made);
      }
    }
  }

  /** Checks that a start-first update shuts down a running task only once its replacement runs. */
  #checkStop(service: ServiceRow, rows: readonly TaskRow[], { before, after }: TaskChange): void {
    if (before === undefined || after?.desiredState !== TaskState.shutdown) return;
    const wasServing = isWanted(before) && before.reportedState === TaskState.running;
    const isStopped = wasServing && after.reportedState === TaskState.running;
    if (!isStopped || !this.#mayStay(service, before) || service.lifecycle === undefined) return;
    if (orderOf(service) !== UpdateOrder.startFirst || isOnlyWriter(before.revision.spec)) return;
    // The version that a rollback leaves may be the first to allow only one instance.
    const isBack = stateOf(service.lifecycle) === UpdateState.rollbackStarted;
    const { route, endpoint } = service.current.spec;
    const hasPort = route !== undefined || Boolean(endpoint?.ports.length);
    if (isBack && !hasPort && service.previous?.spec.update?.order === UpdateOrder.stopFirst)
      return;
    const other = rows.find(
      (task) => task.id !== after.id && isWanted(task) && task.reportedState === TaskState.running,
    );
    if (other === undefined) {
      this.#complain('T7', `${after.id} was stopped though nothing else runs in its slot`);
    } else this.#seen('start-first: the new task ran before the old one was stopped');
  }

  /**
   * False if something other than an update may shut the task down: a down or drained node, a
   * placement constraint, or a volume.
   */
  #mayStay(service: ServiceRow, task: TaskRow): boolean {
    if (isDisplaced(task, this.#volumes) || isRolledBack(task, this.#stacks)) return false;
    const node = this.#nodes.get(task.nodeId);
    const isHere = node?.status.state !== NodeState.nodeDown && node !== undefined;
    const isFree = (service.current.spec.task?.placement?.constraints ?? []).length === 0;
    return isHere && isFree && node.spec.availability !== NodeAvailability.drain;
  }

  /**
   * Stop-first: a task may start only when the slot's other tasks have stopped or their stop
   * timeout has passed.
   */
  #checkStart(service: ServiceRow, rows: readonly TaskRow[], { before, after }: TaskChange): void {
    if (after?.desiredState !== TaskState.running) return;
    if (before !== undefined && before.desiredState >= TaskState.running) return;
    const waitedMs = before === undefined ? 0 : after.updatedAtMs - before.delaySinceMs;
    const isEarly = before !== undefined && waitedMs + slackMs < before.delayMs;
    if (isEarly && before.delayMs > 0 && this.#isTimeTrue) {
      this.#complain('T7', `${after.id} starts ${waitedMs} ms into a delay of ${before.delayMs}`);
    }
    if (before !== undefined && before.delayMs > 0) this.#seen('restart waited for its delay');
    const hasWaited = waitedMs + slackMs >= oldTaskStopMs;
    // A move to another node starts the new task while the old one runs, or abandons a replacement
    // that never started; with start-first, also one that never became ready.
    const tooLate =
      orderOf(service) === UpdateOrder.stopFirst ? TaskState.starting : TaskState.running;
    const isMove = rows.some(
      (task) =>
        task.move &&
        task.updatedAtMs === after.updatedAtMs &&
        (isWanted(task) || task.reportedState < tooLate),
    );
    const isFirst = isMove || (after.byUpdate && orderOf(service) !== UpdateOrder.stopFirst);
    const old = rows.find((task) => task.id !== after.id && this.#isStopping(task));
    if (old === undefined) return;
    if (hasWaited) this.#seen('restart did not wait for a task that does not stop');
    else if (!isFirst && this.#isTimeTrue) {
      this.#complain('T7', `${after.id} is to run while ${old.id} of its slot has not stopped`);
    }
  }

  #isStopping(task: TaskRow): boolean {
    if (task.desiredState !== TaskState.shutdown || isTerminal(task) || !isPlaced(task)) {
      return false;
    }
    const node = this.#nodes.get(task.nodeId);
    // A node without its engine reports in this way that the task has stopped.
    if (node?.status.description?.deadTasks.includes(task.id)) return false;
    return node !== undefined && node.status.state !== NodeState.nodeDown;
  }

  /** Checks that the replacement of a task that has run keeps its spec while the update is held. */
  #checkHeld(
    service: ServiceRow,
    changes: readonly TaskChange[],
    { before, after }: TaskChange,
  ): void {
    const isHeld = (this.#heldSinceMs.get(service.id) ?? Infinity) < this.#nowMs - slackMs;
    if (before !== undefined || after === undefined || !isHeld || !this.#isTimeTrue) return;
    if (stateOf(service.lifecycle) !== UpdateState.updating) return;
    const { spec } = service.current;
    const old = changes.find((change) => (change.before?.runningSinceMs ?? 0) > 0)?.before
      ?.revision;
    if (old === undefined || old.spec.task?.container?.image === spec.task?.container?.image)
      return;
    // A secret or network that only the old spec names may have been removed.
    if (resourceIds(old.spec).some((id) => !resourceIds(spec).includes(id))) return;
    if (after.revision.version !== old.version)
      this.#complain('T7', `${after.id} got the spec of the held update of ${spec.name}`);
  }

  /** Checks that a task that ended is replaced only as its restart policy allows. */
  #checkRestart(
    service: ServiceRow,
    changes: readonly TaskChange[],
    { before, after }: TaskChange,
  ): void {
    if (before !== undefined || after === undefined) return;
    // A task that is created to move a replica to another node does not count as a restart.
    if (changes.some((change) => change.after?.move !== undefined && !isTerminal(change.after)))
      return;
    const { version } = after.revision;
    const made = `${slotKey(after)} ${version}`;
    const count = (this.#made.get(made) ?? 0) + 1;
    this.#made.set(made, count);
    const policy = after.revision.spec.task?.restart;
    const attempts = policy?.maxAttempts ?? 0;
    const isCounted = attempts > 0 && (policy?.windowNs ?? 0) === 0 && after.slot > 0;
    // Only the replacement of a task with the same spec version is limited by this policy. A task
    // of an older spec restarts under its own.
    const isAgain = changes.some(
      (change) =>
        change.before !== undefined &&
        isWanted(change.before) &&
        change.before.revision.version === version,
    );
    if (isCounted && isAgain && count > attempts + 1) {
      this.#complain('RP', `slot ${made} got task ${count} with ${attempts} attempts`);
    }
    if (isCounted && count === attempts + 1) this.#seen('restart attempts used up');
    const ended = changes.find(
      (change) =>
        change.before !== undefined &&
        isTerminal(change.before) &&
        isWanted(change.before) &&
        change.before.revision.version === version,
    )?.before;
    if (ended === undefined) return;
    this.#seen('restart of a task that ended');
    const delayNs = policy?.delayNs ?? 0;
    const isHere = this.#mayStay(service, ended);
    if (delayNs > 0 && isHere && after.desiredState === TaskState.running) {
      this.#complain('RP', `${after.id} does not wait for the delay of its policy`);
    }
    const isComplete = ended.reportedState === TaskState.complete;
    const isRefused =
      policy?.condition === RestartCondition.restartNone ||
      (policy?.condition === RestartCondition.restartOnFailure && isComplete);
    const { name } = service.current.spec;
    if (isRefused) this.#complain('RP', `task ${ended.id} of ${name} was replaced`);
  }

  /**
   * Returns the slot's new task if the updater created it, not if a move or a restart after a
   * lost task brought the new spec.
   */
  #takenBy(service: ServiceRow, changes: readonly TaskChange[]): TaskRow | undefined {
    const made = changes.find(
      ({ before, after }) => before === undefined && after?.byUpdate,
    )?.after;
    if (made === undefined || service.lifecycle === undefined) return undefined;
    const isRestart = changes.some(
      ({ before, after }) =>
        before !== undefined &&
        isWanted(before) &&
        after?.desiredState === TaskState.shutdown &&
        (isTerminal(before) || (before.nodeId !== '' && !this.#mayStay(service, before))),
    );
    const isMove = changes.some(
      ({ after }) =>
        after?.move !== undefined && (isWanted(after) || after.reportedState < TaskState.starting),
    );
    return isRestart || isMove ? undefined : made;
  }

  /**
   * Checks that an update works on at most `parallelism` slots at once. A slot is busy until its
   * new task has run for the update delay.
   */
  #checkWorkers(made: readonly TaskRow[]): void {
    const [first] = made;
    const service = first === undefined ? undefined : this.#services.get(first.serviceId);
    const status = service?.lifecycle;
    if (first === undefined || service === undefined || status === undefined) return;
    const known = this.#taken.get(service.id);
    const taken =
      known?.specVersion === status.specVersion
        ? known
        : { specVersion: status.specVersion, slots: new Set<string>() };
    this.#taken.set(service.id, taken);
    for (const task of made) taken.slots.add(slotKey(task));
    const config = configOf(service);
    const parallelism = config?.parallelism ?? 1;
    if (parallelism === 0) return;
    const delayMs = (config?.delayNs ?? 0) / nanosecondsPerMillisecond;
    const nowMs = first.updatedAtMs;
    const settledMs = this.#isTimeTrue ? nowMs - delayMs : Infinity;
    const busy = this.#withoutPassed(
      [...taken.slots].filter((key) => this.#isBusy(key, status, settledMs)),
      made,
      this.#mayBeHeld(service),
    );
    if (busy.length > 1) this.#seen('several slots updated at the same time');
    if (busy.length > parallelism) {
      const { name } = service.current.spec;
      this.#complain('T7', `${busy.length} slots of ${name} are updated at once: ${busy.join()}`);
    }
  }

  /**
   * Removes the busy slots that do not count towards an update's parallelism. The updater may skip
   * a slot whose new task was already pending. In that case, or while it waits for a dependency,
   * slots without a placed task do not count either.
   */
  #withoutPassed(
    busy: readonly string[],
    made: readonly TaskRow[],
    isHeld: boolean,
  ): readonly string[] {
    const rowsOf = (key: string): TaskRow[] => [...(this.#slots.get(key)?.values() ?? [])];
    const now = new Set(made.map(slotKey));
    const isPassed = (key: string): boolean =>
      !now.has(key) && rowsOf(key).some((task) => isWanted(task) && !isPlaced(task));
    if (!isHeld && !busy.some(isPassed)) return busy;
    const hasPlaced = (key: string): boolean =>
      rowsOf(key).some((task) => isPlaced(task) && !isTerminal(task));
    return busy.filter((key) => !isPassed(key) && hasPlaced(key));
  }

  #isBusy(key: string, status: ServiceLifecycle, settledMs: number): boolean {
    const rows = [...(this.#slots.get(key)?.values() ?? [])].filter(
      (task) => task.byUpdate && task.revision.version >= status.specVersion,
    );
    const [any] = rows;
    if (any === undefined || !rows.some(isWanted)) return false;
    if (status.failedSlots.includes(slotName(any))) return false;
    const settled = rows.flatMap((task) => {
      if (task.runningSinceMs > 0) return [task.runningSinceMs];
      return endedByItself(task) ? [task.appliedAtMs] : [];
    });
    return settled.length === 0 || Math.min(...settled) > settledMs + slackMs;
  }
}

const updateWords: Readonly<Record<UpdateState, string>> = {
  [UpdateState.updateNone]: 'cleared',
  [UpdateState.updating]: 'begun',
  [UpdateState.paused]: 'paused',
  [UpdateState.completed]: 'completed',
  [UpdateState.rollbackStarted]: 'rolled back',
  [UpdateState.rollbackPaused]: 'paused in its rollback',
  [UpdateState.rollbackCompleted]: 'completed in its rollback',
};

function put<Value>(map: Map<string, Value>, key: string, value: Value | undefined): void {
  if (value === undefined) map.delete(key);
  else map.set(key, value);
}

function slotKey(task: TaskRow): string {
  const slot = task.slot === 0 ? `${task.nodeId}/0` : `/${task.slot}`;
  return `${task.serviceId}/${slot}/${task.jobIteration}`;
}

function slotName(task: TaskRow): string {
  return task.slot === 0 ? task.nodeId : String(task.slot);
}

function newestOf(tasks: Iterable<TaskRow>): TaskRow | undefined {
  return [...tasks].toSorted((left, right) => left.createdAtMs - right.createdAtMs).at(-1);
}

function isWanted(task: TaskRow): boolean {
  return task.desiredState <= TaskState.running;
}

/**
 * True if the task ended on its own, not because its node was drained or is down. In those cases
 * the slot waits for the replacement.
 */
function endedByItself({ reportedState }: TaskRow): boolean {
  return (
    reportedState === TaskState.complete ||
    reportedState === TaskState.failed ||
    reportedState === TaskState.rejected
  );
}

function isOpen(node: NodeRow): boolean {
  return (
    node.status.state === NodeState.nodeReady && node.spec.availability === NodeAvailability.active
  );
}

function stateOf(lifecycle: ServiceLifecycle | undefined): UpdateState {
  return lifecycle?.updateState ?? UpdateState.updateNone;
}

/** The update settings in force: the rollback's while a rollback is running or paused. */
function configOf({ current, lifecycle }: ServiceRow): UpdateConfig | undefined {
  const state = stateOf(lifecycle);
  const isBack =
    state === UpdateState.rollbackStarted ||
    state === UpdateState.rollbackPaused ||
    state === UpdateState.rollbackCompleted;
  return isBack ? current.spec.rollback : current.spec.update;
}

/** A service with an exclusive volume stops first, whatever its settings say. An image's volume counts only once a node has reported it. */
function orderOf(service: ServiceRow): UpdateOrder | undefined {
  if (mountsAlone(service.current.spec)) return UpdateOrder.stopFirst;
  if (isOnlyWriter(service.current.spec)) return undefined;
  return configOf(service)?.order ?? UpdateOrder.stopFirst;
}

function mountsAlone(spec: ServiceSpec): boolean {
  return isOnlyWriter(spec) && spec.task?.container?.mounts.length !== 0;
}

/**
 * True if a task's container or port settings differ from those in `spec`. Simulated users change
 * nothing else about a task.
 */
function isStale(task: TaskRow, spec: ServiceSpec): boolean {
  const { spec: own } = task.revision;
  return !equalBytes(taskBytes(own), taskBytes(spec));
}

/** New constraints need not replace a task with volumes: it stays if they allow its node, and otherwise a move replaces it. */
function taskBytes(spec: ServiceSpec): Uint8Array {
  const { task = newTaskSpec(), endpoint } = spec;
  const work = encodeTaskSpec(hasVolumes(spec) ? { ...task, placement: undefined } : task);
  const ports = encodeEndpointSpec(endpoint ?? newEndpointSpec());
  return Uint8Array.from([...work, ...ports]);
}
