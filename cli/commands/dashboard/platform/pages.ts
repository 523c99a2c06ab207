import { once } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { text } from 'node:stream/consumers';

import { limits } from '../../../../common/pure/limits.ts';
import { relayMetaName, tokenStorageKey } from '../../../../proto/http/dashboard.ts';
import type { Transport } from '../../../platform/transport.ts';
import { responseHeaders } from './forward.ts';

export interface Page {
  readonly status: number;
  readonly headers: OutgoingHttpHeaders;
  readonly body: string;
}

/** Anonymous callers cause at most one successful request for each file in this time. */
const cacheMs = 30_000;
const filePaths = /^\/ui\/(?:app\.js|terminal\.js|app\.css|icon\.svg)?$/;

const loginHtml = `<!doctype html>
<html lang="en"><meta charset="utf-8"><title>Shoal</title><script type="module" src="/login.js"></script><body></body></html>
`;

/** Trades the link's code for the token. Web storage, unlike a cookie, belongs to one port. */
const loginScript = `
addEventListener('hashchange', () => location.reload());
const headers = { authorization: 'Bearer ' + location.hash.slice(1) };
const response = await fetch('/login', { method: 'POST', headers });
const { token = localStorage.getItem('${tokenStorageKey}'), message } = await response.json();
if (token === null) document.body.textContent = 'Shoal: ' + message;
else {
  for (const storage of [localStorage, sessionStorage]) storage.setItem('${tokenStorageKey}', token);
  location.replace('/ui/');
}
`;

export function ownPage(status: number, type: string, body: string): Page {
  const headers = {
    'content-type': `${type}; charset=utf-8`,
    'content-security-policy':
      "default-src 'none'; script-src 'self'; connect-src 'self'; frame-ancestors 'none'",
    'cross-origin-opener-policy': 'same-origin',
    'x-content-type-options': 'nosniff',
    'cache-control': 'no-store',
  };
  return { status, headers, body };
}

/** What the relay serves without a login. The dashboard's files come from the daemon, so they fit its API. */
export class Pages {
  readonly #files = new Map<string, { readonly atMs: number; readonly page: Promise<Page> }>();

  /** Undefined for any other path. */
  get(transport: Transport, path: string): Page | Promise<Page> | undefined {
    if (path === '/') return ownPage(200, 'text/html', loginHtml);
    if (path === '/login.js') return ownPage(200, 'text/javascript', loginScript);
    if (!filePaths.test(path)) return undefined;
    const known = this.#files.get(path);
    const atMs = performance.now();
    if (known !== undefined && atMs - known.atMs < cacheMs) return known.page;
    const page = fetchFile(transport, path);
    this.#files.set(path, { atMs, page });
    page.catch(() => this.#files.delete(path));
    return page;
  }
}

async function fetchFile(transport: Transport, path: string): Promise<Page> {
  const signal = AbortSignal.timeout(limits.clientAnswerMs);
  const request = transport.request({ method: 'GET', path, headers: {}, signal });
  request.on('error', () => undefined).end();
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  const { 'content-length': _, ...headers } = responseHeaders(response);
  const meta = `<meta name="${relayMetaName}" content="${managerHost(transport)}" />`;
  const file = await text(response);
  const body = path === '/ui/' ? file.replace('<title>', `${meta}<title>`) : file;
  return { status: response.statusCode ?? 502, headers, body };
}

/** Empty for a name without a dot, which may be an alias that only ssh knows. */
function managerHost({ host }: Transport): string {
  if (host.startsWith('unix:')) return '127.0.0.1';
  const name = URL.parse(host)?.hostname ?? '';
  return /^(?:[\w-]+\.[\w.-]+|\[[\da-f:]+\])$/.test(name) ? name : '';
}
