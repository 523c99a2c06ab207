import type { ProxyBackend } from '../../../proto/gen/node.ts';
import type { Backend } from '../../dataplane/http/backend.ts';
import type { BackendPool } from './sides.ts';

export type BackendProtocol = 'http1' | 'h2c';

interface BackendsParts {
  readonly newPool: (target: ProxyBackend, protocol: BackendProtocol) => BackendPool;
  /** Called when the last request in flight to a backend of the task has ended. */
  readonly onIdle: (taskId: string) => void;
}

/** Keeps the connection pools of the routes' backends, and counts the requests in flight for the drain barrier. */
export class Backends {
  readonly #parts: BackendsParts;
  readonly #pools = {
    http1: new Map<Backend, BackendPool>(),
    h2c: new Map<Backend, BackendPool>(),
  };
  #current: ReadonlySet<Backend> = new Set();
  /** Removed backends that still have requests in flight. */
  readonly #removed = new Set<Backend>();
  #inFlight = 0;

  constructor(parts: BackendsParts) {
    this.#parts = parts;
  }

  /** The requests in flight to all backends. */
  get inFlight(): number {
    return this.#inFlight;
  }

  /** Replaces the backends. Connections to a removed one close as soon as they are idle. */
  replace(current: ReadonlySet<Backend>): void {
    for (const backend of this.#current.difference(current)) {
      if (backend.load > 0) this.#removed.add(backend);
      for (const pools of Object.values(this.#pools)) {
        pools.get(backend)?.close();
        pools.delete(backend);
      }
    }
    this.#current = current;
  }

  /** Counts a request on a current backend until `release`, and returns the backend's pool. */
  acquire(backend: Backend, protocol: BackendProtocol): BackendPool {
    backend.load += 1;
    this.#inFlight += 1;
    const pools = this.#pools[protocol];
    let pool = pools.get(backend);
    if (pool === undefined) {
      pool = this.#parts.newPool(backend.target, protocol);
      pools.set(backend, pool);
    }
    return pool;
  }

  release(backend: Backend): void {
    backend.load -= 1;
    this.#inFlight -= 1;
    if (backend.load > 0) return;
    this.#removed.delete(backend);
    this.#parts.onIdle(backend.target.taskId);
  }

  /** Every backend with requests in flight, including removed ones. */
  *busy(): Generator<Backend> {
    for (const backend of this.#current) if (backend.load > 0) yield backend;
    yield* this.#removed;
  }
}
