import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { floorRelease } from '../../../common/pure/cluster/feature-levels.ts';
import { errorCodeHeader } from '../../../proto/http/error-codes.ts';

/** An HTTP request that the fake daemon received. */
export interface SeenRequest {
  readonly method: string;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly body: unknown;
  /** The raw request body, for checking numbers that lose precision in the parsed `body`. */
  readonly text: string;
}

/**
 * A scripted response: a value is sent as JSON, a string as it is, and no body closes the
 * connection.
 */
export interface FakeAnswer {
  readonly status?: number;
  /** The code of an error. */
  readonly code?: string;
  readonly json?: unknown;
  readonly text?: string;
  /** Chunks of the response body, which are written one after the other. */
  readonly pieces?: readonly Uint8Array[];
  /** If true, the response stays open after its last chunk. */
  readonly endless?: boolean;
  readonly hangUp?: boolean;
  /** If true, the daemon never responds to the request. */
  readonly silent?: boolean;
}

type Answerer = FakeAnswer | ((request: SeenRequest) => FakeAnswer | Promise<FakeAnswer>);

/** What an empty cluster answers to the requests that many commands make on the side. */
const usualAnswers: readonly (readonly [route: RegExp, json: unknown])[] = [
  [/^GET \/shoal\/cluster$/, { ID: '', Name: '' }],
  [
    /^GET \/shoal\/(?:addresses|conditions|node-versions|risks|volumes|volumes\/problems|nodes\/\w+\/volumes)$/,
    [],
  ],
  [/^GET \/shoal\/stacks\/[^/]+\/variables$/, { Variables: [], Values: {} }],
  [
    /^GET \/shoal\/stacks\/[^/]+\/paths$/,
    { States: {}, Subpaths: true, Trees: [], FilledVolumes: [], Others: [] },
  ],
  [/^POST \/shoal\/stacks\/[^/]+\/builds\/platform$/, { Platform: '', Others: [] }],
  [/^POST \/shoal\/stacks\/[^/]+\/builds\/(?:find|record)$/, {}],
];

/**
 * A fake API daemon on its own unix socket. It sends scripted responses and records the requests.
 * Routes are keyed like `GET /services/web`; all others return `usualAnswers`, or else 404.
 */
export class FakeDaemon implements AsyncDisposable {
  readonly folder: string;
  readonly requests: SeenRequest[] = [];
  /** The version in the `Server` header of each response. */
  version: string = floorRelease;
  readonly #routes = new Map<string, Answerer>();
  readonly #server: Server;

  private constructor(folder: string) {
    this.folder = folder;
    this.#server = createServer((request, response) => {
      void this.#serve(request, response);
    });
  }

  /** Starts a fake daemon that has no routes yet. */
  static async start(): Promise<FakeDaemon> {
    const daemon = new FakeDaemon(await mkdtemp(join(tmpdir(), 'shoal-cli-')));
    await new Promise<void>((resolve) => {
      daemon.#server.listen(daemon.socketPath, resolve);
    });
    return daemon;
  }

  get socketPath(): string {
    return join(this.folder, 'd.sock');
  }

  /** The daemon's socket URL, as the CLI's `--host` flag takes it. */
  get host(): string {
    return `unix://${this.socketPath}`;
  }

  /** Sets the response to all later requests for `route`. */
  answer(route: string, answer: Answerer): this {
    this.#routes.set(route, answer);
    return this;
  }

  /** Accepts every upgrade of a connection, and sends back what it receives. */
  echoUpgrades(): void {
    this.#server.on('upgrade', ({ headers }, socket) => {
      socket.write(`HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: ${headers.upgrade}\r\n\r\n`);
      socket.pipe(socket);
    });
  }

  /** The requests that the daemon received for `route`, oldest first. */
  seen(route: string): readonly SeenRequest[] {
    return this.requests.filter((request) => `${request.method} ${request.path}` === route);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
    await rm(this.folder, { recursive: true, force: true });
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const seen = await readRequest(request);
    const key = `${seen.method} ${seen.path}`;
    const usual = usualAnswers.find(([pattern]) => pattern.test(key));
    const route = this.#routes.get(key) ?? (usual && { json: usual[1] });
    // The client pings before its first write, and only a test that scripts the ping sees it.
    if (route !== undefined || seen.path !== '/_ping') this.requests.push(seen);
    const answer = typeof route === 'function' ? await route(seen) : route;
    if (answer?.hangUp === true) {
      request.socket.destroy();
      return;
    }
    if (answer?.silent === true) return;
    const { status, json, text } = answer ?? { status: 404, json: { message: 'page not found' } };
    response.writeHead(status ?? 200, {
      'Content-Type': 'application/json',
      Server: `Docker/${this.version} (linux)`,
      ...(answer?.code && { [errorCodeHeader]: answer.code }),
    });
    for (const piece of answer?.pieces ?? []) {
      await new Promise<void>((resolve) => {
        response.write(piece, () => {
          resolve();
        });
      });
    }
    if (answer?.endless === true) return;
    response.end(text ?? (json === undefined ? '' : JSON.stringify(json)));
  }
}

async function readRequest(request: IncomingMessage): Promise<SeenRequest> {
  let text = '';
  for await (const chunk of request.setEncoding('utf8') as AsyncIterable<string>) text += chunk;
  const url = new URL(request.url ?? '/', 'http://shoal');
  return {
    method: request.method ?? '',
    path: url.pathname,
    query: Object.fromEntries(url.searchParams),
    body:
      request.headers['content-type'] === 'application/json'
        ? (JSON.parse(text) as unknown)
        : undefined,
    text,
  };
}
