import { connect, ErrorCode, headers, NatsError, type MsgHdrs, type NatsConnection } from 'nats';

import { once } from 'node:events';
import { createConnection } from 'node:net';
import type { Clock } from '../../../../common/ports/clock.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { awaitSignal } from '../../../../common/run/await-signal.ts';
import { awaitWithin, withDeadline } from '../../../../common/run/deadline.ts';
import type { Credentials } from './credentials.ts';
import type { NatsServer } from './settings.ts';

/** How long a NATS server may take to answer. */
const natsTimeoutMs = 5000;

export interface NatsMessage {
  readonly subject: string;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const durationMs = natsTimeoutMs;

function noAnswer(): Error {
  return new ShoalError('timeout', `no answer within ${durationMs / 1000} s`);
}

/**
 * One connection to one NATS server. It never reconnects, because the `nats` package would buffer
 * messages without a limit meanwhile. Errors are `ShoalError`s that name the server.
 */
export class NatsClient implements AsyncDisposable {
  /** The server's `host:port`. */
  readonly address: string;
  readonly #connection: NatsConnection;
  readonly #clock: Clock;
  /** The server's first permission error. It arrives apart from the message that caused it. */
  #denial: Error | undefined;

  private constructor(connection: NatsConnection, address: string, clock: Clock) {
    this.#connection = connection;
    this.address = address;
    this.#clock = clock;
    void this.#watchPermissions();
  }

  static async connect(
    { host, port }: NatsServer,
    { tls, ...login }: Credentials,
    clock: Clock,
    signal: AbortSignal,
  ): Promise<NatsClient> {
    const address = `${host.includes(':') ? `[${host}]` : host}:${port}`;
    // Node checks the certificate of an IP address against `host`, or else against "localhost".
    const secure = tls === undefined ? {} : { tls: { ...tls, host } };
    const options = { servers: address, name: 'shoal', timeout: durationMs, ...login, ...secure };
    try {
      const deadline = { clock, durationMs, signal, error: noAnswer };
      await withDeadline(deadline, (inner) => awaitGreeting({ host, port }, inner));
      const connecting = connect({
        ...options,
        reconnect: false,
        resolve: false,
        noAsyncTraces: true,
      });
      const connection = await awaitSignal(connecting, signal).catch((error: unknown) => {
        connecting.then((late) => late.close()).catch(() => undefined);
        throw error;
      });
      return new NatsClient(connection, address, clock);
    } catch (error) {
      throw failure(address, error);
    }
  }

  /** True if the server itself runs JetStream. Another server of its cluster may run it regardless. */
  get hasJetStream(): boolean {
    return this.#connection.info?.jetstream === true;
  }

  /** Queues a message. Follow it with `request` or `flush`, which report failures. */
  publish(message: NatsMessage): void {
    if (this.#connection.isClosed()) return;
    this.#connection.publish(message.subject, message.body, headersOf(message));
  }

  /** Sends a message and returns the JSON reply, or undefined if the subject has no responder. */
  async request(message: NatsMessage, signal: AbortSignal): Promise<unknown> {
    const options = { timeout: durationMs, ...headersOf(message) };
    const replied = this.#connection.request(message.subject, message.body, options).then(
      (reply) => reply.json(),
      (error: unknown) => {
        if (codeOf(error) !== ErrorCode.NoResponders) throw error;
      },
    );
    return await this.#settle(awaitSignal(replied, signal));
  }

  /** Resolves once the server has received all queued messages. */
  async flush(signal: AbortSignal): Promise<void> {
    const deadline = { clock: this.#clock, durationMs, signal, error: noAnswer };
    const closed = this.#connection.isClosed();
    if (closed) throw failure(this.address, new Error('the connection was closed'));
    await this.#settle(awaitWithin(deadline, this.#connection.flush()));
    // A permission error precedes the flush's answer, but `#watchPermissions` may not have seen it yet.
    await this.#settle(this.#clock.sleep(0, signal));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection.close();
  }

  async #settle<Value>(answer: Promise<Value>): Promise<Value> {
    try {
      const value = await answer;
      if (this.#denial !== undefined) throw this.#denial;
      return value;
    } catch (error) {
      const closed = this.#connection.isClosed() && new Error('the connection was closed');
      const denied = error instanceof NatsError ? error.permissionContext : undefined;
      throw failure(this.address, this.#denial ?? (denied && denial(denied)) ?? (closed || error));
    }
  }

  async #watchPermissions(): Promise<void> {
    for await (const { permissionContext: denied } of this.#connection.status()) {
      if (denied !== undefined) this.#denial ??= denial(denied);
    }
  }
}

function denial(denied: { readonly operation: string; readonly subject: string }): Error {
  return new Error(`permission denied: ${denied.operation} ${denied.subject}`);
}

function headersOf(message: NatsMessage): { headers?: MsgHdrs } {
  if (message.headers === undefined) return {};
  const all = headers();
  for (const [name, value] of Object.entries(message.headers)) all.append(name, value);
  return { headers: all };
}

function codeOf(error: unknown): unknown {
  return error instanceof Error ? Reflect.get(error, 'code') : undefined;
}

const reasons: ReadonlyMap<unknown, string> = new Map([
  ['ECONNREFUSED', 'connection refused'],
  [ErrorCode.ConnectionRefused, 'the server closed the connection'],
  [ErrorCode.Timeout, noAnswer().message],
  [ErrorCode.AuthorizationViolation, 'the server refused the login'],
  [ErrorCode.ServerOptionNotAvailable, 'the server does not offer TLS'],
]);

function failure(address: string, cause: unknown): ShoalError {
  const text = cause instanceof Error ? cause.message.trim() : String(cause);
  const reason = reasons.get(codeOf(cause)) ?? (text || String(codeOf(cause)));
  return new ShoalError('unavailable', `${address}: ${reason}`, { cause });
}

/**
 * Checks that a NATS server answers, on a connection of its own.
 *
 * The `nats` package cannot cancel a connection attempt and never closes a socket whose peer stays
 * silent. Each attempt at a hung server would leak a socket and keep the daemon from exiting.
 */
async function awaitGreeting(server: NatsServer, signal: AbortSignal): Promise<void> {
  const socket = createConnection(server.port, server.host);
  socket.on('end', () => socket.destroy(new Error('the server closed the connection')));
  try {
    const [data] = (await once(socket, 'data', { signal })) as [Buffer];
    if (!'INFO'.startsWith(data.toString('latin1', 0, 4)))
      throw new ShoalError('unavailable', 'this is not the client port of a NATS server');
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  } finally {
    socket.destroy();
  }
}
