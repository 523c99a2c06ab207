import type { TLSSocket } from 'node:tls';
import type { ExchangeContext } from '../../http/exchange-context.ts';
import type { ServedConnection } from '../../http/platform.ts';
import { httpSweepMs } from '../../http/sweeper.ts';

/** Idle TLS connections that the proxy keeps. Node takes about 55 kB for each. */
export const maxIdleTlsConnections = 2_500;
/** New connections between two checks, so that a burst does not outrun the timer. */
export const idleTlsSlack = 100;

/** Closes the longest-idle TLS connections beyond `maxIdleTlsConnections`. It does nothing for a request, and has no timer below the limit. */
export class IdleTlsLimit {
  readonly #context: ExchangeContext;
  readonly #sockets = new Map<ServedConnection, TLSSocket>();
  #added = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(context: ExchangeContext) {
    this.#context = context;
  }

  add(connection: ServedConnection, socket: TLSSocket): void {
    this.#sockets.set(connection, socket);
    socket.on('close', () => this.#sockets.delete(connection));
    if (this.#sockets.size <= maxIdleTlsConnections) return;
    this.#added += 1;
    if (this.#timer === undefined || this.#added >= idleTlsSlack) this.#trim();
  }

  #trim(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#added = 0;
    if (this.#sockets.size <= maxIdleTlsConnections) return;
    this.#timer = setTimeout(() => {
      this.#trim();
    }, httpSweepMs).unref();
    const nowMs = this.#context.clock.nowMs();
    const idle: { connection: ServedConnection; socket: TLSSocket; idleMs: number }[] = [];
    for (const [connection, socket] of this.#sockets) {
      const idleMs = connection.idleMs(nowMs);
      if (idleMs !== undefined) idle.push({ connection, socket, idleMs });
    }
    idle.sort((left, right) => right.idleMs - left.idleMs);
    for (const { connection, socket } of idle.slice(0, -maxIdleTlsConnections)) {
      this.#sockets.delete(connection);
      this.#context.router.refusals.count('idle-tls');
      // The socket sends what it still holds, but does not wait for the client to close.
      if (socket.writableFinished) socket.destroy();
      else socket.once('finish', () => socket.destroy());
      connection.drain();
    }
  }
}
