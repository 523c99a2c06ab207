/**
 * Shows that the real launcher works as people and init systems call it: from any folder, through links, with the
 * Node that it finds by itself, and by becoming that process. A fake daemon answers on a unix socket.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, cp, mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { infoJson, serviceJson, taskJson } from '../../lib/cli/cli-objects.ts';
import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';

const launcher = fileURLToPath(new URL('../../../cli/shoal', import.meta.url));
const systemPath = '/usr/local/bin:/usr/bin:/bin';

interface Outcome {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

interface RunOptions {
  readonly file?: string;
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
}

let folder: string;

beforeEach(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'shoal-launcher-')));
});

afterEach(async () => {
  await rm(folder, { recursive: true, force: true });
});

function start(args: readonly string[], options: RunOptions = {}): ChildProcess {
  return spawn(options.file ?? launcher, [...args], {
    cwd: options.cwd ?? folder,
    env: { PATH: systemPath, ...options.env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
}

async function finish(child: ChildProcess): Promise<Outcome> {
  const texts = { out: '', err: '' };
  child.stdout?.setEncoding('utf8').on('data', (text: string) => (texts.out += text));
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (texts.err += text));
  await once(child, 'close');
  return { code: child.exitCode, ...texts };
}

function run(args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
  return finish(start(args, options));
}

describe('the launcher', () => {
  test('runs the client from another folder and through a chain of links', async () => {
    await using daemon = await FakeDaemon.start();
    daemon.answer('GET /info', { json: infoJson({ LocalNodeState: 'inactive' }) });
    await mkdir(join(folder, 'bin'));
    await symlink(launcher, join(folder, 'first'));
    await symlink('../first', join(folder, 'bin', 'shoal'));
    const env = { SHOAL_HOST: daemon.host, PATH: `${join(folder, 'bin')}:${systemPath}` };
    for (const options of [
      { env },
      { env, file: join(folder, 'bin', 'shoal') },
      { env, file: 'shoal' },
    ]) {
      const outcome = await run(['status'], options);
      expect(outcome).toMatchObject({ code: 0, err: '' });
      expect(outcome.out).toContain('inactive: start one with "shoal init"');
    }
  });

  test('becomes Node, so that Ctrl-C reaches the client, which leaves the service and says so', async () => {
    await using daemon = await FakeDaemon.start();
    const service = serviceJson({ id: 's1', name: 'web' });
    daemon
      .answer('POST /services/create', { status: 201, json: { ID: 's1' } })
      .answer('GET /services/s1', { json: service })
      .answer('GET /tasks', () => {
        child.kill('SIGINT');
        return { json: [taskJson({ id: 't1', state: 'preparing' })] };
      });
    const child = start(['-H', daemon.host, 'service', 'create', '--name', 'web', 'nginx:1']);
    const outcome = await finish(child);
    expect(outcome).toMatchObject({ code: 130, out: 's1\n' });
    expect(outcome.err).toContain('Use `shoal service ps web` to check progress.');
  });

  test('Ctrl-C ends a verb that waits for a silent daemon', async () => {
    await using daemon = await FakeDaemon.start();
    daemon.answer('GET /services', () => {
      child.kill('SIGINT');
      return { silent: true };
    });
    const child = start(['-H', daemon.host, 'service', 'ls']);
    expect(await finish(child)).toEqual({
      code: 130,
      out: '',
      err: 'interrupted: what was asked of the daemon already may go on\n',
    });
  });

  test('hands the daemon its arguments, its heap limit and its threads, and becomes it', async () => {
    const copy = await fakePackage();
    const child = start(['daemon', '--hostname', 'a b'], {
      file: copy,
      env: { SHOAL_HEAP_MB: '77\r' },
    });
    const outcome = await finish(child);
    const [pid, heap, threads, ...args] = JSON.parse(outcome.out) as unknown[];
    expect(pid).toBe(child.pid);
    expect(heap).toContain('--max-old-space-size=77');
    expect(heap).toContain('--max-semi-space-size=16');
    expect(heap).toContain('--heap-growing-percent=200');
    expect(threads).toBe('16');
    expect(args).toEqual(['--hostname', 'a b']);
  });

  test('keeps the number of threads that was asked for', async () => {
    const copy = await fakePackage();
    const outcome = await run(['daemon'], { file: copy, env: { UV_THREADPOOL_SIZE: '5' } });
    expect(JSON.parse(outcome.out)).toContain('5');
  });

  test.each([
    ['SHOAL_HEAP_MB', ['1g', '5', '63', '1048577', '99999999999999999999'], '64 to 1048576'],
    ['UV_THREADPOOL_SIZE', ['x', '-1', '0', '1025', '4 '], '1 to 1024'],
  ])('refuses a %s of %j', async (name, values, range) => {
    const copy = await fakePackage();
    for (const value of values) {
      expect(await run(['daemon'], { file: copy, env: { [name]: value } })).toEqual({
        code: 2,
        out: '',
        err: `shoal: ${name} "${value}" is not allowed; give a whole number from ${range}\n`,
      });
    }
  });

  test.each([
    { SHOAL_HEAP_MB: '64', UV_THREADPOOL_SIZE: '1' },
    { SHOAL_HEAP_MB: '1048576', UV_THREADPOOL_SIZE: '1024' },
    { SHOAL_HEAP_MB: '', UV_THREADPOOL_SIZE: '' },
  ])('takes %j', async (env) => {
    expect(await run(['daemon'], { file: await fakePackage(), env })).toMatchObject({ code: 0 });
  });

  test.each(['24.21.0', '26.9.0', '28.15.0', '260.15.0'])(
    'uses no Node %s, neither packaged nor on the search path, and says what it needs',
    async (version) => {
      const file = await fakePackage(version);
      const outcome = await run(['daemon'], { file, env: { PATH: await pathWithNode(version) } });
      expect(outcome).toMatchObject({ code: 1, out: '' });
      expect(outcome.err).toContain(
        `needs Node.js 26 (26.15 or later), the only version that it is tested on, and ${folder}/other/node on PATH is v${version}.`,
      );
    },
  );

  test('falls back to a tested Node on the search path', async () => {
    const file = await fakePackage('28.15.0');
    const env = { PATH: `${dirname(process.execPath)}:/usr/bin:/bin` };
    expect(await run(['daemon'], { file, env })).toMatchObject({ code: 0, err: '' });
  });

  test.each([
    ['Darwin arm64', '26.15.1', 'daemon', 'the daemon runs only on Linux'],
    ['Darwin arm64', '25.9.0', 'status', 'needs Node.js 26 or later'],
    ['Darwin arm64', '26.0.0', 'status', /^v26.0.0/],
    ['Darwin x86_64', '28.1.0', 'status', /^v28.1.0/],
    ['MINGW64_NT-10.0 x86_64', '26.15.1', 'status', 'only inside WSL'],
  ])('on %s with Node %s, %s gives %s', async (system, version, verb, expected) => {
    const file = await fakePackage();
    await cp(launcher, join(file, '../../build/cli/shoal.cjs'));
    const env = { PATH: await pathWithNode(version) };
    await writeFile(join(folder, 'other/uname'), `#!/bin/sh\necho ${system}\n`, { mode: 0o755 });
    const { out, err } = await run([verb], { file, env });
    expect(out + err).toMatch(expected);
  });

  test('says what to do where an installed package was not built', async () => {
    const copy = await fakePackage();
    const outcome = await run(['status'], { file: copy });
    expect(outcome).toMatchObject({ code: 1, out: '' });
    expect(outcome.err).toContain('build/cli/shoal.cjs is missing. Install the package again');
  });

  /** Builds a `PATH` whose first `node` program reports `version`. */
  async function pathWithNode(version: string): Promise<string> {
    const bin = join(folder, 'other');
    await mkdir(bin);
    await writeFile(join(bin, 'node'), `#!/bin/sh\necho v${version}\n`);
    await chmod(join(bin, 'node'), 0o755);
    return `${bin}:/usr/bin:/bin`;
  }

  /** An installed package: built code, and the packaged Node hoisted to the folder above. */
  async function fakePackage(version = '26.15.1'): Promise<string> {
    const root = join(folder, 'node_modules', 'shoal');
    const main = join(root, 'build', 'node', 'daemon', 'main.js');
    await cp(launcher, join(root, 'cli', 'shoal'), { recursive: true });
    await mkdir(dirname(main), { recursive: true });
    await writeFile(join(root, 'package.json'), '{"type":"module"}');
    await writeFile(
      main,
      'console.log(JSON.stringify([process.pid, process.execArgv, process.env.UV_THREADPOOL_SIZE, ...process.argv.slice(2)]));',
    );
    for (const arch of ['x64', 'arm64']) {
      const node = join(folder, 'node_modules', `node-linux-${arch}`);
      await mkdir(join(node, 'bin'), { recursive: true });
      await writeFile(
        join(node, 'package.json'),
        `{\n  "name": "x",\n  "version": "${version}"\n}\n`,
      );
      await symlink(process.execPath, join(node, 'bin', 'node'));
    }
    return join(root, 'cli', 'shoal');
  }
});
