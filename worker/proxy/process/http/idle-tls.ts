import type { TLSSocket } from 'node:tls';
import type { ExchangeContext } from '../../http/exchange-context.ts';
import type { ServedConnection } from '../../http/platform.ts';
import { httpSweepMs } from '../../http/sweeper.ts';

/** Idle TLS connections that the proxy keeps. Node takes about 55 kB for each. One with HTTP/2 takes more, and counts twice. */
export const maxIdleTlsConnections = 2_500;
/** New connections between two checks, so that a burst does not outrun the timer. */
export const idleTlsSlack = 100;

/** Closes the longest-idle TLS connections beyond `maxIdleTlsConnections`. It does nothing for a request, and has no timer while the limit is out of reach. */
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
    if (2 * this.#sockets.size <= maxIdleTlsConnections) return;
    this.#added += 1;
    if (this.#timer === undefined || this.#added >= idleTlsSlack) this.#trim();
  }

  #trim(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#added = 0;
    if (2 * this.#sockets.size <= maxIdleTlsConnections) return;
    this.#timer = setTimeout(() => {
      this.#trim();
    }, httpSweepMs).unref();
    const nowMs = this.#context.clock.nowMs();
    const idle: { connection: ServedConnection; socket: TLSSocket; idleMs: number }[] = [];
    for (const [connection, socket] of this.#sockets) {
      const idleMs = connection.idleMs(nowMs);
      if (idleMs !== undefined) idle.push({ connection, socket, idleMs });
    }
    // Among equally idle connections, the newest come first and stay.
    idle.reverse();
    idle.sort((left, right) => left.idleMs - right.idleMs);
    let weight = 0;
    for (const { connection, socket } of idle) {
      weight += socket.alpnProtocol === 'h2' ? 2 : 1;
      if (weight <= maxIdleTlsConnections) continue;
      this.#sockets.delete(connection);
      this.#context.router.refusals.count('idle-tls');
      // The socket sends what it still holds, but does not wait for the client to close.
      if (socket.writableFinished) socket.destroy();
      else socket.once('finish', () => socket.destroy());
      connection.drain();
    }
  }
}
