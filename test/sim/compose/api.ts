import {
  ConnectionError,
  DaemonError,
  type ApiRequest,
  type DaemonApi,
} from '../../../cli/commands/context.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { parseExactJson } from '../../../common/pure/text/json.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { Response } from '../../../node/httpapi/http.ts';
import { errorCodeHeader } from '../../../proto/http/error-codes.ts';
import { notFaked } from '../../lib/fakes/not-faked.ts';
import { requestOf } from '../clients/http-client.ts';
import type { Daemon } from '../machines/daemon.ts';
import type { World } from '../world.ts';
import type { BuiltImages } from './built-images.ts';
import { streamOf } from './shipping.ts';

const caller = { actor: { kind: 'user', name: 'local' }, role: 'admin', traceId: 'walk' } as const;
/** The requests of a build and a push that the daemon passes on to its engine. */
const enginePath = /^\/(?:version|info|build|images|distribution)\b/;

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
    return await jsonOf(await this.stream(request, signal));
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
    const { method, path } = request;
    const images = enginePath.test(path) && this.#world.shipping?.on(daemon).images;
    const sent = {
      ...requestOf(method, targetOf(request), request.body),
      ...(request.body instanceof Uint8Array && { body: async () => request.body }),
      ...(request.upload && { pieces: () => request.upload }),
      version: undefined,
      signal: connection.signal,
    };
    const answering = daemon.life
      .pass()
      .then(() =>
        images
          ? daemon.life.hold(askEngine(images, request, sent.signal))
          : daemon.handler(sent, caller),
      );
    const response = await connection.await(answering).finally(cancel);
    if (response === undefined) throw new Error(`${path} would pass through to the engine`);
    return await bodyOf({ ...response, body: connection.read(response.body) });
  }
}

/** The CLI's connection to the user's own engine. */
export function engineApi(images: BuiltImages): DaemonApi & Disposable {
  const stream = async (request, signal) => bodyOf(await askEngine(images, request, signal));
  return {
    stream,
    call: async (request, signal) => jsonOf(await stream(request, signal)),
    attach: notFaked('attach'),
    [Symbol.dispose]: () => undefined,
  };
}

async function askEngine(images: BuiltImages, request: ApiRequest, signal: AbortSignal) {
  const headers = new Map<string, string>();
  try {
    const chunks = await images.serve(
      { ...request, path: targetOf(request), isReliable: true },
      signal,
    );
    return { status: 200, headers, body: streamOf(chunks) };
  } catch (error) {
    if (!isShoalError(error)) throw error;
    const body = streamOf([Buffer.from(JSON.stringify({ message: error.message }))]);
    return { status: error.fields?.statusCode ?? 503, headers, body };
  }
}

function targetOf({ path, query = {} }: ApiRequest): string {
  const pairs = Object.entries(query).flatMap(([name, all]) =>
    [all].flat().map((one) => [name, one]),
  );
  return `${path}?${new URLSearchParams(pairs).toString()}`;
}

async function bodyOf({ status, headers, body }: Response & { body: Body }): Promise<Body> {
  if (status < 400) return body;
  const { message } = JSON.parse(await textOf(body));
  throw new DaemonError(status, message, headers.get(errorCodeHeader));
}

async function jsonOf(body: Body): Promise<unknown> {
  const text = await textOf(body);
  return text.trim() === '' ? undefined : parseExactJson(text);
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
