import type { Listener } from '../pure/net/listeners.ts';

/** See `RouteProbe` in `proto/routes.proto`. */
export interface HttpProbe {
  readonly host: string;
  readonly path: string;
  readonly port: number;
  readonly h2c: boolean;
  readonly isSecure: boolean;
  readonly timeoutMs: number;
  readonly forwardedUri?: string;
}

/** The TCP sockets of this node's containers. */
export interface TaskSockets {
  /** The listeners in the network namespace of a process. Empty if they cannot be seen, as under gVisor. */
  listeners(pid: number): Promise<readonly Listener[]>;
  /** A text that changes when that namespace gets a TCP segment, or its number of TCP sockets changes. Empty if it cannot be read. */
  activity?(pid: number): string;
  /** Opens a connection and closes it again. False if that fails, or takes over a second. */
  accepts(host: string, port: number): Promise<boolean>;
  /** Sends one GET request, and follows no redirect. Returns the status, or 0 without a response. */
  statusOf(address: string, probe: HttpProbe, signal: AbortSignal): Promise<number>;
}
