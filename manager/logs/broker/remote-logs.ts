import type { Clock } from '../../../common/ports/clock.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';
import type { LogSink } from './log-sink.ts';
import type { LogManagers } from './port.ts';
import { RemoteStream } from './remote-stream.ts';
import type { TaskRead } from './task-read.ts';

export interface RemoteLogsParts {
  readonly managers: LogManagers;
  readonly clock: Clock;
  readonly sink: LogSink;
  /** The reader's task group, which also runs the streams to other managers. */
  readonly group: TaskGroup;
}

/**
 * Routes one reader's log subscriptions through other managers. Each goes through at most one: the
 * manager that has the session of the task's node.
 */
export class RemoteLogs {
  readonly #parts: RemoteLogsParts;
  readonly #streams = new Map<string, RemoteStream>();
  readonly #routes = new Map<TaskRead, RemoteStream>();

  constructor(parts: RemoteLogsParts) {
    this.#parts = parts;
  }

  /** True while the log subscription is routed through another manager. */
  has(read: TaskRead): boolean {
    return this.#routes.has(read);
  }

  /** True while the node has a log subscription stream open to another manager. */
  isListening(nodeId: NodeId): boolean {
    return this.#streams.values().some((stream) => stream.isListening(nodeId));
  }

  /** Routes a log subscription through the manager that now has its node's session, if any. */
  route(read: TaskRead): void {
    const managerId = this.#parts.managers.managerOf(read.nodeId);
    const stream = managerId === undefined ? undefined : this.#streamOf(managerId);
    const before = this.#routes.get(read);
    if (stream === before) return;
    this.stop(read);
    if (stream !== undefined) {
      this.#routes.set(read, stream);
      stream.start(read);
    }
    // Notify the sink last, because it may end the subscription.
    if (before !== undefined) this.#parts.sink.nodeWent(read.nodeId);
  }

  stop(read: TaskRead): void {
    this.#routes.get(read)?.stop(read);
    this.#routes.delete(read);
  }

  #streamOf(managerId: string): RemoteStream {
    const { managers, clock, sink, group } = this.#parts;
    const known = this.#streams.get(managerId);
    if (known !== undefined) return known;
    const channel = (): ReturnType<LogManagers['channelTo']> => managers.channelTo(managerId);
    const stream = new RemoteStream({ channel, clock, sink });
    this.#streams.set(managerId, stream);
    group.spawn('logs of another manager', (signal) => stream.run(signal));
    return stream;
  }
}
