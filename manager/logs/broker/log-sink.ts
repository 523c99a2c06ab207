import type { NodeId } from '../../../common/pure/ids.ts';
import type { LogVerdict, PublishLogsRequest } from '../../../proto/gen/logs.ts';
import type { TaskRead } from './task-read.ts';

/** A consumer of task logs: a client's reader, or a relay to another manager. */
export interface LogSink {
  /**
   * Accepts a batch of log lines, or returns `later` if the queue is full. An empty batch waits for
   * space.
   */
  publish(read: TaskRead, request: PublishLogsRequest, signal: AbortSignal): Promise<LogVerdict>;
  /** Called when the node's log subscription stream opens. */
  nodeCame(nodeId: NodeId): void;
  /** Called when the node's log subscription stream closes. */
  nodeWent(nodeId: NodeId): void;
}
