// A real proxy process with HTTP routes, tasks on loopback addresses, and clients for both protocols.
import { once } from 'node:events';
import {
  createServer,
  request,
  type Agent,
  type IncomingHttpHeaders,
  type RequestListener,
} from 'node:http';
import {
  connect,
  createServer as createHttp2Server,
  type ClientHttp2Session,
  type IncomingHttpHeaders as Http2Headers,
  type OutgoingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import { request as requestSecurely } from 'node:https';
import { text } from 'node:stream/consumers';
import {
  newProxyHttp,
  type ProxyAcknowledge,
  type ProxyCertificate,
  type ProxyChallenge,
  type ProxyHttp,
  type ProxyRoute,
} from '../../../proto/gen/node.ts';
import { startProxyDaemon, type ProxyDaemon } from '../../lib/worker/proxy-daemon.ts';
import { freePort, startBackends, type BackendGroup } from '../../lib/sockets.ts';

export const never: AbortSignal = new AbortController().signal;

export interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

interface Ask {
  readonly path?: string;
  readonly method?: string;
  readonly body?: string;
  readonly agent?: Agent;
  /** Sends the request over TLS with this server name. */
  readonly serverName?: string;
}

export class HttpStage implements AsyncDisposable {
  readonly daemon: ProxyDaemon;
  readonly httpPort: number;
  readonly httpsPort: number;
  readonly #sessions: ClientHttp2Session[] = [];
  #version = 0;
  ca: string[] = [];

  static async start(): Promise<HttpStage> {
    const [httpPort, httpsPort] = await Promise.all([freePort(), freePort()]);
    return new HttpStage(await startProxyDaemon(), httpPort, httpsPort);
  }

  constructor(daemon: ProxyDaemon, httpPort: number, httpsPort: number) {
    this.daemon = daemon;
    this.httpPort = httpPort;
    this.httpsPort = httpsPort;
  }

  route(routes: ProxyRoute[], fields: Partial<ProxyHttp> = {}): Promise<ProxyAcknowledge> {
    const { httpPort, httpsPort } = this;
    this.#version += 1;
    const http = newProxyHttp({ routes, httpPort, httpsPort, ...fields });
    return this.daemon.client.apply(this.#version, [], never, http);
  }

  certify(certificates: ProxyCertificate[], challenges: ProxyChallenge[] = []): Promise<void> {
    this.ca = certificates.map(({ chainPem }) => chainPem);
    return this.daemon.client.setCertificates({ certificates, challenges }, never);
  }

  /** Sends one HTTP/1.1 request. */
  async ask(host: string, { serverName, body, ...rest }: Ask = {}): Promise<Reply> {
    const options = { host: '127.0.0.1', headers: { host }, agent: false, ...rest };
    const sent =
      serverName === undefined
        ? request({ ...options, port: this.httpPort })
        : requestSecurely({
            ...options,
            port: this.httpsPort,
            servername: serverName,
            ca: this.ca,
          });
    // After the response head, an error surfaces when the body is read.
    sent.on('error', () => undefined);
    const [response] = await once(sent.end(body), 'response');
    return { status: response.statusCode, headers: response.headers, body: await text(response) };
  }

  /** Opens an HTTP/2 connection, over TLS if there is a server name. */
  http2(serverName?: string): ClientHttp2Session {
    const session =
      serverName === undefined
        ? connect(`http://127.0.0.1:${this.httpPort}`)
        : connect(`https://127.0.0.1:${this.httpsPort}`, { servername: serverName, ca: this.ca });
    session.on('error', () => undefined);
    this.#sessions.push(session);
    return session;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const session of this.#sessions) session.destroy();
    await this.daemon[Symbol.asyncDispose]();
  }
}

/** Sends one HTTP/2 request. It fails unless the stream ends cleanly. */
export async function askHttp2(
  session: ClientHttp2Session,
  headers: OutgoingHttpHeaders,
  body?: string,
): Promise<Reply> {
  const stream = session.request(headers, { endStream: body === undefined });
  if (body !== undefined) stream.end(body);
  const [head] = await once(stream, 'response');
  const received = await text(stream);
  if (stream.rstCode) throw new Error(`the stream was reset with code ${stream.rstCode}`);
  return { status: head[':status'], headers: head, body: received };
}

/** Starts HTTP/1.1 tasks. Each response names its task in `x-task`. */
export function startHttpTasks(count: number, listener: RequestListener): Promise<BackendGroup> {
  return startBackends(count, (socket, taskId) => {
    const server = createServer((incoming, response) => {
      response.setHeader('x-task', taskId);
      listener(incoming, response);
    });
    server.emit('connection', socket);
  });
}

/** Starts tasks that speak HTTP/2 without TLS. */
export function startH2cTasks(
  count: number,
  serve: (stream: ServerHttp2Stream, headers: Http2Headers, taskId: string) => void,
): Promise<BackendGroup> {
  return startBackends(count, (socket, taskId) => {
    const server = createHttp2Server();
    server.on('stream', (stream: ServerHttp2Stream, headers) => {
      stream.on('error', () => undefined);
      serve(stream, headers, taskId);
    });
    server.emit('connection', socket);
  });
}

/** A request handler that responds with a JSON description of the request. */
export const describeRequest: RequestListener = (incoming, response) => {
  const { method, url, headers } = incoming;
  text(incoming).then(
    (body) =>
      response.end(JSON.stringify({ method, url, headers, body, trailers: incoming.trailers })),
    () => response.destroy(),
  );
};

/** Encodes one HTTP/2 frame. */
export function frame(
  type: number,
  flags: number,
  streamId: number,
  payload: readonly number[],
): Buffer {
  const bytes = Buffer.from([0, 0, 0, type, flags, 0, 0, 0, 0, ...payload]);
  bytes.writeUIntBE(payload.length, 0, 3);
  bytes.writeUInt32BE(streamId, 5);
  return bytes;
}
