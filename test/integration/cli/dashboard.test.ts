/** Who gets through `shoal dashboard` to a fake daemon. */
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';

import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { openBrowser } from '../../../cli/commands/dashboard/platform/browser.ts';
import { runCommand } from '../../e2e/lib/clients.ts';
import { Typed } from '../../e2e/lib/typed.ts';
import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { launcher, runShoal } from './lib/run.ts';

const stack = new AsyncDisposableStack();
let daemon: FakeDaemon;
let cli: Typed;
let link: URL;
let token: string;

const bearer = (secret) => ({ authorization: `Bearer ${secret}` });
const recorded = (name) => () => readFile(`${daemon.folder}/${name}.log`, 'utf8');
const patience = { timeout: 10_000 };

async function send(method, path, headers = {}) {
  const [response] = await once(
    request(link, { method, path, headers, agent: false }).end(),
    'response',
  );
  return { status: response.statusCode, body: await text(response) };
}

beforeAll(async () => {
  daemon = stack.use(await FakeDaemon.start());
  for (const route of ['GET /shoal/whoami', 'GET /ui/', 'GET /secrets'])
    daemon.answer(route, { json: {} });
  for (const name of ['xdg-open', 'osascript', 'powershell.exe'])
    await writeFile(`${daemon.folder}/${name}`, '#!/bin/sh\necho "$*|$(cat)" >"$0.log"', {
      mode: 0o755,
    });
  vi.stubEnv('PATH', `${daemon.folder}:${process.env['PATH']}`);
  stack.defer(() => void vi.unstubAllEnvs());
  cli = stack.use(new Typed([launcher, '-H', daemon.host, 'dashboard'], { DISPLAY: ':9' }));
  await cli.untilSaid('/#');
  link = new URL(cli.stdout);
});

afterAll(() => stack.disposeAsync());

test('opens the link, and passes it as an argument only on Linux', async () => {
  await expect.poll(recorded('xdg-open'), patience).toBe(`${link.href}|\n`);
  openBrowser('macos', 'LINK');
  await expect.poll(recorded('osascript'), patience).toBe('|open location "LINK"\n');
  openBrowser('wsl', 'LINK');
  await expect
    .poll(recorded('powershell.exe'), patience)
    .toBe("-NoProfile -Command -|Start-Process 'LINK'\n");
});

test('the link works once, and only for the same user', async () => {
  const code = link.hash.slice(1);
  const curl = [
    'curl',
    '-s',
    '--noproxy',
    '*',
    '-XPOST',
    '--oauth2-bearer',
    code,
    `${link.origin}/login`,
  ];
  const other = await runCommand(['setpriv', '--reuid=65534', ...curl], {});
  expect(other.stdout).toContain('must run as the user');
  expect((await send('GET', '/secrets', bearer(code))).status).toBe(401);
  ({ token } = JSON.parse((await send('POST', '/login', bearer(code))).body));
  expect((await send('POST', '/login', bearer(code))).status).toBe(401);
  expect((await send('GET', '/secrets', bearer(token))).status).toBe(200);
});

test('passes nothing on without the token, or from another host name or origin', async () => {
  daemon.requests.length = 0;
  for (const path of ['/secrets', '/ui/../secrets'])
    expect((await send('GET', path)).status).toBe(401);
  const terminal = '/shoal/tasks/t1/terminal';
  const upgrade = { connection: 'Upgrade', upgrade: 'websocket' };
  expect((await send('GET', terminal, upgrade)).status).toBe(403);
  const protocols = `shoal.terminal.v1, shoal.bearer.${Buffer.from(token).toString('base64url')}`;
  for (const foreign of [
    { host: `site.test:${link.port}` },
    { origin: 'http://127.0.0.1:1' },
    { origin: 'null' },
  ]) {
    expect((await send('GET', '/secrets', { ...bearer(token), ...foreign })).status).toBe(403);
    expect(
      (await send('GET', terminal, { ...upgrade, ...foreign, 'sec-websocket-protocol': protocols }))
        .status,
    ).toBe(403);
  }
  expect(daemon.requests).toEqual([]);
});

test('relays a terminal to its end, without a warning of Node.js', async () => {
  daemon.echoUpgrades();
  const headers = {
    connection: 'Upgrade',
    upgrade: 'websocket',
    'sec-websocket-protocol': `shoal.terminal.v1, shoal.bearer.${Buffer.from(token).toString('base64url')}`,
  };
  const asked = request(link, { path: '/shoal/tasks/t1/terminal', headers, agent: false });
  const [, socket] = await once(asked.end(), 'upgrade');
  expect(await text(socket.end('ls'))).toBe('ls');
  await send('GET', '/secrets', bearer(token));
  expect(cli.stderr).not.toContain('Warning');
});

test('names a port in use', async () => {
  expect((await runShoal(daemon.host, ['dashboard', '--port', link.port])).err).toContain(
    'it is in use',
  );
});

test('outlasts a lost connection, and ends with Ctrl-C', async () => {
  daemon.answer('GET /nodes', { hangUp: true });
  expect((await send('GET', '/nodes', bearer(token))).status).toBe(502);
  expect((await send('GET', '/secrets', bearer(token))).status).toBe(200);
  expect(await cli.kill('SIGINT').exit()).toBe(0);
});
