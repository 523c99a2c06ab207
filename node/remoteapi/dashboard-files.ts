import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';

import { runProgram } from '../../common/platform/programs.ts';
import type { Log } from '../../common/ports/log.ts';
import type { Handler, Response } from '../httpapi/http.ts';
import { messageReply, withHeaders } from '../httpapi/reply.ts';

/** The dashboard's files by name. */
type Files = Readonly<Record<string, string>>;

const contentTypes: ReadonlyMap<string, string> = new Map([
  ['index.html', 'text/html; charset=utf-8'],
  ['app.js', 'text/javascript; charset=utf-8'],
  ['terminal.js', 'text/javascript; charset=utf-8'],
  ['app.css', 'text/css; charset=utf-8'],
  ['icon.svg', 'image/svg+xml'],
]);

const policy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
];

const securityHeaders: ReadonlyMap<string, string> = new Map([
  ['content-security-policy', policy.join('; ')],
  ['x-content-type-options', 'nosniff'],
  ['x-frame-options', 'DENY'],
  ['referrer-policy', 'no-referrer'],
  ['cross-origin-opener-policy', 'same-origin'],
  ['cross-origin-resource-policy', 'same-origin'],
  ['permissions-policy', 'camera=(), microphone=(), geolocation=()'],
  ['cache-control', 'no-store'],
  // The caller is anonymous: it may neither queue further requests nor send a body.
  ['connection', 'close'],
]);

const isCheckout = import.meta.url.endsWith('.ts');

/** Serves the dashboard at `/ui/`. Its files hold nothing of the cluster, so they need no token. */
export class DashboardFiles {
  readonly #log: Log;
  #files: Promise<Files | undefined> | undefined;

  constructor(log: Log) {
    this.#log = log;
    // An upgrade replaces the files under a running daemon, whose API may not fit the new ones.
    if (!isCheckout) this.#files = this.#load();
  }

  /** Returns undefined for a request that is not the dashboard's. */
  async respond(method: string, url: string): Promise<Response | undefined> {
    const [path = ''] = url.split('?', 1);
    const isOwn = path === '/' || path === '/ui' || path.startsWith('/ui/');
    if (!isOwn || (method !== 'GET' && method !== 'HEAD')) return undefined;
    const response = path.startsWith('/ui/')
      ? await this.#file(path.slice('/ui/'.length) || 'index.html')
      : { status: 302, headers: new Map([['location', '/ui/']]), body: '' };
    return withHeaders(response, securityHeaders);
  }

  async #file(name: string): Promise<Response> {
    const type = contentTypes.get(name);
    if (type === undefined) return messageReply(404, 'the dashboard has no such file');
    this.#files ??= this.#load();
    const body = (await this.#files)?.[name];
    if (body === undefined)
      return messageReply(500, 'the dashboard could not be loaded; the daemon log has the details');
    return { status: 200, headers: new Map([['content-type', type]]), body };
  }

  async #load(): Promise<Files | undefined> {
    try {
      return await (isCheckout ? bundleSources() : readBuilt());
    } catch (error) {
      this.#log.at('error', 'the dashboard could not be loaded', { error });
      return undefined;
    }
  }
}

/** Adds `/ui/` to the API of the local socket, for `shoal dashboard`. */
export function withDashboard(handler: Handler, log: Log): Handler {
  const files = new DashboardFiles(log);
  return (request, caller) =>
    request.path.startsWith('/ui/')
      ? files.respond(request.method, request.path)
      : handler(request, caller);
}

async function readBuilt(): Promise<Files> {
  const read = async (name: string): Promise<readonly [string, string]> => [
    name,
    await readFile(new URL(`../../dashboard/${name}`, import.meta.url), 'utf8'),
  ];
  return Object.fromEntries(await Promise.all([...contentTypes.keys()].map(read)));
}

/** A checkout runs its sources. A child process bundles them, so the daemon never loads the bundler. */
async function bundleSources(): Promise<Files> {
  const program = fileURLToPath(new URL('../../deploy/bundle/dashboard/main.ts', import.meta.url));
  const { stdout } = await runProgram(process.execPath, [program], {
    maxBuffer: Infinity,
  });
  return JSON.parse(stdout) as Files;
}
