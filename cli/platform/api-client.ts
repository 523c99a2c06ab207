import type { DaemonApi } from '../commands/context.ts';
import { ClusterClient } from './cluster-client.ts';
import { meansCluster, resolveEndpoint, type Target } from './contexts.ts';
import { DaemonClient } from './daemon-client.ts';
import { checkEndpoint, openTransport, type Transport } from './transport.ts';

type Client = DaemonApi & Disposable & { readonly transport: Transport };

/** A client of one daemon, or of a context's cluster. It keeps connections open between calls: dispose it, or the process does not exit. */
export class ApiClient implements DaemonApi, Disposable {
  readonly #target: Target | Transport;
  readonly #notify: (text: string) => void;
  #opened: Client | undefined;

  /**
   * The target is resolved at the first call, so that `shoal context` works while the current context is broken.
   * @param notify receives the lines that report a failover
   */
  constructor(target: Target | Transport, notify: (text: string) => void = () => undefined) {
    this.#target = target;
    this.#notify = notify;
  }

  get transport(): Transport {
    return this.#client.transport;
  }

  get #client(): Client {
    return (this.#opened ??= this.#open());
  }

  call: DaemonApi['call'] = async (...rest) => await this.#client.call(...rest);

  stream: DaemonApi['stream'] = async (...rest) => await this.#client.stream(...rest);

  attach: DaemonApi['attach'] = async (...rest) => await this.#client.attach(...rest);

  ownNode(): DaemonApi {
    return this.#client.ownNode?.() ?? this;
  }

  canFailOver(): boolean {
    return this.#client.canFailOver?.() ?? false;
  }

  managerAddresses(): ReadonlyMap<string, readonly string[]> {
    return this.#client.managerAddresses?.() ?? new Map();
  }

  [Symbol.dispose](): void {
    this.#opened?.[Symbol.dispose]();
  }

  #open(): Client {
    if ('agent' in this.#target) return new DaemonClient(this.#target);
    const endpoint = resolveEndpoint(this.#target);
    if (!meansCluster(endpoint)) return new DaemonClient(openTransport(endpoint));
    checkEndpoint(endpoint);
    return new ClusterClient(endpoint, this.#notify);
  }
}
