import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { freePort } from '../../../lib/sockets.ts';
import { newResticRepository } from '../../../../proto/gen/backups.ts';
import { detailOf, retriesInVain } from '../../../../worker/backups/platform/restic-errors.ts';
import { ResticProcess } from '../../../../worker/backups/platform/restic-process.ts';
import type { ResticOptions } from '../../../../worker/backups/platform/restic-runner.ts';
import { Restic } from '../../../../worker/backups/platform/restic.ts';

// Tests how the real restic's failures to open a repository are told apart.

const { signal } = new AbortController();
let root: string;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'shoal-restic-'));
});

afterAll(() => rm(root, { recursive: true }));

function repository(location: string, options: Partial<ResticOptions> = {}): Restic {
  // Without keys, restic would ask the cloud's metadata service for some.
  const environment = new Map([
    ['AWS_ACCESS_KEY_ID', 'the-id'],
    ['AWS_SECRET_ACCESS_KEY', 'the-secret'],
  ]);
  const access = newResticRepository({ location, password: 'the-password', environment });
  return new Restic(access, { cacheDirectory: join(root, 'cache'), ...options });
}

function snapshots(location: string, options: Partial<ResticOptions> = {}): Promise<unknown> {
  return repository(location, options).snapshots(signal);
}

async function failingS3(status: number, code: string, message: string): Promise<string> {
  const body = `<Error><Code>${code}</Code><Message>${message}</Message></Error>`;
  const location = await restServer((_, response) => response.writeHead(status).end(body));
  return location.replace(/^rest:.*@(.*)\/db/, 's3:http://$1/bucket/db');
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

  it(
    'names wrong keys, a missing bucket and a closed port, without retrying for long',
    { timeout: 30_000 },
    async () => {
      const message = 'The AWS Access Key Id you provided does not exist in our records.';
      await expect(snapshots(await failingS3(403, 'InvalidAccessKeyId', message))).rejects.toThrow(
        /with these credentials: .*Access Key Id/,
      );
      const missing = await failingS3(404, 'NoSuchBucket', 'The specified bucket does not exist');
      expect(await snapshots(missing)).toBeUndefined();
      await expect(repository(missing).create(signal)).rejects.toThrow(
        'the bucket does not exist and cannot be created',
      );
      await expect(snapshots(`rest:http://127.0.0.1:${await freePort()}/`)).rejects.toThrow(
        /^cannot reach the repository: .*connection refused$/,
      );
    },
  );

  it('is listed with one start of restic, and without a time limit once it has opened', async () => {
    const program = join(root, 'fake-restic');
    const script =
      'echo $2 >>$0.log; case $2$RESTIC_REPOSITORY in snapshots/slow) sleep 0.6; esac; echo []';
    await writeFile(program, `#!/bin/sh\n${script}`, { mode: 0o755 });
    await snapshots('/fast', { program });
    expect(await readFile(`${program}.log`, 'utf8')).toBe('snapshots\n');
    expect(await snapshots('/slow', { program, openLimitMs: 500 })).toEqual([]);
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

it.each([
  [
    '{"message_type":"exit_error","code":1,"message":"Fatal: no \\"a\\"\\nat all"}',
    'no "a"; at all',
  ],
  ['{"message_type":"error","error":{"message":"read /a: denied"},"item":"/a"}', 'read /a: denied'],
  ['{"message_type":"error","error":{"Op":"read","Err":22},"item":"/a"}', '/a: cannot be read'],
])('shows %s as text', (stderr, expected) => {
  expect(detailOf(stderr, newResticRepository())).toBe(expected);
});

it.each([
  ['1.2s: unexpected HTTP response (507): 507 Insufficient Storage', true],
  ['552.3ms: client.PutObject: Access Denied.', true],
  ['552.3ms: open /backups/locks/ac99-tmp-41: read-only file system', true],
  ['552.3ms: dial tcp 10.0.0.1:403: connect: connection refused', false],
  ['1m2.5s: dial tcp 10.0.0.1:443: connect: connection refused', true],
])('gives up an upload that restic retries after %s: %s', (rest, expected) => {
  expect(retriesInVain(`Save(<data/95959c88e6>) returned error, retrying after ${rest}\n`)).toBe(
    expected,
  );
});
