import type { Clock } from '../../../common/ports/clock.ts';
import type { Connecting, Net } from '../../../common/ports/net.ts';
import type { ProxyBackend } from '../../../proto/gen/node.ts';
import { Http1BackendConnection, type ConnectionPool } from './http1-backend-connection.ts';
import { BatchedStream, type IoBatch } from './io-batch.ts';
import type { Latin1 } from './latin1.ts';
import type { Attempt, BackendPool, PoolOutcome } from './sides.ts';
import type { Sweeper } from './sweeper.ts';

/** Idle HTTP/1.1 connections that the proxy keeps to one task. */
const maxHttpPoolConnections = 256;
/** Idle time up to which a connection takes a request that cannot be repeated. Servers' keep-alive timeouts are one second or more. */
export const httpPoolFreshMs = 250;

interface PoolParts {
  readonly net: Net;
  readonly clock: Clock;
  readonly latin1: Latin1;
  readonly sweeper: Sweeper;
  readonly batch: IoBatch;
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

  take(canRepeat: boolean): Attempt | undefined {
    const connection = this.#idle.pop();
    if (connection === undefined || canRepeat) return connection;
    if (this.#parts.clock.nowMs() - connection.pooledAtMs <= httpPoolFreshMs) return connection;
    // The task may be closing it just now. It is closed because a server with one thread accepts no other connection until then.
    connection.close();
    return undefined;
  }

  connect(outcome: PoolOutcome): Connecting {
    const { net, latin1, sweeper, batch } = this.#parts;
    return net.connect(
      { kind: 'tcp', host: this.#target.address, port: this.#target.port },
      {
        connected: (stream) => {
          const batched = new BatchedStream(batch, stream);
          const connection = new Http1BackendConnection(this, batched, latin1);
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
    connection.pooledAtMs = this.#parts.clock.nowMs();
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
