import type { Connecting, Net } from '../../../common/ports/net.ts';
import type { ProxyBackend } from '../../../proto/gen/node.ts';
import { Http1BackendConnection, type ConnectionPool } from './http1-backend-connection.ts';
import type { Latin1 } from './latin1.ts';
import type { Attempt, BackendPool, PoolOutcome } from './sides.ts';
import type { Sweeper } from './sweeper.ts';

/** Idle HTTP/1.1 connections that the proxy keeps to one task. */
const maxHttpPoolConnections = 256;

interface PoolParts {
  readonly net: Net;
  readonly latin1: Latin1;
  readonly sweeper: Sweeper;
}

/** The keep-alive HTTP/1.1 connections to one task. The most recently used is taken first, so that spare ones time out. */
export class Http1Pool implements BackendPool, ConnectionPool {
  readonly #parts: PoolParts;
  readonly #target: ProxyBackend;
  readonly #idle: Http1BackendConnection[] = [];
  #isClosed = false;

  constructor(parts: PoolParts, target: ProxyBackend) {
    this.#parts = parts;
    this.#target = target;
  }

  take(): Attempt | undefined {
    return this.#idle.pop();
  }

  connect(outcome: PoolOutcome): Connecting {
    const { net, latin1, sweeper } = this.#parts;
    return net.connect(
      { kind: 'tcp', host: this.#target.address, port: this.#target.port },
      {
        connected: (stream) => {
          const connection = new Http1BackendConnection(this, stream, latin1);
          sweeper.add(connection);
          outcome.connected(connection);
        },
        failed: () => {
          outcome.connectFailed();
        },
      },
    );
  }

  close(): void {
    this.#isClosed = true;
    for (const connection of this.#idle.splice(0)) connection.close();
  }

  offer(connection: Http1BackendConnection): boolean {
    if (this.#isClosed || this.#idle.length >= maxHttpPoolConnections) return false;
    this.#idle.push(connection);
    return true;
  }

  withdraw(connection: Http1BackendConnection): void {
    const index = this.#idle.indexOf(connection);
    if (index !== -1) this.#idle.splice(index, 1);
  }

  closed(connection: Http1BackendConnection): void {
    this.#parts.sweeper.delete(connection);
  }
}
