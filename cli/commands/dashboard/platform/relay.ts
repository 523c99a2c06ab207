import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';

import { bearerProtocolPrefix, terminalProtocol } from '../../../../proto/http/terminal.ts';
import type { Transport } from '../../../platform/transport.ts';
import { CliError } from '../../context.ts';
import { forwardRequest, forwardTerminal } from './forward.ts';
import { ownPage, Pages, type Page } from './pages.ts';

const maxConnections = 128;
const advice = 'open the latest link that "shoal dashboard" has printed';

interface RelayParts {
  readonly transport: () => Transport;
  readonly isOwnUser: (socket: Socket) => Promise<boolean>;
  /** Called with the next link. */
  readonly loggedIn: (link: string) => void;
}

/**
 * Serves the dashboard on 127.0.0.1 with the rights of the CLI's context. A browser trades the
 * one-time code of a link for a token, which only this process accepts.
 */
export class DashboardRelay implements Disposable {
  readonly #parts: RelayParts;
  readonly #server = createServer();
  readonly #sockets = new Set<Socket>();
  readonly #pages = new Pages();
  readonly #token = newSecret();
  #code = newSecret();
  #host = '';

  constructor(parts: RelayParts) {
    this.#parts = parts;
    this.#server.maxConnections = maxConnections;
    this.#server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
    this.#server.on('request', (request, response) => void this.#serve(request, response));
    this.#server.on('upgrade', (request, socket) => this.#upgrade(request, socket));
  }

  get link(): string {
    return `http://${this.#host}/#${this.#code}`;
  }

  /** @throws CliError */
  async listen(port: number): Promise<void> {
    await once(this.#server.listen(port, '127.0.0.1'), 'listening').catch((error: unknown) => {
      const { code } = error as NodeJS.ErrnoException;
      const why = code === 'EADDRINUSE' ? 'it is in use' : code;
      throw new CliError(`cannot listen on port ${port} of 127.0.0.1: ${why}; give another --port`);
    });
    this.#host = new URL(`http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`).host;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const page = await this.#respond(request, response).catch(() =>
      json(502, { message: 'the manager does not respond' }),
    );
    if (page !== undefined) response.writeHead(page.status, page.headers).end(page.body);
  }

  /** Returns undefined if the daemon responds. */
  async #respond(request: IncomingMessage, response: ServerResponse): Promise<Page | undefined> {
    const { method, url = '', headers } = request;
    if (!this.#isSameOrigin(request))
      return json(403, { message: `only pages of http://${this.#host} may use this port` });
    if (method === 'POST' && url === '/login') return await this.#logIn(request);
    const page = method === 'GET' ? this.#pages.get(this.#parts.transport(), url) : undefined;
    if (page !== undefined) return await page;
    if (!isSecret(headers.authorization, `Bearer ${this.#token}`))
      return json(401, { message: 'this browser is not logged in' });
    await forwardRequest(this.#parts.transport(), request, response);
    return undefined;
  }

  async #logIn({ socket, headers }: IncomingMessage): Promise<Page> {
    const hasCode = (): boolean => isSecret(headers.authorization, `Bearer ${this.#code}`);
    if (hasCode() && !(await this.#parts.isOwnUser(socket)))
      return json(403, { message: 'the browser must run as the user who ran "shoal dashboard"' });
    if (!hasCode()) return json(401, { message: `this link is used up or incomplete: ${advice}` });
    this.#code = newSecret();
    this.#parts.loggedIn(this.link);
    return json(200, { token: this.#token });
  }

  #upgrade(request: IncomingMessage, socket: Duplex): void {
    socket.on('error', () => socket.destroy());
    const bearer = bearerProtocolPrefix + Buffer.from(this.#token).toString('base64url');
    const offered = request.headers['sec-websocket-protocol']?.replaceAll(' ', '');
    const isAllowed =
      this.#isSameOrigin(request) &&
      isSecret(offered, `${terminalProtocol},${bearer}`) &&
      /^\/shoal\/tasks\/\w+\/terminal$/.test(request.url ?? '');
    if (isAllowed) forwardTerminal(this.#parts.transport(), request, socket);
    else socket.end('HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n', () => socket.destroy());
  }

  /** `Host` shows DNS rebinding, and `Origin` a page of another site or port. */
  #isSameOrigin({ headers: { host, origin } }: IncomingMessage): boolean {
    return host === this.#host && (origin === undefined || origin === `http://${host}`);
  }
}

function json(status: number, body: object): Page {
  return ownPage(status, 'application/json', JSON.stringify(body));
}

function newSecret(): string {
  return randomBytes(20).toString('hex');
}

function isSecret(given: string | undefined, secret: string): boolean {
  const left = Buffer.from(given ?? '');
  const right = Buffer.from(secret);
  return left.length === right.length && timingSafeEqual(left, right);
}
