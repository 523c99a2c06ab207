import type { ClientRequest, IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';

import { errorCodeHeader } from '../../proto/http/error-codes.ts';
import {
  isOlder,
  negotiateVersion,
  newestApiVersion,
  type ApiRange,
} from '../../common/pure/docker/engine-versions.ts';
import { belowFloor, floorRelease } from '../../common/pure/cluster/feature-levels.ts';
import { limits } from '../../common/pure/limits.ts';
import { parseExactJson } from '../../common/pure/text/json.ts';
import { formatRfc3339 } from '../../common/pure/time/rfc3339.ts';
import {
  type ApiRequest,
  CliError,
  ConnectionError,
  type DaemonApi,
  DaemonError,
} from '../commands/context.ts';
import { Semaphore } from '../../common/run/semaphore.ts';
import { defaultHost } from './contexts.ts';
import { systemClock } from './system-clock.ts';
import { at, textAt } from '../render/json-fields.ts';
import { compareNatural, printable } from '../render/text.ts';
import type { Transport } from './transport.ts';

type Body = string | Uint8Array | undefined;

/** The reads in progress over ssh. Each connection is a process on the host, and one of the 10 sessions that sshd allows. */
const sshReads = { clock: systemClock, width: 3, permitMs: 10_000 };

/** The calls that a daemon passes to its engine as they are. */
const passedThrough = /^\/(?:images|build)\b/;

/** The transports whose daemon is known not to be older than `floorRelease`. */
const currentDaemons = new WeakSet<Transport>();

/** A client of one daemon's API, which refuses a daemon before `floorRelease`. Disposing it closes the transport. */
export class DaemonClient implements DaemonApi, Disposable {
  readonly transport: Transport;
  readonly #reads: Semaphore | undefined;
  #range: ApiRange | undefined;

  constructor(transport: Transport) {
    this.transport = transport;
    this.#reads = transport.host.startsWith('ssh:') ? new Semaphore(sshReads) : undefined;
  }

  get #host(): string {
    return this.transport.host;
  }

  async call(request: ApiRequest, signal: AbortSignal): Promise<unknown> {
    const permit = request.method === 'GET' ? await this.#reads?.take(signal) : undefined;
    try {
      const response = await this.#send(request, encodeBody(request.body), signal);
      const text = await this.#readText(response, signal);
      const status = response.statusCode ?? 0;
      // The oldest daemons pass Shoal's routes to their engine, whose 404 would read as "no such object".
      if (status === 404 && request.path.startsWith('/shoal/')) await this.#askRelease(signal);
      if (status >= 400) throw refusalOf(text, response);
      return this.#decode(text);
    } finally {
      permit?.end();
    }
  }

  async stream(request: ApiRequest, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    const response = await this.#send(request, encodeBody(request.body), signal);
    const status = response.statusCode ?? 0;
    if (status >= 400) {
      throw refusalOf(await this.#readText(response, signal), response);
    }
    // Disable the socket timeout, because a followed log may be silent for days.
    response.socket.setTimeout(0);
    return this.#pieces(response, signal);
  }

  async attach(
    request: ApiRequest,
    input: AsyncIterable<Uint8Array> | undefined,
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>> {
    const upgrade = { Connection: 'Upgrade', Upgrade: 'tcp' };
    const response = await this.#send(request, encodeBody(request.body), signal, upgrade);
    const { statusCode = 0, socket } = response;
    if (statusCode !== 101) throw refusalOf(await this.#readText(response, signal), response);
    const streams = process.getBuiltinModule('node:stream');
    streams.addAbortSignal(signal, socket.setTimeout(0));
    // A failure of the input shows as its end, and one of the socket shows in the output.
    if (input !== undefined)
      streams.Readable.from(input)
        .on('error', () => socket.end())
        .pipe(socket);
    return this.#pieces(socket, signal);
  }

  [Symbol.dispose](): void {
    this.transport.agent.destroy();
    this.transport.close?.();
  }

  /** Adds an API version to the path of a call that an engine serves. */
  async #versioned(path: string, signal: AbortSignal): Promise<string> {
    const isForEngine = this.transport.isEngine === true || passedThrough.test(path);
    if (!isForEngine || path === '/_ping' || path === '/version') return path;
    const range = (this.#range ??= await this.#readRange(signal));
    if (range.maximum === '') return path;
    // A service's spec is written back whole, and an older version would drop its newer fields.
    const wanted = path.startsWith('/services') ? range.maximum : newestApiVersion;
    return `/v${negotiateVersion(range, wanted)}${path}`;
  }

  async #readRange(signal: AbortSignal): Promise<ApiRange> {
    const maximum = textAt(await this.#ping(signal), 'api-version');
    if (!isOlder(newestApiVersion, maximum)) return { minimum: '', maximum };
    const version = await this.call({ method: 'GET', path: '/version' }, signal);
    return { minimum: textAt(version, 'MinAPIVersion'), maximum };
  }

  /** Returns the headers of the response. */
  async #ping(signal: AbortSignal): Promise<IncomingHttpHeaders> {
    const ping = await this.#send({ method: 'GET', path: '/_ping' }, undefined, signal);
    await this.#readText(ping, signal);
    return ping.headers;
  }

  /** Pings the daemon unless a response has already shown its version. @throws like `#checkRelease` */
  async #askRelease(signal: AbortSignal): Promise<void> {
    if (this.transport.isEngine === true || currentDaemons.has(this.transport)) return;
    await this.#ping(signal);
    currentDaemons.add(this.transport);
  }

  /** Every release names its version in the `Server` header of its own responses. @throws CliError for a daemon that is too old */
  #checkRelease(response: IncomingMessage): void {
    const [, version, major] =
      /^Docker\/((\d+)\.\S+)/.exec(textAt(response.headers, 'server')) ?? [];
    // A response that the daemon passes through has its engine's version, and those began at 17.
    if (version === undefined || Number(major) >= 17) return;
    if (compareNatural(version, floorRelease) < 0) {
      response.destroy();
      throw new CliError(belowFloor(`the daemon at ${this.#host}`));
    }
    currentDaemons.add(this.transport);
  }

  async #send(
    request: ApiRequest,
    body: Body,
    signal: AbortSignal,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<IncomingMessage> {
    const query = new URLSearchParams(
      Object.entries(request.query ?? {}).flatMap(([name, values]) =>
        [values].flat().map((value): [string, string] => [name, value]),
      ),
    ).toString();
    const { transport } = this;
    const path = await this.#versioned(request.path, signal);
    // An old daemon would carry out a write without the fields that it does not know, so its version must be known first.
    if (request.method !== 'GET') await this.#askRelease(signal);
    const options = {
      method: request.method,
      path: query === '' ? path : `${path}?${query}`,
      headers: { 'User-Agent': 'shoal', ...contentHeaders(body), ...request.headers, ...headers },
      signal,
    };
    const source: { failure?: unknown } = {};
    try {
      const outgoing = transport.request(options);
      const response = this.#responseTo(outgoing, request);
      if (request.upload === undefined) outgoing.end(body);
      else sendArchive(outgoing, request.upload, (error) => (source.failure = error));
      // The engine may have been replaced by one that refuses the version.
      if ((await response).statusCode === 400) this.#range = undefined;
      // `cluster upgrade` reads the version of every node, also of one that is too old.
      if (transport.isEngine !== true && path !== '/version') this.#checkRelease(await response);
      return await response;
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      if ('failure' in source) throw source.failure;
      throw this.#explain(error);
    }
  }

  #responseTo(request: ClientRequest, { isSlow }: ApiRequest): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      request.once('response', resolve);
      request.once('upgrade', (response, socket, head) => {
        if (head.length > 0) socket.unshift(head);
        resolve(response);
      });
      request.on('error', reject);
      request.setTimeout(isSlow === true ? 0 : limits.clientAnswerMs, () => {
        const seconds = String(limits.clientAnswerMs / 1000);
        const hint =
          request.socket?.connecting === true
            ? '. Is the host off, or does a firewall block that port?'
            : '';
        request.destroy(
          new ConnectionError(
            `no answer from the Shoal daemon at ${this.#host} within ${seconds} seconds${hint}`,
          ),
        );
      });
    });
  }

  async #readText(response: IncomingMessage, signal: AbortSignal): Promise<string> {
    const chunks: Buffer[] = [];
    let bytes = 0;
    try {
      for await (const chunk of response as AsyncIterable<Buffer>) {
        bytes += chunk.length;
        if (bytes > limits.clientAnswerBytes) break;
        chunks.push(chunk);
      }
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      throw this.#explain(error);
    }
    if (bytes > limits.clientAnswerBytes) {
      const limit = String(limits.clientAnswerBytes);
      throw new CliError(`the answer of the daemon at ${this.#host} is longer than ${limit} bytes`);
    }
    return Buffer.concat(chunks).toString('utf8');
  }

  async *#pieces(response: Readable, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of response as AsyncIterable<Buffer>) yield chunk;
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      throw this.#explain(error);
    } finally {
      response.destroy();
    }
  }

  #decode(text: string): unknown {
    if (text.trim() === '') return undefined;
    try {
      return parseExactJson(text);
    } catch (error) {
      const message = `the answer of ${this.#host} is not JSON: is it a Shoal daemon?`;
      throw new CliError(message, undefined, error);
    }
  }

  #explain(error: unknown): unknown {
    if (error instanceof CliError) return error;
    const code = String(at(error, 'code'));
    const why = error instanceof Error ? error.message : String(error);
    if (this.transport.isEngine === true)
      return new ConnectionError(
        `lost the Docker Engine at ${this.#host}: ${why}`,
        undefined,
        error,
      );
    if (!this.#host.startsWith('unix:')) {
      const message = `cannot reach the Shoal daemon at ${this.#host}: ${why}${remoteHint(code)}`;
      const isUntrusted = /CERT|SIGNATURE/.test(code);
      return new (isUntrusted ? CliError : ConnectionError)(message, undefined, error);
    }
    if (code === 'EACCES' || code === 'EPERM') {
      return new CliError(
        `permission denied at ${this.#host}. Run as root, or join the group that owns the socket`,
        undefined,
        error,
      );
    }
    if (code === 'ENOENT' && this.#host === defaultHost && process.platform !== 'linux')
      return new CliError(
        'no cluster is selected: set one up with "shoal cluster up USER@HOST", or choose one with "shoal context use"',
        undefined,
        error,
      );
    if (['ENOENT', 'ECONNREFUSED', 'ENOTSOCK', 'EPROTOTYPE'].includes(code)) {
      return new ConnectionError(
        `cannot connect to the Shoal daemon at ${this.#host}. Start it with "systemctl start shoal", and see "journalctl -u shoal" if that fails. Without the systemd unit, run "shoal daemon"`,
        undefined,
        error,
      );
    }
    return new ConnectionError(`lost the Shoal daemon at ${this.#host}: ${why}`, undefined, error);
  }
}

/** An archive that fails breaks the connection off, so that the daemon does not take it for complete. */
function sendArchive(
  request: ClientRequest,
  archive: AsyncIterable<Uint8Array>,
  failed: (error: unknown) => void,
): void {
  const source = process
    .getBuiltinModule('node:stream')
    .Readable.from(archive, { objectMode: false });
  source.on('error', (error) => {
    failed(error);
    request.destroy(error);
  });
  request.setHeader('Content-Type', 'application/x-tar').on('close', () => source.destroy());
  source.pipe(request);
}

function remoteHint(code: string): string {
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return ". Add the name to the daemon's --api-names";
  if (code === 'CERT_NOT_YET_VALID' || code === 'CERT_HAS_EXPIRED')
    return `. The clock of this computer says ${formatRfc3339(systemClock.wallMs()).replace(/\.\d+/, '')}: check it, and the clock of the server`;
  if (/CERT|SIGNATURE/.test(code))
    return '. Give the root CA that "shoal ca" prints, with "context create --ca" or SHOAL_CA_FILE';
  if (code === 'ECONNREFUSED' || code === 'ECONNRESET')
    return '. Is it a manager, and does it serve the remote API? Turn that on with "shoal cluster up --api HOST", or with --api-addr of the daemon';
  return '';
}

function encodeBody(body: unknown): Body {
  return body === undefined || body instanceof Uint8Array ? body : JSON.stringify(body);
}

function contentHeaders(body: Body): Readonly<Record<string, string | number>> {
  if (body === undefined) return {};
  const type = typeof body === 'string' ? 'application/json' : 'application/octet-stream';
  return { 'Content-Type': type, 'Content-Length': Buffer.byteLength(body) };
}

function refusalOf(text: string, response: IncomingMessage): DaemonError {
  const code = response.headers[errorCodeHeader]?.toString();
  const message = refusalText(text, response);
  // The daemon words these two refusals for Docker's client.
  const advisesDocker = code === 'notInSwarm' || code === 'alreadyInSwarm';
  const shown = advisesDocker ? message.replaceAll('"docker swarm ', '"shoal ') : message;
  return new DaemonError(response.statusCode ?? 0, shown, code);
}

function refusalText(text: string, response: IncomingMessage): string {
  try {
    const message = at(parseExactJson(text), 'message');
    if (typeof message === 'string' && message !== '') return printable(message);
  } catch {
    // The error response is not JSON, so show its raw text.
  }
  const plain = printable(text.trim().slice(0, 500));
  return plain === '' ? `status ${String(response.statusCode)}` : plain;
}
