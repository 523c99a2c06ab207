import {
  ConnectionError,
  DaemonError,
  type ApiRequest,
  type DaemonApi,
} from '../../../cli/commands/context.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { parseExactJson } from '../../../common/pure/json.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { Response } from '../../../node/httpapi/http.ts';
import { errorCodeHeader } from '../../../proto/http/error-codes.ts';
import { notFaked } from '../../lib/fakes/not-faked.ts';
import { requestOf } from '../clients/http-client.ts';
import type { Daemon } from '../machines/daemon.ts';
import type { World } from '../world.ts';

const caller = { actor: { kind: 'user', name: 'walk' }, role: 'admin', traceId: 'walk' } as const;

type Body = AsyncIterable<Uint8Array>;

/** The CLI's connection, as with a context that lists all managers: a read moves on to the next one, and a write is sent once. */
export class SimApi implements DaemonApi {
  readonly attach = notFaked('attach');
  readonly #world: World;
  #at = 0;

  constructor(world: World) {
    this.#world = world;
  }

  async call(request: ApiRequest, signal: AbortSignal): Promise<unknown> {
    const text = await textOf(await this.stream(request, signal));
    return text.trim() === '' ? undefined : parseExactJson(text);
  }

  async stream(request: ApiRequest, signal: AbortSignal): Promise<Body> {
    const { nodes } = this.#world;
    let failure: unknown = new ConnectionError('no manager answers');
    for (let left = nodes.length; left > 0; left -= 1, this.#at += 1) {
      const { daemon } = nodes[this.#at % nodes.length];
      if (daemon?.identity?.role !== 'manager') continue;
      try {
        return await this.#send(daemon, request, signal);
      } catch (error) {
        if (!(error instanceof ConnectionError) && (error as DaemonError).status !== 503)
          throw error;
        failure = error;
        if (request.method !== 'GET') left = 0;
      }
    }
    throw failure;
  }

  async #send(daemon: Daemon, request: ApiRequest, signal: AbortSignal): Promise<Body> {
    signal.throwIfAborted();
    const connection = new Connection(daemon, signal);
    const cancel = this.#world.clock.schedule(
      request.isSlow ? 3_600_000 : limits.clientAnswerMs,
      () => connection.close(new ConnectionError('no answer from the Shoal daemon')),
    );
    const { method, path, query = {} } = request;
    const pairs = Object.entries(query).flatMap(([name, all]) =>
      [all].flat().map((one) => [name, one]),
    );
    const sent = requestOf(
      method,
      `${path}?${new URLSearchParams(pairs).toString()}`,
      request.body,
    );
    const answering = daemon.life
      .pass()
      .then(() =>
        daemon.handler({ ...sent, version: undefined, signal: connection.signal }, caller),
      );
    const response = await connection.await(answering).finally(cancel);
    if (response === undefined) throw new Error(`${path} would pass through to the engine`);
    const body = connection.read(response.body);
    if (response.status < 400) return body;
    const { message } = JSON.parse(await textOf(body));
    throw new DaemonError(response.status, message, response.headers.get(errorCodeHeader));
  }
}

/** One request's connection. It breaks when the daemon ends or the client gives up. */
class Connection {
  readonly #closed = new AbortController();
  readonly #broken = Promise.withResolvers<never>();

  constructor(daemon: Daemon, client: AbortSignal) {
    const forget = daemon.life.onEnd(() =>
      this.close(new ConnectionError('lost the Shoal daemon')),
    );
    client.addEventListener('abort', () => this.close(client.reason), { signal: this.signal });
    this.signal.addEventListener('abort', forget);
    this.#broken.promise.catch(() => undefined);
  }

  get signal(): AbortSignal {
    return this.#closed.signal;
  }

  close(reason: unknown): void {
    this.#broken.reject(reason);
    this.#closed.abort(closed);
  }

  await<Result>(work: Promise<Result>): Promise<Result> {
    return Promise.race([this.#broken.promise, work]);
  }

  async *read(body: Response['body']): Body {
    try {
      if (typeof body === 'string' || body instanceof Uint8Array) return yield Buffer.from(body);
      const pieces = body[Symbol.asyncIterator]();
      const next = () => this.await(pieces.next().catch(() => Promise.reject(cutOff)));
      for (let piece = await next(); piece.done !== true; piece = await next()) yield piece.value;
    } finally {
      this.close(cutOff);
    }
  }
}

const closed = new ShoalError('cancelled', 'the client is gone');
const cutOff = new ConnectionError('the response broke off');

async function textOf(body: Body): Promise<string> {
  return Buffer.concat(await Array.fromAsync(body)).toString();
}
