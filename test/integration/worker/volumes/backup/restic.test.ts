import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { newResticRepository } from '../../../../../proto/gen/backups.ts';
import { detailOf } from '../../../../../worker/volumes/platform/backup/restic-errors.ts';
import { ResticProcess } from '../../../../../worker/volumes/platform/backup/restic-process.ts';
import type { ResticOptions } from '../../../../../worker/volumes/platform/backup/restic-runner.ts';
import { Restic } from '../../../../../worker/volumes/platform/backup/restic.ts';

// Tests how the real restic's failures to open a repository are told apart.

const { signal } = new AbortController();
let root: string;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'shoal-restic-'));
});

afterAll(() => rm(root, { recursive: true }));

function snapshots(location: string, options: Partial<ResticOptions> = {}): Promise<unknown> {
  const access = newResticRepository({ location, password: 'the-password' });
  return new Restic(access, { cacheDirectory: join(root, 'cache'), ...options }).snapshots(signal);
}

async function restServer(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `rest:http://user:storage-secret@127.0.0.1:${(server.address() as AddressInfo).port}/db`;
}

describe('a repository', () => {
  it('does not exist if its directory is missing or its server says so', async () => {
    expect(await snapshots(join(root, 'new'))).toBeUndefined();
    const location = await restServer((_, response) => response.writeHead(404).end());
    expect(await snapshots(location)).toBeUndefined();
  });

  it('is not taken for new below a missing directory, or without its config file', async () => {
    await expect(snapshots(join(root, 'unmounted/db'))).rejects.toThrow(
      `the directory ${root}/unmounted does not exist`,
    );
    await mkdir(join(root, 'damaged/snapshots'), { recursive: true });
    await writeFile(join(root, 'damaged/snapshots/1'), '');
    await expect(snapshots(join(root, 'damaged'))).rejects.toThrow('snapshots but no config file');
  });

  it('is not taken for new when its server refuses, and the error hides the credentials', async () => {
    const location = await restServer((_, response) => response.writeHead(401).end());
    const error = await snapshots(location).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: 'unavailable' });
    expect(String(error)).toMatch(/cannot reach the repository.*401/);
    expect(String(error)).not.toContain('storage-secret');
  });

  it('fails within the limit when its server is silent', async () => {
    const location = await restServer(() => undefined);
    await expect(snapshots(location, { openLimitMs: 300 })).rejects.toThrow(
      'cannot reach the repository within 0.3 s',
    );
    await expect(snapshots(location, { stallMs: 300 })).rejects.toThrow('no progress for 0.3 s');
  });

  it('names the package when restic is missing', async () => {
    await expect(snapshots(root, { program: 'no-such-restic' })).rejects.toThrow(
      'install the package restic',
    );
  });

  it("keeps its password, its location's and its variables out of error texts", () => {
    const access = newResticRepository({
      location: 'rest:https://user:p@ss/word@vault/db',
      password: 'the-password',
      environment: new Map([['KEY', 'the-key']]),
    });
    const stderr = `Fatal: the-password, the-key, ${access.location}\n`;
    expect(detailOf(stderr, access)).toBe('***, ***, rest:https://user:***@vault/db');
  });
});

it('lets the kernel kill restic before a service when memory runs out', async () => {
  const args = ['-c', 'read -r _; cat /proc/$$/oom_score_adj'];
  const environment = { PATH: '/usr/bin:/bin' };
  const command = { program: 'sh', args, environment, directory: '/', stallMs: 60_000 };
  await using restic = new ResticProcess(command, signal);
  restic.stdin.end();
  expect(await text(restic.stdout)).toBe('1000\n');
});
