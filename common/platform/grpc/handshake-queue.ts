import type { Socket } from 'node:net';

/** TLS handshakes that start in one iteration of the event loop. */
export const handshakesPerTurn = 2;

/**
 * Starts the handshakes of new connections a few at a time, in order of arrival. Open connections
 * are served in between, so a busy manager admits nodes more slowly and keeps those that it has. A
 * connection that closes while it waits costs no handshake.
 */
export class HandshakeQueue {
  readonly #waiting = new Map<Pick<Socket, 'destroyed'>, () => void>();

  add(socket: Pick<Socket, 'destroyed'>, start: () => void): void {
    if (this.#waiting.size === 0) this.#planTurn();
    this.#waiting.set(socket, start);
  }

  #planTurn(): void {
    setImmediate(() => {
      let started = 0;
      for (const [socket, start] of this.#waiting) {
        if (started === handshakesPerTurn) return this.#planTurn();
        this.#waiting.delete(socket);
        if (socket.destroyed) continue;
        started += 1;
        start();
      }
    });
  }
}
