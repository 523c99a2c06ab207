// Logs in to a real nats-server in each supported way, from the daemon's options.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nkeys } from 'nats';
import { afterAll, expect, test } from 'vitest';

import { NodeClock } from '../../../../../common/platform/clock.ts';
import { invariant } from '../../../../../common/pure/invariant.ts';
import { NatsBroker } from '../../../../../manager/reports/events/nats/broker.ts';
import { parseDaemonConfig } from '../../../../../node/daemon/config.ts';
import { freePort } from '../../../../lib/sockets.ts';
import { NatsServer } from '../../../lib/nats-server.ts';

interface KeyPair {
  getPublicKey(): string;
  getSeed(): Uint8Array;
  sign(data: Uint8Array): Uint8Array;
}

const keys = nkeys as Record<'createOperator' | 'createAccount' | 'createUser', () => KeyPair>;
const directory = mkdtempSync(join(tmpdir(), 'shoal-logins-'));
const path = (name: string): string => join(directory, name);
const { signal } = new AbortController();

afterAll(() => {
  rmSync(directory, { recursive: true });
});

/** Writes a file as a Windows editor does. */
function saved(name: string, text: string): string {
  writeFileSync(path(name), `\uFEFF${text} \n`.replaceAll('\n', '\r\n'));
  return path(name);
}

function brokerOf(url: string, flags: readonly string[] = [], env = {}): NatsBroker {
  const { nats } = parseDaemonConfig(['--nats-url', url, ...flags], env);
  invariant(nats !== undefined, 'the URL is given');
  return new NatsBroker(nats, new NodeClock());
}

/** Publishes one event, and returns the kind of connection or the error. */
async function outcomeOf(broker: NatsBroker): Promise<string> {
  try {
    await using connection = await broker.connect(signal);
    const message = { topic: 'task.create.t1', id: 'one', body: '{}' };
    if (connection.kind === 'core') await connection.publish([message], signal);
    return connection.kind;
  } catch (error) {
    return (error as Error).message.replace(/^127\.0\.0\.1:\d+: /, '');
  }
}

function jwt(issuer: KeyPair, subject: KeyPair, nats: object): string {
  const claims = {
    iss: issuer.getPublicKey(),
    sub: subject.getPublicKey(),
    iat: 1,
    nats: { ...nats, version: 2 },
  };
  const signed = [{ typ: 'JWT', alg: 'ed25519-nkey' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${signed}.${Buffer.from(issuer.sign(Buffer.from(signed))).toString('base64url')}`;
}

const seedOf = (pair: KeyPair): string => Buffer.from(pair.getSeed()).toString();

/** Creates `NAME.pem`, a self-signed certificate for 127.0.0.1, and `NAME.key`. */
function certify(name: string): void {
  const request =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -addext subjectAltName=IP:127.0.0.1';
  const files = `-subj /CN=${name} -keyout ${name}.key -out ${name}.pem`;
  execFileSync('openssl', `${request} ${files}`.split(' '), { cwd: directory, stdio: 'ignore' });
}

test('a password comes from a file, a variable or the URL, and a changed file is read again', async () => {
  await using nats = await NatsServer.start('authorization { user: ann, password: "p@ss w" }');
  const user = ['--nats-user', 'ann'];
  const broker = brokerOf(nats.url, [...user, '--nats-password-file', saved('password', 'old')]);
  expect(await outcomeOf(broker)).toBe('the server refused the login');
  saved('password', 'p@ss w');
  expect(await outcomeOf(broker)).toBe('core');
  expect(await outcomeOf(brokerOf(nats.url, user, { SHOAL_NATS_PASSWORD: 'p@ss w' }))).toBe('core');
  expect(await outcomeOf(brokerOf(`ann:p%40ss%20w@127.0.0.1:${nats.port}`))).toBe('core');
});

test('a token comes from a file, a variable or the URL', async () => {
  await using nats = await NatsServer.start('authorization { token: sesame }');
  const brokers = [
    brokerOf(nats.url, ['--nats-token-file', saved('token', 'sesame')]),
    brokerOf(nats.url, [], { SHOAL_NATS_TOKEN: 'sesame' }),
    brokerOf(`nats://sesame@127.0.0.1:${nats.port}`),
  ];
  expect(await Promise.all(brokers.map(outcomeOf))).toEqual(['core', 'core', 'core']);
});

test('an nkey logs in', async () => {
  const user = keys.createUser();
  await using nats = await NatsServer.start(
    `authorization { users: [{ nkey: ${user.getPublicKey()} }] }`,
  );
  expect(await outcomeOf(brokerOf(nats.url, ['--nats-nkey', saved('nkey', seedOf(user))]))).toBe(
    'core',
  );
});

test('a credentials file logs in', async () => {
  const operator = keys.createOperator();
  const account = keys.createAccount();
  const user = keys.createUser();
  const unlimited = { subs: -1, data: -1, payload: -1 };
  const accountJwt = jwt(operator, account, {
    type: 'account',
    limits: { ...unlimited, conn: -1 },
  });
  await using nats = await NatsServer.start(
    [
      `operator: "${jwt(operator, operator, { type: 'operator' })}"`,
      'resolver: MEMORY',
      `resolver_preload: { ${account.getPublicKey()}: "${accountJwt}" }`,
    ].join('\n'),
  );
  const block = (name: string, text: string) =>
    `-----BEGIN ${name}-----\n${text}\n------END ${name}------\n`;
  const creds =
    block('NATS USER JWT', jwt(account, user, { type: 'user', ...unlimited })) +
    block('USER NKEY SEED', seedOf(user));
  expect(await outcomeOf(brokerOf(nats.url, ['--nats-creds', saved('creds', creds)]))).toBe('core');
});

test('TLS verifies the server and presents the client certificate', async () => {
  for (const name of ['server', 'client']) certify(name);
  await using nats = await NatsServer.start(
    `tls { cert_file: "${path('server.pem')}", key_file: "${path('server.key')}", ca_file: "${path('client.pem')}", verify: true, timeout: 30 }`,
  );
  const client = ['--nats-cert', path('client.pem'), '--nats-key', path('client.key')];
  const trusting = (name: string) => ['--nats-ca', path(name), ...client];
  expect(await outcomeOf(brokerOf(nats.url, trusting('server.pem')))).toBe('core');
  expect(await outcomeOf(brokerOf(nats.url, trusting('client.pem')))).toMatch(/self-signed/);
  // Without a client certificate, the server's reset may overtake its TLS alert.
  expect(await outcomeOf(brokerOf(nats.url, ['--nats-ca', path('server.pem')]))).toMatch(
    /certificate|ECONNRESET|EPIPE|closed the connection/,
  );
  const wrongKey = brokerOf(nats.url, [
    '--nats-cert',
    path('client.pem'),
    '--nats-key',
    path('server.key'),
  ]);
  await expect(wrongKey.checkFiles()).rejects.toThrow(
    'is not the unencrypted PEM key of --nats-cert',
  );
});

test('the first working server is used, and tls:// never falls back to plain text', async () => {
  await using nats = await NatsServer.start();
  expect(await outcomeOf(brokerOf(`127.0.0.1:${await freePort()}, ${nats.url}`))).toBe('stream');
  expect(await outcomeOf(brokerOf(nats.url, ['--nats-jetstream', 'off']))).toBe('core');
  expect(await outcomeOf(brokerOf(`tls://127.0.0.1:${nats.port}`))).toBe(
    'the server does not offer TLS',
  );
});

test('a missing permission is named', async () => {
  await using nats = await NatsServer.start(
    'authorization { users: [{ user: a, password: b, permissions: { publish: "other" } }] }',
  );
  const url = `a:b@127.0.0.1:${nats.port}`;
  expect(await outcomeOf(brokerOf(url))).toBe('permission denied: publish $JS.API.INFO');
  expect(await outcomeOf(brokerOf(url, ['--nats-jetstream', 'off']))).toBe(
    'permission denied: publish shoal.v1.task.create.t1',
  );
});

test('a cancelled attempt at a silent server closes its socket', async () => {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const stopping = new AbortController();
  const attempt = brokerOf(`127.0.0.1:${(server.address() as AddressInfo).port}`).connect(
    stopping.signal,
  );
  const [socket] = (await once(server, 'connection')) as [Socket];
  const closed = once(socket.resume(), 'close');
  stopping.abort(new Error('stopping'));
  await expect(attempt).rejects.toThrow('stopping');
  await closed;
});

test.each([
  ['--nats-token-file', undefined, 'cannot be read (ENOENT)'],
  ['--nats-token-file', '', 'is empty'],
  ['--nats-nkey', `SU${'A'.repeat(56)}`, 'holds no valid seed of a user nkey (SU…)'],
  ['--nats-creds', seedOf(keys.createUser()), 'holds no user JWT'],
  ['--nats-ca', 'text', 'holds no PEM certificate'],
])('a bad %s is refused without its content (%#)', async (flag, text, problem) => {
  const file = text === undefined ? path('missing') : saved('bad', text);
  await expect(brokerOf('127.0.0.1:1', [flag, file]).checkFiles()).rejects.toMatchObject({
    message: `${flag} ${file} ${problem}`,
  });
});
