import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { diskOwner } from '../../../lib/disk-owner.ts';
import { ResticWatch } from '../../../../node/daemon/restic-watch.ts';
import { newResticRepository } from '../../../../proto/gen/backups.ts';
import { ResticChecker } from '../../../../worker/backups/platform/restic-checker.ts';
import { ResticRunner } from '../../../../worker/backups/platform/restic-runner.ts';
import { Restic } from '../../../../worker/backups/platform/restic.ts';
import { ScratchSpace } from '../../../../worker/backups/platform/scratch-space.ts';

// Scripts stand in for Ubuntu's restic 0.12.1 and 0.16.4. With a real one on the PATH, the folder's other tests cover it.

const { signal } = new AbortController();
const root = mkdtempSync(join(tmpdir(), 'shoal-old-restic-'));
const access = newResticRepository({
  location: join(root, 'repository'),
  password: 'password',
  createsOldFormat: true,
});
const program = join(root, 'restic');
const cacheDirectory = join(root, 'cache');
const repository = new Restic(access, { program, cacheDirectory });
const checker = new ResticChecker(new ResticRunner(access, { program, cacheDirectory }), {
  scratch: new ScratchSpace(join(root, 'scratch'), diskOwner()),
});
const install = (script) => writeFileSync(program, `#!/bin/sh\n${script}`, { mode: 0o755 });
const fail = (...lines) => `echo '${lines.join('\n')}' >&2; exit 1`;
const lost = 'pack 1234abcd: does not exist';
const verdict = 'Fatal: repository contains errors';
const allData = { part: 1, parts: 1 };

afterAll(() => rmSync(root, { recursive: true }));

it('finds a lost pack by its short id, and does not wait for the retries', async () => {
  const retry = 'Load(<data/1234abcd56>, 0, 0) returned error, retrying after 1s: no such file';
  install(`echo '${lost}\n${retry}' >&2; exec sleep 600`);
  expect([...(await checker.scan(undefined, signal)).lostPacks]).toEqual(['1234abcd']);
});

it('names a corrupt pack by its whole path', async () => {
  const id = '1234abcd'.padEnd(64, '0');
  install(
    `[ $2 = list ] && exec echo ${id}; ${fail('Pack ID does not match, want 1234abcd, got 99999999', verdict)}`,
  );
  expect([...(await checker.scan(allData, signal)).suspectFiles]).toEqual([`data/12/${id}`]);
});

it('does not count a pack that it could not download as read', async () => {
  install(fail(lost, 'checkPack: Load: connection refused', verdict));
  await expect(checker.scan(allData, signal)).rejects.toThrow('connection refused');
});

it.each([
  [`error loading index ${'a'.repeat(64)}`, { hasCorruptIndex: true }],
  ['failed to load snapshot 1234abcd', { suspectFiles: new Set(['snapshots/1234abcd']) }],
])('takes the "%s" of 0.16 for damage', async (text, found) => {
  install(fail(`error: ${text}: invalid data returned`, verdict));
  expect(await checker.scan(undefined, signal)).toMatchObject(found);
});

it('rebuilds a corrupt index from the packs', async () => {
  install(
    `[ $3 = --read-all-packs ] && exit; ${fail('Fatal: load <index/1234abcd56>: invalid data returned')}`,
  );
  await expect(checker.rebuildIndex(signal)).resolves.toBeUndefined();
});

it('asks for a newer restic for a repository of format 2', async () => {
  install(fail('Fatal: config cannot be loaded: unsupported repository version'));
  await expect(repository.snapshots(signal)).rejects.toThrow(/too old .*: install a release/);
});

it('creates format 1 on request, with either restic', { timeout: 60_000 }, async () => {
  install('echo "$@" >$0.log');
  await repository.create(signal);
  expect(readFileSync(`${program}.log`, 'utf8')).toMatch(/ init\n$/);
  await new Restic(access, { cacheDirectory }).create(signal);
  const { stdout } = await new ResticRunner(access, { cacheDirectory }).run(
    ['cat', 'config'],
    signal,
  );
  expect(stdout).toContain('"version": 1,');
});

it('reports the version of the installed restic', async () => {
  vi.stubEnv('PATH', root);
  onTestFinished(() => vi.unstubAllEnvs());
  const watch = new ResticWatch();
  install('echo restic 0.12.1 compiled with go1.18.1 on linux/amd64');
  await watch.refresh();
  expect(watch.version).toBe('0.12.1');
  rmSync(program);
  await watch.refresh();
  expect(watch.version).toBe('');
});
