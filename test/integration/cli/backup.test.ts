/** Shows how the real command encrypts, writes and reads backups, against a daemon that sends and receives fixed bytes. */
import { execFileSync } from 'node:child_process';
import { lstat, readdir, readFile, stat, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal } from './lib/run.ts';

/** The fake backup content, which is longer than one chunk of the age encryption format. */
const state = 'the password '.repeat(6000);

let daemon: FakeDaemon;
let file: string;
let keyFile: string;
let recipient: string;

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  daemon
    .answer('POST /shoal/backup', { text: state })
    .answer('POST /shoal/restore', { json: { NodeID: 'n1', TakenAt: '2026-01-02T03:04:05Z' } })
    .answer('GET /nodes', { json: [] });
  file = join(daemon.folder, 'backup.age');
  keyFile = join(daemon.folder, 'key');
  recipient = newKey(keyFile);
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

function newKey(path: string): string {
  execFileSync('age-keygen', ['-o', path], { stdio: 'ignore' });
  return execFileSync('age-keygen', ['-y', path]).toString().trim();
}

function shoal(line: string, passphrase?: string) {
  const variables = passphrase === undefined ? {} : { SHOAL_BACKUP_PASSPHRASE: passphrase };
  return runShoal(daemon.host, line.split(' '), '', variables);
}

const failure = (code: number, text: string) => ({
  code,
  out: '',
  err: expect.stringContaining(text),
});

test(
  'a passphrase encrypts the backup, and only that passphrase opens it',
  { tags: ['long'] },
  async () => {
    expect(await shoal(`backup ${file}`, 'pass phrase\r')).toMatchObject({ code: 0 });
    expect(await readFile(file, 'latin1')).not.toContain('the password');
    expect(await shoal(`restore ${file}`)).toEqual(failure(2, 'set SHOAL_BACKUP_PASSPHRASE'));
    expect(await shoal(`restore ${file}`, 'other')).toEqual(failure(1, 'PASSPHRASE does not open'));
    expect(await shoal(`restore ${file}`, 'pass phrase')).toMatchObject({ code: 0 });
    expect(daemon.seen('POST /shoal/restore').map(({ text }) => text)).toEqual([state]);
  },
);

test('a backup replaces the file behind a link, with mode 0600, and each recipient opens it', async () => {
  await writeFile(file, 'older', { mode: 0o644 });
  await symlink(file, `${file}.link`);
  const second = newKey(`${keyFile}2`);
  expect(await shoal(`backup -r ${recipient} -r ${second} ${file}.link`)).toMatchObject({
    code: 0,
  });
  expect((await lstat(`${file}.link`)).isSymbolicLink()).toBe(true);
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  expect(execFileSync('age', ['-d', '-i', `${keyFile}2`, file]).toString()).toBe(state);
  await writeFile(keyFile, `\uFEFF${(await readFile(keyFile, 'utf8')).replaceAll('\n', ' \r\n')}`);
  expect(await shoal(`restore -i ${keyFile} ${file}`)).toMatchObject({ code: 0 });
});

test('a backup from "restic dump" needs no key', async () => {
  const dumped = `shoal-backup 1\n${state}`;
  expect(await runShoal(daemon.host, ['restore', '-'], dumped)).toMatchObject({ code: 0 });
  expect(daemon.seen('POST /shoal/restore').map(({ text }) => text)).toEqual([dumped]);
});

test('a failed backup leaves the older file and no other', async () => {
  await writeFile(file, 'older');
  const files = await readdir(daemon.folder);
  const secretKey = /AGE-SECRET-KEY-\w+/.exec(await readFile(keyFile, 'utf8'))[0];
  const mistaken = await shoal(`backup -r ${secretKey} ${file}`);
  expect(mistaken).toEqual(failure(2, 'not an age public key'));
  expect(mistaken.err).not.toContain(secretKey);
  expect(await shoal(`backup ${file}`, '')).toEqual(failure(2, 'a backup is always encrypted'));
  expect(daemon.requests).toEqual([]);
  const backup = `backup -r ${recipient}`;
  expect(await shoal(`${backup} ${daemon.folder}`)).toEqual(failure(1, 'not a regular file'));
  expect(await shoal(`${backup} ${daemon.folder}/no/file`)).toEqual(
    failure(1, 'directory does not exist'),
  );
  daemon.answer('POST /shoal/backup', { hangUp: true });
  expect(await shoal(`${backup} ${file}`)).toEqual(failure(1, 'lost the Shoal daemon'));
  expect(await readFile(file, 'utf8')).toBe('older');
  expect(await readdir(daemon.folder)).toEqual(files);
});

test('a damaged file or a wrong key never reaches the daemon', async () => {
  const whole = execFileSync('age', ['-r', recipient], { input: state });
  const flipped = Buffer.from(whole);
  flipped[1000] ^= 1;
  const firstChunkEnd = whole.length - (state.length - 65_536) - 16;
  const files = [
    [whole.subarray(0, 60), 'truncated or damaged'],
    [whole.subarray(0, firstChunkEnd), 'truncated or damaged'],
    [flipped, 'truncated or damaged'],
    [state, 'not a backup of Shoal'],
  ];
  for (const [bytes, message] of files) {
    await writeFile(file, bytes);
    expect(await shoal(`restore -i ${keyFile} ${file}`)).toEqual(failure(1, message));
  }
  await writeFile(file, whole);
  newKey(`${keyFile}2`);
  expect(await shoal(`restore -i ${keyFile}2 ${file}`)).toEqual(
    failure(1, '--identity does not open'),
  );
  expect(await shoal(`restore -i ${file} ${file}`)).toEqual(failure(2, '--identity file'));
  expect(await shoal(`restore ${file}`)).toEqual(failure(2, 'give its key file as --identity'));
  expect(daemon.requests).toEqual([]);
});
