import type { Listener } from '../pure/listeners.ts';

/** The TCP sockets of this node's containers. */
export interface TaskSockets {
  /** The listeners in the network namespace of a process. Empty if they cannot be seen, as under gVisor. */
  listeners(pid: number): Promise<readonly Listener[]>;
  /** A text that changes when that namespace gets a TCP segment, or its number of TCP sockets changes. Empty if it cannot be read. */
  activity?(pid: number): string;
  /** Opens a connection and closes it again. False if that fails, or takes over a second. */
  accepts(host: string, port: number): Promise<boolean>;
}
