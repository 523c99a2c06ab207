import type { InstancePlan } from '../dataplane/floating/keepalived-config.ts';
import type { HostAddress } from '../dataplane/floating/placement.ts';

/** The keepalived process of one address. It outlives the daemon. A call that fails throws a `ShoalError`. */
export interface VrrpInstance {
  isRunning(): boolean;
  /** Starts the process, or reloads it if the plan has changed. `renew` must have set a priority. */
  apply(plan: InstancePlan, signal: AbortSignal): Promise<void>;
  /** Extends the daemon's lease. Without `priority`, the previous one stays. */
  renew(priority: number | undefined): void;
  /** Identifies the latest election that this node has won, unless it was confirmed. Otherwise empty. */
  unconfirmedElection(): string;
  confirmElection(id: string): void;
  /** Ends the process, and deletes its files. Idempotent. */
  stop(signal: AbortSignal): Promise<void>;
}

/** What floating addresses need from the host, besides `Commands`. */
export interface FloatingHost {
  addresses(): readonly HostAddress[];
  /** Which program or setting the host lacks, or empty. */
  lacks(isProvider: boolean): string;
  instance(address: string): VrrpInstance;
  /** The addresses that have an instance, also from an earlier daemon. */
  instanceAddresses(): readonly string[];
  /** The router ids in the configuration of the host's own keepalived. */
  foreignRouterIds(): readonly number[];
  /** True when the address accepts a TCP connection on the port. */
  accepts(address: string, port: number, signal: AbortSignal): Promise<boolean>;
  /** Runs `--address-program`. @returns how it failed, or empty */
  runAddressProgram(address: string, signal: AbortSignal): Promise<string>;
}
