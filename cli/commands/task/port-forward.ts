import type { ByteStream } from '../../../common/ports/streams.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { Channels } from '../../../proto/streams/channels.ts';
import { FramedStream } from '../../../proto/streams/framed-stream.ts';
import { joinStreams, piecesOf } from '../../../proto/streams/join.ts';
import { memoryConnection } from '../../../common/run/rpc/memory-connection.ts';
import { printable } from '../../render/text.ts';
import { type CommandContext, DaemonError, usageError } from '../context.ts';
import { callRoute, routeRequest } from '../shoal-api.ts';

export interface LoopbackListener extends Disposable {
  readonly port: number;
}

interface PortForwardOptions {
  readonly target: string;
  /** `[LOCAL:]PORT` */
  readonly ports: string;
  readonly listen: (
    port: number,
    accept: (connection: ByteStream) => void,
  ) => Promise<LoopbackListener>;
}

interface Remote {
  readonly target: string;
  readonly port: number;
}

/** A client that retries prints the same error at most once in this time. */
const repeatMs = 10_000;

/** `shoal port-forward`. It returns when `signal` aborts. @throws CliError at the start, and when the caller has lost its rights */
export async function runPortForward(
  context: CommandContext,
  { target, ports, listen }: PortForwardOptions,
  signal: AbortSignal,
): Promise<void> {
  if (target === '') throw usageError('the name of the service is empty');
  const { local, port } = parsePorts(ports);
  const task = await check(context, { target, port }, signal);
  using forwarder = new Forwarder(context, { target, port });
  await awaitSignal(forwarder.session(), signal);
  using listener = await listen(local, (connection) => void forwarder.serve(connection));
  context.out(`Forwarding 127.0.0.1:${listener.port} to port ${port} of ${task}\n`);
  await awaitSignal(forwarder.refused, signal).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
}

function parsePorts(text: string): { readonly local: number; readonly port: number } {
  const match = /^(?:(\d*):)?(\d+)$/.exec(text.trim());
  const port = Number(match?.[2]);
  const local = Number(match?.[1] ?? port);
  if (port >= 1 && port <= 65_535 && local <= 65_535) return { local, port };
  throw usageError(
    `"${printable(text)}" is not [LOCAL:]PORT; give TCP ports from 1 to 65535, such as 5432, 15432:5432, or :5432 for a free local port`,
  );
}

/** Returns the task that connections go to now, as text. */
async function check(context: CommandContext, query: Remote, signal: AbortSignal): Promise<string> {
  const { Task, Node } = await callRoute(context, 'GET /shoal/port-forward', { query }, signal);
  return printable(`${Task} on ${Node}`);
}

/** Carries all local connections over one connection to the manager, which it opens again after a loss. */
class Forwarder implements Disposable {
  readonly #context: CommandContext;
  readonly #remote: Remote;
  readonly #stopped = new AbortController();
  readonly #refused = Promise.withResolvers<never>();
  readonly #connections = new Set<ByteStream>();
  #session: Promise<Channels> | undefined;
  #lastWarning = { text: '', atMs: 0 };

  constructor(context: CommandContext, remote: Remote) {
    this.#context = context;
    this.#remote = remote;
    this.refused.catch(() => undefined);
  }

  /** Rejects when the manager no longer accepts the caller's token. */
  get refused(): Promise<never> {
    return this.#refused.promise;
  }

  session(): Promise<Channels> {
    return (this.#session ??= this.#connect().catch((error: unknown) => {
      this.#session = undefined;
      this.#noteRefusal(error);
      throw error;
    }));
  }

  async serve(connection: ByteStream): Promise<void> {
    using _ = connection;
    if (this.#connections.size >= limits.forwardedConnections)
      return this.#warn(`refused a connection: ${this.#connections.size} are open already`);
    this.#connections.add(connection);
    const failure = await this.#relay(connection).catch((error: unknown) => error);
    this.#connections.delete(connection);
    if (failure instanceof Error && !isShoalError(failure, 'cancelled'))
      this.#warn(`a connection failed: ${printable(failure.message)}`);
  }

  [Symbol.dispose](): void {
    this.#stopped.abort();
    for (const connection of this.#connections) connection.close();
  }

  async #relay(connection: ByteStream): Promise<unknown> {
    const channel = (await this.session()).open();
    const stream = new FramedStream(channel, undefined, this.#stopped.signal);
    return await joinStreams(connection, stream);
  }

  async #connect(): Promise<Channels> {
    const { signal } = this.#stopped;
    const [own, manager] = memoryConnection(signal);
    try {
      const request = routeRequest('POST /shoal/port-forward', { query: this.#remote });
      const output = await this.#context.api.attach(request, piecesOf(manager), signal);
      const receive = async (): Promise<void> => {
        for await (const bytes of output) await manager.write(bytes);
      };
      const channels = new Channels(own);
      void Promise.race([channels.run(), receive().catch(() => undefined)]).then(() => {
        own.close();
        this.#lost();
      });
      return channels;
    } catch (error) {
      own.close();
      throw error;
    }
  }

  /** One request at once finds out whether the token was revoked. */
  #lost(): void {
    this.#session = undefined;
    if (this.#stopped.signal.aborted) return;
    void check(this.#context, this.#remote, this.#stopped.signal)
      .catch((error: unknown) => this.#noteRefusal(error))
      .finally(() => this.#warn('lost the manager; the next connection tries again'));
  }

  #noteRefusal(error: unknown): void {
    if (!(error instanceof DaemonError) || ![401, 403].includes(error.status)) return;
    this.#refused.reject(error);
    this[Symbol.dispose]();
  }

  #warn(text: string): void {
    const atMs = this.#context.clock.nowMs();
    const isRepeat = text === this.#lastWarning.text && atMs - this.#lastWarning.atMs < repeatMs;
    if (isRepeat || this.#stopped.signal.aborted) return;
    this.#lastWarning = { text, atMs };
    this.#context.err(`${text}\n`);
  }
}
