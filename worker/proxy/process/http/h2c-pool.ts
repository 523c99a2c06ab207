import type { Connecting } from '../../../../common/ports/net.ts';
import type { ProxyBackend } from '../../../../proto/gen/node.ts';
import type { Attempt, BackendPool, PoolOutcome } from '../../http/sides.ts';
import type { Sweeper } from '../../http/sweeper.ts';
import { H2cConnection } from './h2c-connection.ts';

/** The HTTP/2 connections to one task. Requests share a connection, and another is opened when all are at their limit of streams. */
export class H2cPool implements BackendPool {
  readonly #target: ProxyBackend;
  readonly #sweeper: Sweeper;
  readonly #connections = new Set<H2cConnection>();

  constructor(target: ProxyBackend, sweeper: Sweeper) {
    this.#target = target;
    this.#sweeper = sweeper;
  }

  take(): Attempt | undefined {
    return this.#withRoom(true)?.newAttempt();
  }

  connect(outcome: PoolOutcome): Connecting {
    return (this.#withRoom(false) ?? this.#open()).whenConnected(outcome);
  }

  close(): void {
    for (const connection of this.#connections) connection.drain();
  }

  #withRoom(isConnected: boolean): H2cConnection | undefined {
    return this.#connections.values().find((one) => one.isConnected === isConnected && one.hasRoom);
  }

  #open(): H2cConnection {
    const connection = new H2cConnection(this.#target, () => {
      this.#connections.delete(connection);
      this.#sweeper.delete(connection);
    });
    this.#connections.add(connection);
    this.#sweeper.add(connection);
    return connection;
  }
}
