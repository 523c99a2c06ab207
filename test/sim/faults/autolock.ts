import type { Disk } from '../../../common/ports/disk.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { IdentityFile } from '../../../node/identity/identity.ts';
import type { Identity } from '../../../node/roles/identity.ts';
import type { SimOptions } from '../runner/options.ts';

/** The parts of the simulation that the autolock checks use. */
interface Checks {
  readonly options: SimOptions;
  readonly seen: Set<string>;
  fail(invariant: string, detail: string): void;
}

/** Keeps every unlock key that a manager has saved, and unlocks restarted managers with them. */
export class Autolock {
  readonly #world: Checks;
  /** All unlock keys that managers have saved, oldest first. */
  readonly #keys = new Set<string>();

  constructor(world: Checks) {
    this.#world = world;
  }

  /**
   * Creates an identity file that checks invariant K4 on each save: with autolock a manager's keys
   * are always encrypted, and a worker never has the unlock key.
   */
  identityFile(disk: Disk, directory: string): IdentityFile {
    const check = ({ role, nodeId, unlockKey = '' }: Identity): void => {
      const isSealed = unlockKey !== '';
      if (isSealed) this.#keys.add(unlockKey);
      if (isSealed !== (role === 'manager' && this.#world.options.autolock > 0))
        this.#world.fail('K4', `${role} ${nodeId} saves ${isSealed ? 'sealed' : 'plain'} keys`);
    };
    return new (class extends IdentityFile {
      override async save(identity: Identity): Promise<void> {
        check(identity);
        await super.save(identity);
      }
    })(disk, directory);
  }

  /** Decrypts a locked manager's identity by trying every known unlock key, newest first. */
  async unlock(file: IdentityFile): Promise<Identity | undefined> {
    for (const [age, key] of [...this.#keys].toReversed().entries()) {
      try {
        const identity = await file.load(key);
        this.#world.seen.add(
          age === 0 ? 'manager unlocked' : 'manager unlocked with an earlier key',
        );
        return identity;
      } catch (error) {
        if (!isShoalError(error, 'unauthenticated')) throw error;
      }
    }
    throw new Error('no unlock key opens the identity');
  }
}
