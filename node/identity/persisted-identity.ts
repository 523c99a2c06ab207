import type { Identity, IdentityStore } from '../roles/identity.ts';
import type { IdentityFile } from './identity.ts';

/** The node's current identity, backed by its file. Writes are serialized. */
export class PersistedIdentity implements IdentityStore {
  readonly #file: IdentityFile;
  #current: Identity;
  #isDurable: boolean;
  #saving: Promise<void> = Promise.resolve();

  /**
   * @param isDurable false if the identity is not on disk yet: changes then stay in memory until
   *   `save`
   */
  constructor(file: IdentityFile, identity: Identity, isDurable: boolean) {
    this.#file = file;
    this.#current = identity;
    this.#isDurable = isDurable;
  }

  get current(): Identity {
    return this.#current;
  }

  /** Writes the identity file for the first time. It is durable once the promise resolves. */
  async save(): Promise<void> {
    this.#isDurable = true;
    await this.#write();
  }

  /**
   * Applies `changes` in memory at once, then writes the identity file.
   * @throws the disk's error; the changes then last until the process ends
   */
  async change(changes: Partial<Identity>): Promise<void> {
    this.#current = { ...this.#current, ...changes };
    if (this.#isDurable) await this.#write();
  }

  async #write(): Promise<void> {
    const before = this.#saving;
    const saved = before.then(() => this.#file.save(this.#current));
    this.#saving = saved.catch(() => undefined);
    await saved;
  }
}
