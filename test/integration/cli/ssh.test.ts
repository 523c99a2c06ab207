/** Shows what the CLI does with `ssh`. A script stands in for it and runs the remote command on this machine. */
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { ApiClient } from '../../../cli/platform/api-client.ts';
import { shellWord } from '../../../cli/commands/ssh-port.ts';
import { SshLogins } from '../../../cli/platform/ssh-logins.ts';
import { sshTransport } from '../../../cli/platform/transport.ts';
import { openSsh } from '../../../cli/commands/cluster/platform/ssh.ts';
import { LocalCallers } from '../../../node/httpapi/adapter/local-callers.ts';
import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { launcher, runShoal } from './lib/run.ts';

const { signal } = new AbortController();
let daemon: FakeDaemon;
let bin: string;
let SHOAL_SSH: string;

const program = (name: string, text: string): Promise<void> =>
  writeFile(`${bin}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 });

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  bin = `${daemon.folder}/bin`;
  SHOAL_SSH = `${bin}/ssh -F 'my config'`;
  await mkdir(bin);
  await symlink(process.execPath, `${bin}/node`);
  await program('shoal', `exec ${launcher} "$@"`);
  await program('id', 'echo 0');
  await program(
    'ssh',
    `case "$*" in *' -G '*) exit; esac
for last; do line="$line$last|"; done; echo "$line" >>${bin}/log
echo Welcome; echo Banner >&2; PATH=${bin}:/usr/bin:/bin exec sh -c "$last"`,
  );
});

afterEach(() => daemon[Symbol.asyncDispose]());

test('scripts share one login, read their input and return their own output', async () => {
  using ssh = openSsh(SHOAL_SSH);
  const word = `it's \\ "$HOME" \`x\``;
  const script = `printf %s ${shellWord(word)}; cat >&2; exit 3`;
  const run = (input: string): Promise<unknown> =>
    ssh.run('me@web:2222', { script, input }, signal);
  expect(await Promise.all([run('a'), run('b')])).toEqual([
    { code: 3, stdout: word, stderr: 'a' },
    { code: 3, stdout: word, stderr: 'b' },
  ]);
  const log = await readFile(`${bin}/log`, 'utf8');
  expect(log.match(/ControlMaster=\w+/g)?.join(' ')).toMatch(/^\S+yes \S+no \S+no$/);
  expect(log).toMatch(/^-F\|my config\|.*\|-l\|me\|-p\|2222\|--\|web\|exec sh/m);
});

test.each([
  ['ssh: connect to host web port 22: No route to host', 'unreachable'],
  ['me@web: Permission denied (publickey).', 'refusedKey'],
  ['Host key verification failed.', 'unknownHostKey'],
  ['REMOTE HOST IDENTIFICATION HAS CHANGED!\nHost key verification failed.', 'changedHostKey'],
])('names the cause of %j', async (said, failure) => {
  await program('ssh', `echo '${said}' >&2; exit 255`);
  using ssh = openSsh(SHOAL_SSH);
  await expect(ssh.run('web', { script: 'true' }, signal)).rejects.toMatchObject({ failure });
});

test('a login waits longer for a busy host, but not for one that is off', async () => {
  const run = async (said: string) => {
    // ssh takes the first value of an option.
    await program(
      'ssh',
      `case "$*" in *' -G '*) exit; esac
limit=$(echo "$*" | grep -o 'ConnectTimeout=[0-9]*' | head -1)
case "$limit $*" in ConnectTimeout=15*ControlMaster=yes*) echo '${said}' >&2; exit 255; esac
for last; do :; done; PATH=${bin}:/usr/bin:/bin exec sh -c "$last"`,
    );
    using ssh = openSsh(SHOAL_SSH);
    return await ssh.run('web', { script: 'echo up' }, signal);
  };
  const busy = 'Connection timed out during banner exchange\nConnection to web port 22 timed out';
  expect(await run(busy)).toMatchObject({ stdout: 'up\n' });
  await expect(run('ssh: connect to host web port 22: Connection timed out')).rejects.toMatchObject(
    { failure: 'unreachable' },
  );
});

test('names a missing ssh, a refusing sudo and a broken connection', async () => {
  using missing = openSsh(`${bin}/none`);
  const script = { script: 'exit 255' };
  await expect(missing.run('web', script, signal)).rejects.toMatchObject({ failure: 'noSsh' });
  using ssh = openSsh(SHOAL_SSH);
  await expect(ssh.run('web', script, signal)).rejects.toMatchObject({ failure: 'lost' });
  await program('id', 'echo 1000');
  await program('sudo', 'echo "sudo: a password is required" >&2; exit 1');
  await expect(ssh.run('web', script, signal)).rejects.toThrow(
    'web: the user is not root, and sudo failed (sudo: a password is required)',
  );
});

test('ssh:// reaches the daemon, and says when it does not run', async () => {
  daemon.answer('GET /secrets', { json: [{ ID: 's1', Spec: { Name: 'key' } }] });
  const list = (host: string): Promise<unknown> =>
    runShoal(host, ['secret', 'ls', '-q'], '', { SHOAL_SSH });
  expect(await list(`ssh://web${daemon.socketPath}`)).toEqual({ code: 0, out: 's1\n', err: '' });
  expect(await list(`ssh://web${daemon.folder}/none.sock`)).toMatchObject({
    code: 1,
    err: expect.stringContaining('web: its Shoal daemon is not running'),
  });
  expect(await list('ssh://-oProxyCommand=x')).toMatchObject({
    code: 2,
    err: expect.stringContaining('is not an ssh destination'),
  });
});

test('a raw stream is half-closed, and loses no byte', async () => {
  const path = `${daemon.folder}/raw.sock`;
  await using server = createServer((_, ping) => ping.end('OK')).on('upgrade', (_, socket) => {
    socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n');
    const chunks: Buffer[] = [];
    socket.on('data', (chunk: Buffer) => chunks.push(chunk));
    socket.on('end', () => socket.end(Buffer.concat(chunks)));
  });
  await once(server.listen(path), 'listening');
  using logins = new SshLogins(SHOAL_SSH);
  using api = new ApiClient(sshTransport(`ssh://web${path}`, logins));
  const sent = randomBytes(4_000_000);
  const output = await api.attach(
    { method: 'POST', path: '/raw' },
    ReadableStream.from([sent]),
    signal,
  );
  const digest = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');
  expect(digest(await buffer(output))).toBe(digest(sent));
});

test('every request of a connection has the name of the user who logged in', async () => {
  await program('shoal', `SUDO_USER=alice exec ${launcher} "$@"`);
  const path = `${daemon.folder}/named.sock`;
  const callers = new LocalCallers();
  await using server = createServer((request, response) => {
    response.end(JSON.stringify(callers.admit(request).actor));
  });
  await once(server.listen(path), 'listening');
  using logins = new SshLogins(SHOAL_SSH);
  using remote = new ApiClient(sshTransport(`ssh://web${path}`, logins));
  using local = new ApiClient({ host: `unix://${path}` });
  const actors = [];
  for (const api of [remote, remote, local])
    actors.push(await api.call({ method: 'GET', path: '/' }, signal));
  expect(actors.map(({ name }) => name)).toEqual(['ssh:alice', 'ssh:alice', 'local']);
});
