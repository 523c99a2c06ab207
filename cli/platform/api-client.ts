import type { DaemonApi, TargetChoice } from '../commands/context.ts';
import { ClusterClient } from './cluster-client.ts';
import {
  defaultContext,
  defaultHost,
  meansCluster,
  readContexts,
  resolveEndpoint,
  type Target,
  targetSource,
} from './contexts.ts';
import { DaemonClient } from './daemon-client.ts';
import { checkEndpoint, openTransport, type Transport } from './transport.ts';

type Client = DaemonApi & Disposable & { readonly transport: Transport };

/** A client of one daemon, or of a context's cluster. It keeps connections open between calls: dispose it, or the process does not exit. */
export class ApiClient implements DaemonApi, Disposable {
  #target: Target | Transport;
  readonly #notify: (text: string) => void;
  #opened: Client | undefined;
  #isUsual = false;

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

  get target(): TargetChoice | undefined {
    const target = this.#target;
    if ('agent' in target) return undefined;
    return {
      givenBy: () => targetSource(target),
      place: () => {
        const { host, context } = resolveEndpoint(target);
        return { host, context: context ?? (host === defaultHost ? defaultContext : undefined) };
      },
      use: (context, isUsual) => {
        this[Symbol.dispose]();
        [this.#target, this.#opened, this.#isUsual] = [{ context }, undefined, isUsual];
      },
      survey: async (...rest) => await (await import('./context-survey.ts')).survey(...rest),
      ask: async (...rest) => await (await import('./context-survey.ts')).askCluster(...rest),
    };
  }

  /** The context that a flag or a project has chosen for the requests so far, if a command without flags might reach another. */
  chosenContext(): string | undefined {
    const context = 'agent' in this.#target ? undefined : this.#target.context;
    if (context === undefined || this.#opened === undefined) return undefined;
    const { current, endpoints } = readContexts();
    return (endpoints.size > 1 && !this.#isUsual) || context !== current ? context : undefined;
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
