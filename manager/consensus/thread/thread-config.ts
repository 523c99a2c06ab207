import type { DriverOptions } from '../options.ts';
import type { TransportConfig } from '../transport/config.ts';

/** The `workerData` with which the consensus thread is started. */
export interface ThreadConfig {
  readonly options: DriverOptions;
  /** The member's 32-byte data key. The thread wipes its copy once the cipher is created. */
  readonly dataKey: Uint8Array;
  /** Settings of the Raft transport. Without them the member has no peers. */
  readonly transport?: TransportConfig;
}

/**
 * Checks only the outer shape of the thread's configuration, which comes from the trusted main
 * thread.
 */
export function isThreadConfig(value: unknown): value is ThreadConfig {
  if (typeof value !== 'object' || value === null) return false;
  return 'options' in value && 'dataKey' in value && value.dataKey instanceof Uint8Array;
}
