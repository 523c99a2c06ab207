import type { LogMessage, LogOptions } from '../../../proto/ports/cluster-api.ts';
import { limits } from '../../../common/pure/limits.ts';
import { asId, type NodeId, type ServiceId, type TaskId } from '../../../common/pure/ids.ts';
import { passesFilter } from '../../../proto/streams/log-filter.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { LogVerdict, newLogRead } from '../../../proto/gen/logs.ts';
import type { KeptLog, LogLine, LogRead, PublishLogsRequest } from '../../../proto/gen/logs.ts';
import { Table, TaskState } from '../../../proto/gen/objects.ts';
import { taskOf, type StoreEvent } from '../../store/events.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { LineMerge } from './line-merge.ts';
import { awaitRoom } from './line-queue.ts';
import type { LogSink } from './log-sink.ts';
import { TaskRead } from './task-read.ts';
import { logNodeMs, maxLogReads } from './limits.ts';
import type { LogRelayParts } from './log-relay.ts';
import { isDown } from '../../store/node-status.ts';

/** While this many bytes wait to be merged, a reader opens no further task's log. */
const maxMergeBytes = 8_388_608;
/** With a filter, a larger `tail` means all matches. */
const maxCountedLines = 10_000;

export interface KeptTask extends KeptLog {
  readonly nodeId: NodeId;
}

/** The services or the task whose logs are read. */
export type LogTarget =
  | {
      readonly kind: 'services';
      readonly ids: readonly ServiceId[];
      /** Chooses among the services that appear while the logs are followed. */
      readonly admits?: (service: ServiceRow) => boolean;
      readonly includes?: (task: TaskRow) => boolean;
      /** Each of these is read too, unless its task still has a row. */
      readonly kept?: readonly KeptTask[];
    }
  | { readonly kind: 'task'; readonly id: TaskId };

/** A read that precedes the client's. It finds the end of a followed log's history, or the last matches of a filter. */
interface Probe {
  readonly next: LogRead;
  /** The number of matches that the client wants; 0 unless the probe counts them. */
  readonly count: number;
  /** The times of the last `count + 1` lines. The pieces of a long line share one. */
  readonly times: string[];
}

interface Source extends Pick<TaskRead, 'taskId' | 'serviceId' | 'nodeId'> {
  readonly tty: boolean;
  readonly removed?: KeptTask;
}

export interface LogReaderParts extends Omit<LogRelayParts, 'begin'> {
  readonly view: () => StoreView;
  /** True while the node has a log subscription stream open to some manager. */
  /** True while the node has a session with some manager, so that its lines can be expected. */
  readonly isConnected: (nodeId: NodeId) => boolean;
  /** Subscribes to a task's log on its node. */
  readonly begin: (read: TaskRead) => void;
  /** Cancels a log subscription on its node. */
  /** Drops a log subscription that its node has ended, or whose node is unavailable. */
}

/**
 * Serves one client's request for the logs of services or a task. It picks the tasks to read, merges
 * their lines by time, and reports logs that are unavailable.
 *
 * `messages` may be iterated once. While the client does not consume, reading stops once the buffers
 * are full.
 */
export class LogReader implements LogSink {
  readonly #parts: LogReaderParts;
  readonly #target: LogTarget;
  readonly #serviceIds: Set<ServiceId>;
  readonly #options: LogOptions;
  readonly #reads = new Map<TaskId, TaskRead>();
  /** Tasks whose logs are not read yet because of the limit on concurrent reads. */
  readonly #waiting = new Set<TaskId>();
  /** Tasks that still exist and whose logs have been read to the end. */
  readonly #done = new Set<TaskId>();
  /** Tasks that had started when the request began. `--tail` applies only to these. */
  readonly #first = new Set<TaskId>();
  /** The removed tasks whose kept logs are read. */
  readonly #kept = new Map<TaskId, KeptTask>();
  /** Disconnected nodes that are still within their grace period to reconnect. */
  readonly #awaited = new Set<NodeId>();
  /** Nodes already reported to the client as unavailable. */
  readonly #missed = new Set<NodeId>();
  readonly #notices: LogMessage[] = [];
  readonly #probes = new WeakMap<TaskRead, Probe>();
  readonly #lines: LineMerge;
  readonly #released = new Wakeup();
  readonly #changed = new Wakeup();
  #group: TaskGroup | undefined;
  #hasToldOfLimit = false;
  #isFilling = false;

  constructor(parts: LogReaderParts, target: LogTarget, options: LogOptions) {
    this.#parts = parts;
    this.#target = target;
    this.#serviceIds = new Set(target.kind === 'services' ? target.ids : []);
    this.#options = options;
    this.#lines = new LineMerge(parts.isConnected);
  }

  /** Yields log lines and notices until no more can come or `signal` aborts. */
  async *messages(signal: AbortSignal): AsyncGenerator<readonly LogMessage[], void> {
    await using group = new TaskGroup(signal);
    this.#group = group;
    try {
      this.#begin();
      while (!group.signal.aborted) {
        const waitMs = this.#waitMs();
        if (this.#notices.length > 0) yield this.#notices.splice(0);
        else if (waitMs === 0) yield this.#take();
        else if (this.#isOver()) return;
        else await this.#awaitChange(waitMs, group.signal);
      }
    } finally {
      for (const read of this.#reads.values()) this.#parts.cancel(read);
      this.#reads.clear();
      this.#released.notify();
    }
  }

  async publish(
    read: TaskRead,
    request: PublishLogsRequest,
    signal: AbortSignal,
  ): Promise<LogVerdict> {
    const { lines, sequence, end, error } = request;
    const { clock } = this.#parts;
    const isFull = (): boolean => this.#reads.has(read.taskId) && this.#lines.isFull(read.taskId);
    if (lines.length === 0 && !end) return await awaitRoom(clock, this.#released, isFull, signal);
    const probe = this.#probes.get(read);
    if (!read.hasTaken(sequence)) {
      if (lines.length > 0 && isFull()) return LogVerdict.later;
      if (probe === undefined) this.#lines.push(read.taskId, lines, clock.nowMs());
      else this.#noteTimes(probe, lines);
      read.take(sequence, lines);
    }
    if (end && probe !== undefined) this.#endProbe(read, probe, error);
    else if (end) this.#end(read, error);
    this.#changed.notify();
    return LogVerdict.accepted;
  }

  /** Handles a store event, to track new and removed tasks. Only needed with `--follow`. */
  note(event: StoreEvent): void {
    if (event.table === Table.services) this.#admit(this.#parts.view().service(asId(event.key)));
    const task = taskOf(event);
    if (task !== undefined) {
      if (!this.#concerns(task)) return;
      if (event.after === undefined) this.#forget(task.id);
      else this.#consider(task);
    } else if (event.table === Table.nodes && event.after === undefined)
      this.#endLost(this.#reads.values());
    else if (event.table !== Table.services || !this.#isTarget(event.key)) return;
    this.#changed.notify();
  }

  /** Re-reads the tasks from the store after a snapshot skipped events. */
  stateReplaced(): void {
    const view = this.#parts.view();
    for (const taskId of new Set([...this.#waiting, ...this.#done, ...this.#first]))
      if (view.task(taskId) === undefined && !this.#kept.has(taskId)) this.#forget(taskId);
    this.#endLost(this.#reads.values());
    for (const service of view.services()) this.#admit(service);
    for (const task of this.#tasks()) this.#consider(task);
    this.#changed.notify();
  }

  /** Called when the node's log subscription stream is open again. */
  nodeCame(nodeId: NodeId): void {
    this.#missed.delete(nodeId);
  }

  /** Called when the node disconnects. It is reported unavailable after `logNodeMs`. */
  nodeWent(nodeId: NodeId): void {
    this.#changed.notify();
    if (this.#awaited.has(nodeId) || !this.#isReading(nodeId)) return;
    if (isDown(this.#parts.view().node(nodeId))) {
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

  #waitMs(): number {
    // Tasks beyond the limit on concurrent reads may have older lines, and get a slot when a short log ends.
    const [next] = this.#waiting;
    const awaitsSlots = next !== undefined && (!this.#options.follow || this.#kept.has(next));
    return this.#lines.waitMs(this.#parts.clock.nowMs(), awaitsSlots);
  }

  #take(): readonly LogMessage[] {
    const messages = this.#lines.take(this.#parts.clock.nowMs());
    this.#released.notify();
    this.#fill();
    const { filter } = this.#options;
    if (filter === undefined) return messages;
    // The nodes send all lines of a followed log.
    return messages.filter((message) => message.kind !== 'line' || passesFilter(filter, message));
  }

  async #awaitChange(durationMs: number, signal: AbortSignal): Promise<void> {
    if (durationMs === Infinity) return await this.#changed.wait(signal);
    await this.#changed.waitUpTo({ clock: this.#parts.clock, durationMs, signal });
  }

  #begin(): void {
    const view = this.#parts.view();
    for (const one of (this.#target.kind === 'services' && this.#target.kept) || [])
      if (view.task(asId(one.taskId)) === undefined) this.#kept.set(asId(one.taskId), one);
    const tasks = [
      ...this.#tasks().filter(hasStarted),
      ...[...this.#kept].map(([id, { firstMs }]) => ({ id, createdAtMs: firstMs })),
    ];
    // Of more logs than can be read at once, the oldest go first.
    if (this.#kept.size > 0) tasks.sort((one, other) => one.createdAtMs - other.createdAtMs);
    for (const { id } of tasks) {
      this.#first.add(id);
      this.#waiting.add(id);
    }
    this.#fill();
  }

  #tasks(): readonly TaskRow[] {
    const view = this.#parts.view();
    if (this.#target.kind === 'services')
      return [...this.#serviceIds]
        .flatMap((id) => view.tasksOfService(id))
        .filter((task) => this.#concerns(task));
    const task = view.task(this.#target.id);
    return task === undefined ? [] : [task];
  }

  #concerns(task: TaskRow): boolean {
    const target = this.#target;
    if (target.kind === 'task') return task.id === target.id;
    return this.#isTarget(task.serviceId) && target.includes?.(task) !== false;
  }

  #isTarget(serviceId: string): boolean {
    return this.#serviceIds.has(asId(serviceId));
  }

  #admit(service: ServiceRow | undefined): void {
    const target = this.#target;
    if (service !== undefined && target.kind === 'services' && target.admits?.(service) === true)
      this.#serviceIds.add(service.id);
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
      const task = this.#sourceOf(taskId);
      if (task !== undefined && this.#reads.size >= maxLogReads) {
        this.#tellOfLimit(task);
        break;
      }
      if (this.#lines.bytes >= maxMergeBytes) break;
      this.#waiting.delete(taskId);
      if (task !== undefined) this.#read(task);
    }
    this.#isFilling = false;
  }

  #sourceOf(taskId: TaskId): Source | undefined {
    const kept = this.#kept.get(taskId);
    if (kept) return { ...kept, taskId, serviceId: asId(kept.serviceId), removed: kept };
    const task = this.#parts.view().task(taskId);
    const tty = task?.revision.spec.task?.container?.tty === true;
    return task && { taskId, serviceId: task.serviceId, nodeId: task.nodeId, tty };
  }

  #read({ taskId, serviceId, nodeId, tty, removed }: Source): void {
    const isFirst = this.#first.has(taskId);
    const tail = isFirst ? this.#options.tail : undefined;
    const { stdout, stderr, follow, since, filter, findsRotation = false } = this.#options;
    // The engine would count the last lines, not the last matches.
    const matches = filter?.text || filter?.until ? (tail ?? 0) : 0;
    const count = matches > maxCountedLines ? 0 : matches;
    const order = newLogRead({
      // The merge finds the end of a followed log's history by its last line, so it needs all lines.
      ...(follow ? {} : filter),
      taskId,
      tty,
      stdout,
      stderr,
      follow,
      since,
      findsRotation,
      skipsKept: this.#options.readsKept !== true,
      tail: matches > 0 ? -1 : (tail ?? -1),
      sequence: 1,
    });
    const read = new TaskRead({ id: this.#parts.newReadId(), serviceId, nodeId, order, removed });
    this.#lines.open(read, this.#parts.clock.nowMs());
    if (count > 0 || (follow && isFirst && this.#first.size > 1 && tail !== 0)) {
      const last = { ...order, follow: false, ...(count > 0 ? filter : { tail: 1 }) };
      const probe = new TaskRead({ id: this.#parts.newReadId(), serviceId, nodeId, order: last });
      this.#probes.set(probe, { next: order, count, times: [] });
      this.#subscribe(probe);
      return;
    }
    if (follow) this.#lines.endHistory(taskId, '');
    this.#subscribe(read);
  }

  #subscribe(read: TaskRead): void {
    this.#reads.set(read.taskId, read);
    this.#parts.begin(read);
    if (!this.#parts.isListening(read.nodeId)) this.nodeWent(read.nodeId);
  }

  #noteTimes({ times, count }: Probe, lines: readonly LogLine[]): void {
    for (const line of lines) if (line.timestamp !== times.at(-1)) times.push(line.timestamp);
    times.splice(0, times.length - count - 1);
  }

  /** Reads the log that was probed. A followed read reports the probe's error itself. */
  #endProbe(read: TaskRead, { next, count, times }: Probe, error: string): void {
    const { taskId, serviceId, nodeId } = read;
    if (this.#reads.get(taskId) !== read) return;
    const last = times.at(-1) ?? '';
    if (next.follow) this.#lines.endHistory(taskId, last);
    else if (last === '' || error !== '') return this.#end(read, error);
    const after = count > 0 ? (times.at(-count - 1) ?? '') : '';
    const order = { ...next, after, until: next.follow ? '' : last };
    // The next read begins first, so that a stream from another manager keeps track of the node.
    this.#subscribe(new TaskRead({ id: this.#parts.newReadId(), serviceId, nodeId, order }));
    this.#parts.forget(read);
  }

  /**
   * Warns a `--follow` client once about the limit on concurrent reads, because the waiting tasks
   * may never get a slot.
   */
  #tellOfLimit({ taskId, serviceId, nodeId }: Source): void {
    if (!this.#options.follow || this.#hasToldOfLimit) return;
    if (this.#reads.keys().some((id) => this.#kept.has(id))) return;
    this.#hasToldOfLimit = true;
    const reason = `no more than ${maxLogReads} tasks are followed at once`;
    this.#notice({ kind: 'taskMissing', serviceId, taskId, nodeId, reason });
  }

  #end(read: TaskRead, error: string): void {
    if (this.#reads.get(read.taskId) !== read) return;
    this.#parts.forget(read);
    this.#reads.delete(read.taskId);
    this.#done.add(read.taskId);
    this.#lines.close(read.taskId);
    this.#changed.notify();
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
    const isGone =
      this.#target.kind === 'services' && this.#parts.view().node(nodeId) === undefined;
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
    if (this.#reads.size > 0 || this.#waiting.size > 0 || this.#lines.bytes > 0) return false;
    if (!this.#options.follow) return true;
    const view = this.#parts.view();
    const isThere = this.#serviceIds.values().some((id) => view.service(id));
    return !isThere && this.#tasks().every(isTerminal);
  }
}

/** True if the task has reached the `starting` state. Before that it has no output. */
function hasStarted(task: TaskRow): boolean {
  return isPlaced(task) && task.reportedState >= TaskState.starting;
}
