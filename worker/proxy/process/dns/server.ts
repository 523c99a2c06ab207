import { netError } from '../../../../common/platform/net.ts';
import type { Clock } from '../../../../common/ports/clock.ts';
import type { Log } from '../../../../common/ports/log.ts';
import type { ShoalError } from '../../../../common/pure/errors.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { Wakeup } from '../../../../common/run/wakeup.ts';
import { DnsListener, type ListenerParts } from './listener.ts';

/** The tunnel address appears just before the node's first container starts, and that container's first query should be answered. */
const quickRetryMs = 50;
/** How long after the last update the bind is retried quickly. */
const quickPhaseMs = 60_000;
const slowRetryMs = 500;

interface ServerParts extends ListenerParts {
  readonly clock: Clock;
  readonly log: Log;
}

/** Keeps a `DnsListener` bound to the node's tunnel address, from the moment the node has a container on an overlay network. */
export class DnsServer implements AsyncDisposable {
  readonly #parts: ServerParts;
  readonly #group = new TaskGroup();
  readonly #updated = new Wakeup();
  #updatedAtMs: number;
  #bound: { readonly address: string; readonly listener: DnsListener } | undefined;
  /** The last failure that was logged. */
  #failure: string | undefined;

  constructor(parts: ServerParts) {
    this.#parts = parts;
    this.#updatedAtMs = parts.clock.nowMs();
    parts.names.onUpdate(() => {
      this.#updatedAtMs = parts.clock.nowMs();
      this.#updated.notify();
    });
    this.#group.spawn('bind', (signal) => this.#run(signal));
  }

  /** Aborts when the DNS server is disposed of, or with the unexpected error that stopped it. */
  get ended(): AbortSignal {
    return this.#group.signal;
  }

  /** Frees the port. Idempotent. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#group[Symbol.asyncDispose]();
    this.#close();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { names, clock } = this.#parts;
    while (!signal.aborted) {
      const { zone } = names;
      const { tunnelAddress } = zone;
      if (this.#bound?.address !== tunnelAddress) this.#close();
      if (this.#bound !== undefined || tunnelAddress === undefined || !zone.hasClients) {
        await this.#updated.wait(signal);
      } else if (!(await this.#bind(tunnelAddress))) {
        const isQuick = clock.nowMs() - this.#updatedAtMs < quickPhaseMs;
        await clock.sleep(isQuick ? quickRetryMs : slowRetryMs, signal);
      }
    }
  }

  async #bind(address: string): Promise<boolean> {
    const { port, log } = this.#parts;
    const listener = new DnsListener(this.#parts);
    try {
      await listener.bind(address);
    } catch (error) {
      listener.close();
      this.#logFailure(netError(error, { kind: 'tcp', host: address, port }));
      return false;
    }
    this.#bound = { address, listener };
    this.#failure = undefined;
    log.at('info', 'DNS server is listening', { address, port });
    return true;
  }

  #logFailure({ message, fields }: ShoalError): void {
    if (message === this.#failure) return;
    this.#failure = message;
    const level = fields['reason'] === 'EADDRNOTAVAIL' ? 'info' : 'warn';
    this.#parts.log.at(level, 'DNS server cannot listen yet; retrying', fields);
  }

  #close(): void {
    this.#bound?.listener.close();
    this.#bound = undefined;
  }
}
