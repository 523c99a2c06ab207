// Starts a manager with `--api-names`, and with `--api-cert` and `--api-key`.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { checkServerIdentity } from 'node:tls';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { ServerCertificate } from '../../../node/remoteapi/server-certificate.ts';
import { runCommand } from '../../e2e/lib/clients.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

const host = '127.0.0.77';
const port = 24_936;
const listening = { '--api-addr': `${host}:${port}` };
let daemon: MemberDaemon;
let token: string;

const path = (name) => join(daemon.directory, name);
const read = (name) => readFileSync(path(name), 'utf8');
const asOnWindows = (name) => `\uFEFF${read(name).replaceAll('\n', '\r\n')}`;

/** Writes NAME.pem and NAME.key. */
function issue(name, issuer?, key = 'ec -pkeyopt ec_paramgen_curve:P-256') {
  const signer = issuer === undefined ? '' : ` -CA ${issuer}.pem -CAkey ${issuer}.key`;
  const line = `req -x509 -nodes -newkey ${key} -subj /CN=${name} -addext subjectAltName=IP:${host} -out ${name}.pem -keyout ${name}.key${signer}`;
  execFileSync('openssl', line.split(' '), { cwd: daemon.directory, stdio: 'pipe' });
}

async function whoami(options) {
  const sent = get({ host, port, path: '/shoal/whoami', agent: false, ...options });
  const [response] = await once(sent, 'response');
  const certificate = response.socket.getPeerCertificate();
  const { Name } = JSON.parse(Buffer.concat(await response.toArray()).toString());
  return { status: response.statusCode, name: Name, certificate };
}

beforeAll(async () => {
  const names = { '--api-names': 'Shoal.example.test, *.apps.test,192.0.2.7,2001:db8::7' };
  daemon = await MemberDaemon.start('one', `${host}:24930`, undefined, { ...listening, ...names });
  await daemon.init();
  token = (await daemon.shoal('token', 'create', '-q', '--role', 'admin', 'bearer')).stdout.trim();
  await daemon.shoal('token', 'create', '--role', 'operator', '--bundle', path('bundle'), 'laptop');
  issue('root');
  issue('middle', 'root');
  issue('leaf', 'middle');
  issue('rsa', 'root', 'rsa:2048');
});

afterAll(() => daemon[Symbol.asyncDispose]());

test("the cluster's certificate has the names of --api-names, and no others", async () => {
  const { certificate } = await whoami({ ca: read('bundle/ca.pem') });
  const fits = (name) => checkServerIdentity(name, certificate) === undefined;
  const names = ['shoal.example.test', 'a.apps.test', '192.0.2.7', 'one', 'localhost', host];
  expect([...names, 'other.test', '192.0.2.8'].filter(fits)).toEqual(names);
  expect(certificate.subjectaltname).toContain('IP Address:2001:DB8:0:0:0:0:0:7');
});

test('a chain and a key with a BOM and CRLF serve tokens and client certificates', async () => {
  writeFileSync(path('chain.txt'), asOnWindows('leaf.pem') + asOnWindows('middle.pem'));
  writeFileSync(path('key.txt'), asOnWindows('leaf.key'));
  await daemon.end('SIGTERM');
  await daemon.start({
    ...listening,
    '--api-cert': path('chain.txt'),
    '--api-key': path('key.txt'),
  });
  await daemon.until('it is a manager', async () => (await daemon.nodes()).size === 1);
  const ca = read('root.pem');
  expect((await whoami({ ca, headers: { authorization: `Bearer ${token}` } })).name).toBe('bearer');
  const bundle = { cert: read('bundle/cert.pem'), key: read('bundle/key.pem') };
  expect((await whoami({ ca, ...bundle })).name).toBe('laptop');
  expect((await whoami({ ca, cert: read('rsa.pem'), key: read('rsa.key') })).status).toBe(401);
  const tls = `--tlsverify --tlscacert ${path('root.pem')} --tlscert ${path('bundle/cert.pem')} --tlskey ${path('bundle/key.pem')}`;
  const listed = await runCommand(`docker -H tcp://${host}:${port} ${tls} node ls`.split(' '));
  expect(listed.stdout).toContain('Leader');
});

test.each([
  ['another key', 'leaf.pem', 'root.key'],
  ['a key of another type', 'leaf.pem', 'rsa.key'],
  ['swapped files', 'leaf.key', 'leaf.pem'],
  ['a missing file', 'leaf.pem', 'missing.key'],
])('%s is refused at the start', (_, cert, key) => {
  const files = { cert: path(cert), key: path(key) };
  expect(() => new ServerCertificate({ files, clock: { nowMs: () => 0 } })).toThrow(
    /^--api-cert \S+ and --api-key \S+ are not a certificate and its key/,
  );
});

test('a renewal takes effect once both files are replaced, and warns until then', async () => {
  const files = { cert: path('live.pem'), key: path('live.key') };
  writeFileSync(files.cert, read('rsa.pem'));
  writeFileSync(files.key, read('rsa.key'));
  let nowMs = 0;
  const levels = [];
  const log = { at: (level) => levels.push(level) };
  const certificate = new ServerCertificate({ files, log, clock: { nowMs: () => nowMs } });
  const afterMinute = async () => {
    nowMs += 60_000;
    return (await certificate.current()).cert;
  };
  writeFileSync(files.cert, read('leaf.pem'));
  expect(await afterMinute()).toBe(read('rsa.pem').trim());
  writeFileSync(files.key, read('leaf.key'));
  expect(await afterMinute()).toBe(read('leaf.pem').trim());
  expect(levels).toEqual(['warn']);
});
