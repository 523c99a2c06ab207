import type { ClientHttp2Session, Settings } from 'node:http2';
import { createConnection, type Socket } from 'node:net';
import { socketOptions } from '../../../../common/platform/net.ts';
import type { Connecting } from '../../../../common/ports/net.ts';
import type { ProxyBackend } from '../../../../proto/gen/node.ts';
import type { Attempt, PoolOutcome } from '../../http/sides.ts';
import { IdleTime, type Swept } from '../../http/sweeper.ts';
import { H2cAttempt } from './h2c-attempt.ts';
import {
  connectionWindowBytes,
  http2Options,
  taskWindowBytes,
  maxHttp2Streams,
} from './http2-options.ts';
import { httpKeepAliveMs, httpStallMs } from '../../limits.ts';

/** A connection is retired after this many streams, well before HTTP/2 runs out of stream identifiers. */
const streamsMax = 2 ** 29;

/** One HTTP/2 connection without TLS to a task. */
export class H2cConnection implements Swept {
  readonly #socket: Socket;
  readonly #waiting = new Set<PoolOutcome>();
  readonly #idle = new IdleTime();
  #session: ClientHttp2Session | undefined;
  #streamLimit: number = maxHttp2Streams;
  #openStreams = 0;
  #usedStreams = 0;
  #isDraining = false;

  constructor({ address, port }: ProxyBackend, onClosed: () => void) {
    this.#socket = createConnection({
      ...socketOptions,
      allowHalfOpen: false,
      host: address,
      port,
    });
    this.#socket.on('error', () => undefined);
    this.#socket.once('connect', () => {
      this.#begin();
    });
    this.#socket.once('close', () => {
      onClosed();
      for (const outcome of this.#takeWaiting()) outcome.connectFailed();
    });
  }

  get isConnected(): boolean {
    return this.#session !== undefined;
  }

  get hasRoom(): boolean {
    const isOver = this.#socket.destroyed || this.#session?.closed || this.#session?.destroyed;
    return (
      !isOver && !this.#isDraining && this.#openStreams + this.#waiting.size < this.#streamLimit
    );
  }

  /** Reports an attempt, or the failure to connect, to `outcome`. The last one to cancel closes the connection. */
  whenConnected(outcome: PoolOutcome): Connecting {
    this.#waiting.add(outcome);
    return {
      cancel: () => {
        this.#waiting.delete(outcome);
        if (this.#waiting.size === 0 && !this.isConnected) this.#socket.destroy();
      },
    };
  }

  /** Returns undefined while connecting. */
  newAttempt(): Attempt | undefined {
    return this.#session === undefined ? undefined : this.#attemptOn(this.#session);
  }

  /** Takes no more requests, and closes after the last one. */
  drain(): void {
    this.#isDraining = true;
    if (this.#openStreams === 0 && this.#waiting.size === 0) this.#session?.close();
  }

  sweep(nowMs: number): void {
    if (this.#openStreams > 0) return;
    const idleMs = this.#idle.at(nowMs);
    if (idleMs >= httpKeepAliveMs + httpStallMs) this.#socket.destroy();
    else if (idleMs >= httpKeepAliveMs) this.drain();
  }

  #begin(): void {
    const session = process.getBuiltinModule('node:http2').connect('http://task', {
      ...http2Options(taskWindowBytes),
      createConnection: () => this.#socket,
    });
    this.#session = session;
    // Each stream reports the failure to its own exchange.
    session.on('error', () => undefined);
    session.on('close', () => this.#socket.destroy());
    session.on('remoteSettings', ({ maxConcurrentStreams = Infinity }: Settings) => {
      this.#streamLimit = Math.min(maxConcurrentStreams, maxHttp2Streams);
    });
    session.setLocalWindowSize(connectionWindowBytes(taskWindowBytes));
    for (const outcome of this.#takeWaiting()) outcome.connected(this.#attemptOn(session));
  }

  #attemptOn(session: ClientHttp2Session): Attempt {
    this.#openStreams += 1;
    this.#usedStreams += 1;
    this.#isDraining ||= this.#usedStreams >= streamsMax;
    this.#idle.reset();
    return new H2cAttempt(session, () => {
      this.#openStreams -= 1;
      if (this.#isDraining) this.drain();
    });
  }

  /** Yields each waiting outcome unless it has been cancelled by its turn. */
  *#takeWaiting(): Generator<PoolOutcome> {
    for (const outcome of this.#waiting) {
      this.#waiting.delete(outcome);
      yield outcome;
    }
  }
}
