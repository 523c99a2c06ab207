// Shows how a real daemon with default options treats its API socket and metrics port. Each test has a private network and a private /run.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { launcher } from '../cli/lib/run.ts';

/** `start` runs a daemon until its API is served, `stop` ends it, and `ping` prints the API's answer at a socket. */
const prelude = `
  mount -t tmpfs tmpfs /run
  ip link set lo up
  printf 'root:x:0:\\ndocker:x:4242:\\nstaff:x:4343:\\n' >group
  mount --bind group /etc/group
  start() {
    : >log
    "$SHOAL" daemon "$@" 2>>log &
    daemon=$!
    until grep -q 'the API is served' log; do kill -0 $daemon || { cat log; exit 1; }; sleep 0.05; done
  }
  stop() { kill -"$1" $daemon; wait $daemon 2>/dev/null || true; }
  ping() { curl -sS --unix-socket "$1" http://shoal/_ping; echo; }
  refused() { "$SHOAL" daemon "$@" 2>refusal || echo "exit $?"; tail -n 1 refusal; }
`;

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'shoal-host-'));
});

afterEach(async () => {
  await rm(folder, { recursive: true, force: true });
});

/**
 * Runs a script and returns its output lines. Its pid namespace ends every process that it leaves
 * behind.
 */
async function linesOf(script: string): Promise<string[]> {
  const namespaces = ['--mount', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
  const child = spawn('unshare', [...namespaces, 'sh', '-ec', prelude + script], {
    cwd: folder,
    env: {
      PATH: process.env['PATH'],
      SHOAL: launcher,
      SHOAL_DATA_ROOT: join(folder, 'data'),
      SHOAL_ENGINE: `unix://${join(folder, 'no-engine.sock')}`,
    },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
  await once(child, 'close');
  return output.trimEnd().split('\n');
}

test('the default socket replaces empty directories, and a mount of its directory survives a restart', async () => {
  const lines = await linesOf(`
    mkdir -p /run/shoal.sock /run/shoal/shoal.sock mounted
    mount --bind /run/shoal mounted
    start
    ping /var/run/shoal.sock
    stat -L -c '%a %G' /var/run/shoal.sock
    stop KILL
    start --group staff
    ping mounted/shoal.sock
    stat -L -c '%a %G' /var/run/shoal.sock
    stop TERM
    find /run/shoal*`);
  expect(lines).toEqual(['OK', '660 docker', 'OK', '660 staff', '/run/shoal']);
});

test('a strict umask does not keep the group out of a new socket directory', async () => {
  const lines = await linesOf(`
    umask 077
    start
    stat -c '%a' /run/shoal /run/shoal/shoal.sock`);
  expect(lines).toEqual(['755', '660']);
});

test('a taken metrics port is a warning by default, and an error when it was given', async () => {
  const lines = await linesOf(`
    start
    start --data-root second --host "unix://$PWD/new/api.sock"
    ping new/api.sock
    grep -c '"level":"warn".*metrics are off' log
    refused --data-root third --host "unix://$PWD/third.sock" --metrics-addr 127.0.0.1:9323`);
  expect(lines).toEqual([
    'OK',
    '1',
    'exit 1',
    expect.stringContaining('--metrics-addr 127.0.0.1:9323 cannot be bound'),
  ]);
});

test('an unknown group and a socket path that holds data are refused, and nothing is lost', async () => {
  const lines = await linesOf(`
    refused --group nobody-here
    mkdir /run/shoal.sock
    echo kept >/run/shoal.sock/file
    refused
    cat /run/shoal.sock/file`);
  expect(lines).toEqual([
    'exit 2',
    expect.stringContaining('--group "nobody-here" is not a group of this machine'),
    'exit 1',
    expect.stringContaining('/var/run/shoal.sock is a directory that is not empty'),
    'kept',
  ]);
});
