import type { NetworkUpdate } from '../../proto/gen/dispatcher.ts';
import { DnsZone } from '../dataplane/dns-zone.ts';

/** The DNS records in the proxy process. They stay as they are while no daemon is connected. */
export class NameTable {
  readonly #listeners = new Set<() => void>();
  #zone = new DnsZone('');

  get zone(): DnsZone {
    return this.#zone;
  }

  /** Applies the parts of one update together, so that no query sees half of it. */
  apply(nodeId: string, parts: readonly NetworkUpdate[]): void {
    if (parts[0]?.complete === true) this.#zone = new DnsZone(nodeId);
    for (const part of parts) this.#zone.apply(part);
    for (const listener of this.#listeners) listener();
  }

  /** Calls `listener` after each update. */
  onUpdate(listener: () => void): void {
    this.#listeners.add(listener);
  }
}
