import type { ManagerList } from '../../proto/http/managers.ts';
import { ConnectionError, DaemonError } from '../commands/context.ts';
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
    const get = (path: string): Promise<unknown> =>
      this.#prober.call({ method: 'GET', path }, signal);
    try {
      return readList(await get('/shoal/managers'));
    } catch (error) {
      // An older daemon passes the request to its engine, which needs the admin role and may be down.
      if (!(error instanceof DaemonError) || [401, 429].includes(error.status)) throw error;
      const info = await get('/info').catch((second: unknown) => {
        throw late.signal.aborted ? error : second;
      });
      return listOfInfo(at(info, 'Swarm'));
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

function listOfInfo(swarm: unknown): ManagerList {
  const [ClusterID, state] = [textAt(swarm, 'Cluster', 'ID'), textAt(swarm, 'LocalNodeState')];
  const asManager = ClusterID === '' ? 'no-quorum' : 'ready';
  const asMember = at(swarm, 'ControlAvailable') === true ? asManager : 'worker';
  return readList({
    ClusterID,
    NodeID: at(swarm, 'NodeID'),
    State: state === 'active' ? asMember : state,
    Managers: [at(swarm, 'RemoteManagers') ?? []].flat().map((one) => ({
      ID: at(one, 'NodeID'),
      Addr: textAt(one, 'Addr').replace(/:\d+$/, ''),
    })),
  });
}
