import type { Log } from '../../common/ports/log.ts';
import type { NodeControl } from '../../proto/ports/node-control.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { decodeUtf8 } from '../../common/pure/text/utf8.ts';
import { seededRandom } from '../../common/pure/random.ts';
import { createApi } from '../../node/httpapi/api.ts';
import type { EngineHttp, EngineRequest, EngineResponse } from '../../node/httpapi/engine-port.ts';
import type { Caller, Handler, Response } from '../../node/httpapi/http.ts';
import type { ApiParts, ProductInfo } from '../../node/httpapi/parts.ts';
import { requestTarget } from '../../node/httpapi/target.ts';
import type { NodeNetwork } from '../../proto/gen/dispatcher.ts';
import { FakeNodeControl } from './fakes/fake-cluster.ts';
import { VirtualClock } from './fakes/virtual-clock.ts';

export const silentLog: Log = { at: () => undefined };

export const productInfo: ProductInfo = {
  version: '1.2.3',
  gitCommit: 'abc',
  buildTime: '',
  nodeVersion: '24.0.0',
  hostname: 'host1',
  arch: 'amd64',
  machine: 'x86_64',
  kernelVersion: '6.1',
  operatingSystem: 'Linux',
  cpus: 2,
  memoryBytes: 1024,
};

/**
 * A fake engine HTTP client with scripted responses, keyed by path without version and query. It
 * records the requests.
 */
export class FakeEngineHttp implements EngineHttp {
  version: string | undefined = '1.49';
  readonly requests: EngineRequest[] = [];
  readonly answers = new Map<
    string,
    (request: EngineRequest, signal: AbortSignal) => Promise<EngineResponse>
  >();
  isDown = false;

  apiVersion(): string | undefined {
    return this.version;
  }

  json(path: string, value: unknown, status = 200): void {
    const body = new TextEncoder().encode(
      typeof value === 'string' ? value : JSON.stringify(value),
    );
    const headers = new Map([['content-type', 'application/json']]);
    this.answers.set(path, () => Promise.resolve({ status, headers, body }));
  }

  request(request: EngineRequest, signal: AbortSignal): Promise<EngineResponse> {
    this.requests.push(request);
    if (this.isDown) {
      return Promise.reject(new ShoalError('engineUnavailable', 'connect ENOENT'));
    }
    const answer = this.answers.get(requestTarget(request.path).path);
    if (answer !== undefined) return answer(request, signal);
    return Promise.resolve({
      status: 404,
      headers: new Map(),
      body: new TextEncoder().encode('{}'),
    });
  }
}

export interface Answer {
  readonly status: number;
  readonly headers: ReadonlyMap<string, string>;
  readonly text: string;
  /** The response body parsed as JSON, or undefined if it is not JSON. */
  readonly json: unknown;
}

export interface AskOptions {
  readonly body?: unknown;
  /** A request body that is sent unchanged, instead of the JSON-encoded `body`. */
  readonly raw?: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  readonly keepWaiting?: () => void;
  readonly role?: Caller['role'];
  readonly scope?: Caller['scope'];
}

const caller: Caller = {
  actor: { kind: 'user', name: 'test' },
  role: 'admin',
  peer: undefined,
  traceId: 't1',
};

/** The HTTP API over fakes, called directly without a server. */
export class ApiFixture {
  readonly control: FakeNodeControl;
  readonly engine: FakeEngineHttp = new FakeEngineHttp();
  readonly clock: VirtualClock = new VirtualClock();
  readonly handler: Handler;
  nodeNetworks: readonly NodeNetwork[] = [];

  /** @param served the node that serves the API requests, if that is not `control`. */
  constructor(
    control: FakeNodeControl = FakeNodeControl.manager(),
    served: NodeControl = control,
    parts: Partial<ApiParts> = {},
  ) {
    this.control = control;
    this.handler = createApi({
      control: served,
      engine: this.engine,
      clock: this.clock,
      log: silentLog,
      random: seededRandom(7),
      nodeNetworks: () => this.nodeNetworks,
      product: productInfo,
      ...parts,
    });
  }

  /**
   * Like `ask`, but does not read the body. Undefined if the request would be forwarded to the
   * engine.
   */
  async open(
    method: string,
    target: string,
    options: AskOptions = {},
  ): Promise<Response | undefined> {
    const bytes = bodyBytes(options);
    const headers = new Map(Object.entries(options.headers ?? {}));
    if (bytes !== undefined) {
      if (!headers.has('content-type')) headers.set('content-type', 'application/json');
      if (!headers.has('content-length')) headers.set('content-length', String(bytes.length));
    }
    const body = bytes ?? new Uint8Array();
    const request = {
      method,
      ...requestTarget(target),
      headers,
      body: (bytesMax: number) => Promise.resolve(body.length > bytesMax ? undefined : body),
      keepWaiting: options.keepWaiting,
      signal: options.signal ?? new AbortController().signal,
    };
    return await this.handler(request, {
      ...caller,
      role: options.role ?? caller.role,
      scope: options.scope,
    });
  }

  /**
   * Sends an API request and reads the whole response.
   * @throws if the request would be forwarded to the engine.
   */
  async ask(method: string, target: string, options: AskOptions = {}): Promise<Answer> {
    const answer = await this.tryAsk(method, target, options);
    if (answer === undefined) throw new Error(`${method} ${target} passes through`);
    return answer;
  }

  /**
   * Sends an API request and reads the whole response. Undefined if the request would be forwarded
   * to the engine.
   */
  async tryAsk(
    method: string,
    target: string,
    options: AskOptions = {},
  ): Promise<Answer | undefined> {
    const response = await this.open(method, target, options);
    if (response === undefined) return undefined;
    const text = await readText(response);
    return { status: response.status, headers: response.headers, text, json: parsed(text) };
  }

  async passesThrough(method: string, target: string, options: AskOptions = {}): Promise<boolean> {
    return (await this.open(method, target, options)) === undefined;
  }
}

function bodyBytes({ body, raw }: AskOptions): Uint8Array | undefined {
  if (raw !== undefined) return typeof raw === 'string' ? new TextEncoder().encode(raw) : raw;
  return body === undefined ? undefined : new TextEncoder().encode(JSON.stringify(body));
}

async function readText(response: Response): Promise<string> {
  if (typeof response.body === 'string') return response.body;
  if (response.body instanceof Uint8Array) return decodeUtf8(response.body);
  let text = '';
  for await (const piece of response.body) text += decodeUtf8(piece);
  return text;
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}
