import type { KeptCopy } from '../gen/objects.ts';
import type { Pair } from '../gen/standby.ts';
import type { CopySpec } from './standby-host.ts';

/** Presents a node's mounted pairs as volumes of its engine. */
export interface PairVolumes {
  /**
   * Makes the engine's volume lead to the home's mounted copy, and keeps it so. A plain volume of that
   * name is set aside. Idempotent, and without effect unless the pair is active.
   * @throws ShoalError with a message for users
   */
  expose(pair: Pick<Pair, 'name' | 'home'>, signal: AbortSignal): Promise<void>;
  /** No container starts on the copy afterwards. Idempotent. It does not wait for the copy's file system. */
  withdraw(copy: Pick<CopySpec, 'name' | 'copyId'>, signal: AbortSignal): Promise<void>;
  /** The kept copies that are directories. */
  kept(signal: AbortSignal): Promise<readonly KeptCopy[]>;
  /** Calls `changed` whenever a directory is kept or any kept copy is removed, until `signal` aborts. */
  watch(changed: () => void, signal: AbortSignal): Promise<void>;
}
