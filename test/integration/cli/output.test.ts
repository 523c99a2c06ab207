/** Shows that the real command fails with the cause when its output is lost, and what it escapes on a terminal. */
import { execFile, execFileSync } from 'node:child_process';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';

import { generateIdentity, identityToRecipient } from 'age-encryption';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { launcher, type Outcome } from './lib/run.ts';

const full = { code: 1, out: '', err: 'cannot write to standard output: the disk is full\n' };
const recipient = await identityToRecipient(await generateIdentity());

let daemon: FakeDaemon;
/** A file system of 16 KiB. */
let disk: string;

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  disk = `${daemon.folder}/disk`;
  await mkdir(disk);
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16k', 'tmpfs', disk]);
  daemon
    .answer('POST /shoal/backup', { text: 'x'.repeat(40_000) })
    .answer('GET /secrets', { json: [{ ID: 'x'.repeat(40_000) }] });
});

afterEach(async () => {
  execFileSync('umount', [disk]);
  await daemon[Symbol.asyncDispose]();
});

/** Runs a shell command, in which `$S` is the launcher. */
function sh(line: string): Promise<Outcome> {
  const env = { PATH: '/usr/bin:/bin', SHOAL_HOST: daemon.host, S: launcher };
  return new Promise((resolve) => {
    const child = execFile('sh', ['-c', line], { env }, (_, out, err) => {
      resolve({ code: child.exitCode ?? -1, out, err });
    });
  });
}

test.each([`backup -r ${recipient} -`, 'secret ls --json'])(
  'a short write of "%s" to a disk that fills up is a failure',
  async (command) => {
    expect(await sh(`$S ${command} > ${disk}/file`)).toEqual(full);
  },
);

test('help to a full device is a failure', async () => {
  expect(await sh('$S --help > /dev/full')).toEqual(full);
  const err = 'cannot write to standard output: ENOSPC: no space left on device, write\n';
  expect(await sh('$S daemon --help > /dev/full')).toEqual({ ...full, err });
});

test('a closed standard output is a failure, and a closed pipe is not reported', async () => {
  const err = 'cannot write to standard output: it is closed, or not open for writing\n';
  expect(await sh('$S --version >&-')).toEqual({ code: 1, out: '', err });
  expect(await sh('$S secret ls --json | true')).toEqual({ code: 0, out: '', err: '' });
});

test('a backup that does not fit leaves the older file', async () => {
  await writeFile(`${disk}/file`, 'older');
  const err = `cannot write ${disk}/file: the disk is full\n`;
  expect(await sh(`$S backup -r ${recipient} ${disk}/file`)).toEqual({ code: 1, out: '', err });
  expect(await readdir(disk)).toEqual(['file']);
  expect(await readFile(`${disk}/file`, 'utf8')).toBe('older');
});

test('a token that could not be printed is revoked', async () => {
  daemon
    .answer('POST /shoal/tokens', { json: { ID: 't1', Token: 'secret' } })
    .answer('DELETE /shoal/tokens/t1', { json: {} });
  expect(await sh('$S token create --role admin ci > /dev/full')).toEqual(full);
  expect(daemon.seen('DELETE /shoal/tokens/t1')).toHaveLength(1);
});

test('a bundle that does not fit leaves the older one whole', async () => {
  const older = { 'ca.pem': 'old ca', 'cert.pem': 'old cert', 'key.pem': 'old key' };
  for (const [name, text] of Object.entries(older)) await writeFile(`${disk}/${name}`, text);
  daemon
    .answer('POST /shoal/tokens', {
      json: { ID: 't1', RootCA: 'ca', Certificate: 'cert', Key: 'k'.repeat(9000) },
    })
    .answer('DELETE /shoal/tokens/t1', { json: {} });
  const err = `cannot write to ${disk}: the disk is full\n`;
  const outcome = await sh(`$S token create --role admin --bundle ${disk} ci`);
  expect(outcome).toEqual({ code: 1, out: '', err });
  const names = await readdir(disk);
  const files = names.map(async (name) => [name, await readFile(`${disk}/${name}`, 'utf8')]);
  expect(Object.fromEntries(await Promise.all(files))).toEqual(older);
});

test('JSON on a terminal has the same value without control characters', async () => {
  const json = [{ ID: 'a\u009B2J\u007F\u202E' }];
  daemon.answer('GET /configs', { json });
  const { out } = await sh('script -qec "$S config ls --json" /dev/null < /dev/null');
  expect(out).toContain(String.raw`"a\u009b2J\u007f\u202e"`);
  expect(JSON.parse(out)).toEqual(json);
});
