import type { Clock } from '../../common/ports/clock.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { formatUnlockKey, unlockKeyBytes } from '../../common/pure/cluster/unlock-key.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { ProposerPort } from '../proposer/port.ts';
import type { StoreView } from '../store/view.ts';

const retryMs = 1000;

export function newUnlockKey(entropy: Entropy): string {
  return formatUnlockKey(entropy.bytes(unlockKeyBytes));
}

/** Returns the cluster's unlock key, or an empty string if autolock is off. */
export function storedUnlockKey(view: StoreView): string {
  return view.authority()?.keys.unlockKey ?? '';
}

/** The file that holds this manager's keys. An empty unlock key means that they are not sealed. */
export interface UnlockKeyFile {
  /** The unlock key last passed to `seal`, even if that call failed. */
  unlockKey(): string;
  /** Rewrites the file atomically; durable once it resolves. */
  seal(unlockKey: string): Promise<void>;
}

export interface UnlockKeySyncParts {
  readonly proposer: Pick<ProposerPort, 'barrier' | 'view'>;
  readonly keyFile: UnlockKeyFile;
  /** Calls `wake` after every change of the store. The result unsubscribes. */
  readonly watch: (wake: () => void) => () => void;
  readonly clock: Clock;
  readonly log: Log;
}

/** Keeps this manager's key file sealed with the cluster's unlock key. */
export class UnlockKeySync {
  readonly #parts: UnlockKeySyncParts;
  /** The most recent write of the key file, until it succeeds. */
  #unfinished: Promise<void> | undefined;

  constructor(parts: UnlockKeySyncParts) {
    this.#parts = parts;
  }

  /**
   * Returns the cluster's unlock key, empty without autolock, once that key opens this manager.
   * @throws ShoalError `lostQuorum`, or the disk's error
   */
  async sync(signal: AbortSignal): Promise<string> {
    const { proposer, keyFile, log } = this.#parts;
    // A manager that replays its log passes through older keys, and through the time before autolock. It must not adopt those.
    await proposer.barrier(signal);
    const key = this.#storedKey;
    if (key === keyFile.unlockKey() && this.#unfinished === undefined) return key;
    const write = keyFile.seal(key);
    this.#unfinished = write;
    await write;
    if (this.#unfinished === write) this.#unfinished = undefined;
    log.at('info', 'updated the key file for the autolock setting', { isSealed: key !== '' });
    return key;
  }

  /** Keeps the key file in sync with the store until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { watch, clock, log } = this.#parts;
    const changed = new Wakeup();
    const unsubscribe = watch(() => {
      if (this.#isBehind) changed.notify();
    });
    try {
      while (!signal.aborted) {
        try {
          await (this.#isBehind ? this.sync(signal) : changed.wait(signal));
        } catch (error) {
          signal.throwIfAborted();
          if (!isShoalError(error)) throw error;
          log.at('warn', 'cannot apply the unlock key to the key file; retrying', { error });
          await clock.sleep(retryMs, signal);
        }
      }
    } finally {
      unsubscribe();
    }
  }

  get #isBehind(): boolean {
    return this.#unfinished !== undefined || this.#storedKey !== this.#parts.keyFile.unlockKey();
  }

  get #storedKey(): string {
    return storedUnlockKey(this.#parts.proposer.view);
  }
}
