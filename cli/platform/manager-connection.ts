import type { ManagerList } from '../../proto/http/managers.ts';
import { ConnectionError } from '../commands/context.ts';
import { at, textAt } from '../render/json-fields.ts';
import type { Endpoint } from './contexts.ts';
import { DaemonClient } from './daemon-client.ts';
import { readManagers } from './known-managers.ts';
import { openTransport, type TransportOptions } from './transport.ts';
import { deadlines } from '../deadlines.ts';

/** The connections to one address of a context. */
export class ManagerConnection implements Disposable {
  readonly host: string;
  readonly client: DaemonClient;
  /** A second client of the same transport, so that a probe does not queue behind other reads. */
  readonly #prober: DaemonClient;
  readonly #closed = new AbortController();

  constructor(endpoint: Endpoint, options: TransportOptions = {}) {
    const transport = openTransport(endpoint, options);
    this.host = endpoint.host;
    this.client = new DaemonClient(transport);
    this.#prober = new DaemonClient(transport);
    process.getBuiltinModule('node:events').setMaxListeners(0, this.closed);
  }

  /** Aborts with a `ConnectionError` when the connection is given up. */
  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  /** Asks the daemon for its cluster and its state. @throws CliError */
  async probe(outer: AbortSignal): Promise<ManagerList> {
    const late = new AbortController();
    const expire = (): void =>
      late.abort(new ConnectionError(`cannot reach the Shoal daemon at ${this.host}: no response`));
    const timer = this.host.startsWith('ssh:')
      ? undefined
      : setTimeout(expire, deadlines.managerProbeMs);
    const signal = AbortSignal.any([outer, late.signal]);
    try {
      return readList(await this.#prober.call({ method: 'GET', path: '/shoal/managers' }, signal));
    } finally {
      clearTimeout(timer);
    }
  }

  [Symbol.dispose](): void {
    this.#closed.abort(new ConnectionError(`lost the manager at ${this.host}`));
    this.client[Symbol.dispose]();
  }
}

function readList(value: unknown): ManagerList {
  return {
    ClusterID: textAt(value, 'ClusterID'),
    ClusterName: textAt(value, 'ClusterName'),
    NodeID: textAt(value, 'NodeID'),
    State: textAt(value, 'State') as ManagerList['State'],
    Managers: readManagers(at(value, 'Managers')),
  };
}
