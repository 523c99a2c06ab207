import type { Clock } from '../../common/ports/clock.ts';
import type { LogMessage, LogOptions } from '../../common/ports/cluster-api.ts';
import { limits } from '../../common/pure/limits.ts';
import type { NodeId, ServiceId, TaskId } from '../../common/pure/ids.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { LogSource, LogVerdict, newLogRead } from '../../proto/gen/logs.ts';
import type { PublishLogsRequest } from '../../proto/gen/logs.ts';
import { NodeState, Table, TaskState } from '../../proto/gen/objects.ts';
import { taskOf, type StoreEvent } from '../store/events.ts';
import type { TaskRow } from '../store/rows.ts';
import { isPlaced, isTerminal } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { LineQueue } from './line-queue.ts';
import type { LineBatch } from './line-queue.ts';
import type { LogSink } from './log-sink.ts';
import { TaskRead } from './task-read.ts';
import { maxLogReads } from './limits.ts';

/** How long a node may be unavailable before clients that read its logs are notified. */
export const logNodeMs = 5000;

/** The service or task whose logs are read. */
export type LogTarget =
  | { readonly kind: 'service'; readonly id: ServiceId }
  | { readonly kind: 'task'; readonly id: TaskId };

export interface LogReaderParts {
  readonly view: () => StoreView;
  readonly clock: Clock;
  readonly newReadId: () => string;
  /** True while the node has a log subscription stream open to some manager. */
  readonly isListening: (nodeId: NodeId) => boolean;
  /** Subscribes to a task's log on its node. */
  readonly begin: (read: TaskRead) => void;
  /** Cancels a log subscription on its node. */
  readonly cancel: (read: TaskRead) => void;
  /** Drops a log subscription that its node has ended, or whose node is unavailable. */
  readonly forget: (read: TaskRead) => void;
}

/**
 * Serves one client's request for the logs of a service or task. It picks the tasks to read, queues
 * their lines, and reports logs that are unavailable.
 *
 * `messages` may be iterated once. While the client does not consume, reading stops once the queue
 * is full.
 */
export class LogReader implements LogSink {
  readonly #parts: LogReaderParts;
  readonly #target: LogTarget;
  readonly #options: LogOptions;
  readonly #reads = new Map<TaskId, TaskRead>();
  /** Tasks whose logs are not read yet because of the limit on concurrent reads. */
  readonly #waiting = new Set<TaskId>();
  /** Tasks that still exist and whose logs have been read to the end. */
  readonly #done = new Set<TaskId>();
  /** Tasks that had started when the request began. `--tail` applies only to these. */
  readonly #first = new Set<TaskId>();
  /** Disconnected nodes that are still within their grace period to reconnect. */
  readonly #awaited = new Set<NodeId>();
  /** Nodes already reported to the client as unavailable. */
  readonly #missed = new Set<NodeId>();
  readonly #notices: LogMessage[] = [];
  readonly #lines = new LineQueue();
  readonly #changed = new Wakeup();
  #group: TaskGroup | undefined;
  #hasToldOfLimit = false;
  #isFilling = false;

  constructor(parts: LogReaderParts, target: LogTarget, options: LogOptions) {
    this.#parts = parts;
    this.#target = target;
    this.#options = options;
  }

  /** Yields log lines and notices until no more can come or `signal` aborts. */
  async *messages(signal: AbortSignal): AsyncGenerator<readonly LogMessage[], void> {
    await using group = new TaskGroup(signal);
    this.#group = group;
    try {
      this.#begin();
      while (!group.signal.aborted) {
        const batch = this.#lines.take();
        if (this.#notices.length > 0) yield this.#notices.splice(0);
        if (batch !== undefined) yield messagesOf(batch);
        else if (this.#isOver()) return;
        else await this.#changed.wait(group.signal);
      }
    } finally {
      for (const read of this.#reads.values()) this.#parts.cancel(read);
      this.#reads.clear();
      this.#lines.release();
    }
  }

  async publish(
    read: TaskRead,
    request: PublishLogsRequest,
    signal: AbortSignal,
  ): Promise<LogVerdict> {
    const { lines, sequence, end, error } = request;
    if (lines.length === 0 && !end) return await this.#lines.awaitRoom(this.#parts.clock, signal);
    if (!read.hasTaken(sequence)) {
      if (lines.length > 0 && this.#lines.isFull) return LogVerdict.later;
      if (lines.length > 0) this.#lines.push({ read, lines });
      read.take(sequence, lines);
    }
    if (end) this.#end(read, error);
    this.#changed.notify();
    return LogVerdict.accepted;
  }

  /** Handles a store event, to track new and removed tasks. Only needed with `--follow`. */
  note(event: StoreEvent): void {
    const task = taskOf(event);
    if (task !== undefined) {
      if (!this.#concerns(task)) return;
      if (event.after === undefined) this.#forget(task.id);
      else this.#consider(task);
    } else if (event.table === Table.nodes && event.after === undefined)
      this.#endLost(this.#reads.values());
    else if (event.table !== Table.services || event.key !== this.#target.id) return;
    this.#changed.notify();
  }

  /** Re-reads the tasks from the store after a snapshot skipped events. */
  stateReplaced(): void {
    const view = this.#parts.view();
    for (const taskId of new Set([...this.#waiting, ...this.#done, ...this.#first]))
      if (view.task(taskId) === undefined) this.#forget(taskId);
    this.#endLost(this.#reads.values());
    for (const task of this.#tasks()) this.#consider(task);
    this.#changed.notify();
  }

  /** Called when the node's log subscription stream is open again. */
  nodeCame(nodeId: NodeId): void {
    this.#missed.delete(nodeId);
  }

  /** Called when the node disconnects. It is reported unavailable after `logNodeMs`. */
  nodeWent(nodeId: NodeId): void {
    if (this.#awaited.has(nodeId) || !this.#isReading(nodeId)) return;
    const status = this.#parts.view().node(nodeId)?.status;
    if (status === undefined || status.state === NodeState.nodeDown) {
      this.#giveUp(nodeId);
      return;
    }
    this.#awaited.add(nodeId);
    this.#group?.spawn('node that is away', async (signal) => {
      await this.#parts.clock.sleep(logNodeMs, signal);
      this.#awaited.delete(nodeId);
      if (!this.#parts.isListening(nodeId)) this.#giveUp(nodeId);
    });
  }

  #begin(): void {
    for (const task of this.#tasks()) {
      if (!hasStarted(task)) continue;
      this.#first.add(task.id);
      this.#waiting.add(task.id);
    }
    this.#fill();
  }

  #tasks(): readonly TaskRow[] {
    const view = this.#parts.view();
    if (this.#target.kind === 'service') return view.tasksOfService(this.#target.id);
    const task = view.task(this.#target.id);
    return task === undefined ? [] : [task];
  }

  #concerns(task: TaskRow): boolean {
    const { kind, id } = this.#target;
    return kind === 'service' ? task.serviceId === id : task.id === id;
  }

  #consider(task: TaskRow): void {
    if (!hasStarted(task) || this.#reads.has(task.id) || this.#done.has(task.id)) return;
    this.#waiting.add(task.id);
    this.#fill();
  }

  #forget(taskId: TaskId): void {
    const read = this.#reads.get(taskId);
    if (read !== undefined) this.#endLost([read]);
    for (const tasks of [this.#waiting, this.#done, this.#first]) tasks.delete(taskId);
  }

  /**
   * Starts reading waiting tasks, up to the limit on concurrent reads. A read that ends meanwhile
   * frees its slot for this same pass.
   */
  #fill(): void {
    if (this.#isFilling) return;
    this.#isFilling = true;
    for (const taskId of this.#waiting) {
      const task = this.#parts.view().task(taskId);
      if (task !== undefined && this.#reads.size >= maxLogReads) {
        this.#tellOfLimit(task);
        break;
      }
      this.#waiting.delete(taskId);
      if (task !== undefined) this.#read(task);
    }
    this.#isFilling = false;
  }

  #read(task: TaskRow): void {
    const { id: taskId, serviceId, nodeId } = task;
    const tail = this.#first.has(taskId) ? this.#options.tail : undefined;
    const tty = task.revision.spec.task?.container?.tty === true;
    const { stdout, stderr, follow, since } = this.#options;
    const order = newLogRead({
      taskId,
      tty,
      stdout,
      stderr,
      follow,
      since,
      tail: tail ?? -1,
      sequence: 1,
    });
    const read = new TaskRead({ id: this.#parts.newReadId(), serviceId, nodeId, order });
    this.#reads.set(taskId, read);
    this.#parts.begin(read);
    if (!this.#parts.isListening(nodeId)) this.nodeWent(nodeId);
  }

  /**
   * Warns a `--follow` client once about the limit on concurrent reads, because the waiting tasks
   * may never get a slot.
   */
  #tellOfLimit({ id: taskId, serviceId, nodeId }: TaskRow): void {
    if (!this.#options.follow || this.#hasToldOfLimit) return;
    this.#hasToldOfLimit = true;
    const reason = `no more than ${maxLogReads} tasks are followed at once`;
    this.#notice({ kind: 'taskMissing', serviceId, taskId, nodeId, reason });
  }

  #end(read: TaskRead, error: string): void {
    if (this.#reads.get(read.taskId) !== read) return;
    this.#parts.forget(read);
    this.#reads.delete(read.taskId);
    this.#done.add(read.taskId);
    const { serviceId, taskId, nodeId } = read;
    if (error !== '')
      this.#notice({ kind: 'taskMissing', serviceId, taskId, nodeId, reason: error });
    this.#fill();
  }

  /**
   * Ends reads of removed tasks or nodes if the node is disconnected; the rest of those logs is
   * lost. A node within its grace period may still reconnect and send them.
   */
  #endLost(reads: Iterable<TaskRead>): void {
    for (const read of reads) {
      const { nodeId } = read;
      const isAway = !this.#parts.isListening(nodeId) && !this.#awaited.has(nodeId);
      if (isAway && this.#isLost(read)) this.#end(read, '');
    }
  }

  /**
   * True if the task or its node was removed, so there is no log to read even if the node returns.
   */
  #isLost({ taskId, nodeId }: TaskRead): boolean {
    const view = this.#parts.view();
    return view.task(taskId) === undefined || view.node(nodeId) === undefined;
  }

  #isReading(nodeId: NodeId): boolean {
    return this.#reads.values().some((read) => read.nodeId === nodeId);
  }

  /**
   * Reports a node as unavailable, once, and ends its reads. With `--follow`, reads of existing
   * tasks resume when the node returns.
   */
  #giveUp(nodeId: NodeId): void {
    const reads = [...this.#reads.values()].filter((read) => read.nodeId === nodeId);
    const [first] = reads;
    if (first === undefined) return;
    // The logs of a removed node's tasks are gone for good, so the service's logs are complete without them.
    const isGone = this.#target.kind === 'service' && this.#parts.view().node(nodeId) === undefined;
    if (!isGone && !this.#missed.has(nodeId)) {
      this.#missed.add(nodeId);
      const { serviceId, taskId } = first;
      this.#notice({ kind: 'nodeMissing', serviceId, taskId, nodeId });
    }
    for (const read of reads) if (!this.#options.follow || this.#isLost(read)) this.#end(read, '');
  }

  #notice(message: LogMessage): void {
    if (this.#notices.length < limits.logNotices) this.#notices.push(message);
    this.#changed.notify();
  }

  /** True if no log is being read and no further task can start. */
  #isOver(): boolean {
    if (this.#reads.size > 0 || this.#waiting.size > 0) return false;
    if (!this.#options.follow) return true;
    const { kind, id } = this.#target;
    const isThere = kind === 'service' && this.#parts.view().service(id) !== undefined;
    return !isThere && this.#tasks().every(isTerminal);
  }
}

/** True if the task has reached the `starting` state. Before that it has no output. */
function hasStarted(task: TaskRow): boolean {
  return isPlaced(task) && task.reportedState >= TaskState.starting;
}

function messagesOf({ read, lines }: LineBatch): readonly LogMessage[] {
  const { serviceId, taskId, nodeId } = read;
  return lines.map(({ source, timestamp, details, text }) => ({
    kind: 'line',
    serviceId,
    taskId,
    nodeId,
    source: source === LogSource.stderr ? 'stderr' : 'stdout',
    timestamp,
    details,
    text,
  }));
}
