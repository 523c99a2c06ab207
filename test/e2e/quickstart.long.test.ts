/** Shows that `npm start` ends with an answering URL, can be run again, and that `npm run stop` takes all of it away. */
import { access, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { demoImage } from '../../deploy/quickstart/demo-image.ts';
import { startDockerd, type Dockerd } from '../integration/lib/dockerd.ts';
import { runCommand, outputOf, type CommandResult } from './lib/clients.ts';
import { curl } from './lib/traffic.ts';

const quickstart = resolve(import.meta.dirname, '..', '..', 'deploy', 'quickstart');

let engine: Dockerd;
let directory: string;

beforeAll(async () => {
  await requireModules();
  engine = await startDockerd();
  directory = await mkdtemp(join(tmpdir(), 'shoal-quickstart-'));
});

afterAll(async () => {
  await run('stop.sh');
  await engine.stop();
  await rm(directory, { recursive: true, force: true });
});

/**
 * Fails unless the packages are installed. Otherwise `npm start` would reinstall them while this
 * test uses them.
 */
async function requireModules(): Promise<void> {
  const script = '. deploy/quickstart/modules.sh && has_modules';
  const root = resolve(quickstart, '..', '..');
  const { code } = await runCommand(['sh', '-c', `cd ${root} && ${script}`], {});
  if (code !== 0)
    throw new Error('node_modules is not what package-lock.json says: run "npm ci" first');
}

async function run(script: string, variables = {}): Promise<CommandResult> {
  return await runCommand([...engine.inside, 'sh', join(quickstart, script)], {
    SHOAL_DATA_ROOT: join(directory, 'data'),
    SHOAL_HOST: `unix://${join(directory, 'shoal.sock')}`,
    SHOAL_ENGINE: `unix://${engine.socketPath}`,
    SHOAL_METRICS_ADDR: '127.0.0.1:0',
    ...variables,
  });
}

async function docker(socketPath: string, line: string): Promise<string> {
  return (await engine.exec('docker', ['-H', `unix://${socketPath}`, ...line.split(' ')])).stdout;
}

/** What the demo could leave behind on the engine or in the kernel. Packet counters are left out. */
async function hostState(): Promise<readonly string[]> {
  const kernel = [
    'ip -br link',
    'ip -4 -br address',
    'ip -4 route show table all',
    'ip rule',
    'nft list tables | grep shoal',
    'iptables -S DOCKER-USER',
    'grep shoal-secrets /proc/self/mounts',
    'true',
  ];
  return [
    await docker(engine.socketPath, 'ps -aq'),
    await docker(engine.socketPath, 'images -q'),
    await docker(engine.socketPath, 'network ls -q'),
    await docker(engine.socketPath, 'volume ls -q'),
    (await engine.exec('sh', ['-c', kernel.join(';')])).stdout,
  ];
}

test('starts a two-tier stack, changes no task when run again, keeps its count in a new release, and stops without a trace', async () => {
  const socketPath = join(directory, 'shoal.sock');
  const before = await hostState();
  const first = outputOf(await run('start.sh'));
  expect(first).toContain('release 1 of demo succeeded');
  expect(first).toContain('The demo answers at http://localhost:8080.');
  for (const slot of [1, 2, 3]) expect(first).toContain(`demo_web.${String(slot)}.`);
  expect(await curl(engine, 8080)).toMatch(
    /^demo_web\.\d\..*: visit \d+, counted by demo_counter\.1\./,
  );
  expect(await docker(socketPath, 'stack ls')).toMatch(/^demo +2\b/m);
  const dashboard = 'https://127.0.0.1:9443/ui/';
  expect(first).toContain(`The dashboard is at ${dashboard}`);
  expect(first).toContain('token create --role operator me');
  expect((await engine.exec('curl', ['-ks', dashboard])).stdout).toContain('<title>Shoal</title>');
  const tasks = await docker(socketPath, 'stack ps -q demo');

  const second = outputOf(await run('start.sh'));
  expect(second).toContain('The daemon already runs');
  expect(second).toContain(dashboard);
  expect(second).toContain('demo is up to date');
  expect(await docker(socketPath, 'stack ps -q demo')).toBe(tasks);

  const count = Number(/visit (\d+)/.exec(await curl(engine, 8080))?.[1]);
  process.kill(Number(/kill -9 (\d+)/.exec(second)?.[1]), 'SIGKILL');
  const third = outputOf(await run('start.sh', { DEMO_WORD: 'guest' }));
  expect(third).toContain('Started the daemon');
  expect(third).toContain('release 2 of demo succeeded');
  const counts = [...third.matchAll(/: guest (\d+),/g)].map(([, text]) => Number(text));
  expect(counts.map((later) => later > count)).toEqual([true, true, true]);
  expect(outputOf(await run('start.sh'))).toContain('release 3 of demo succeeded');

  // On a slow machine, the kill above interrupts an export, which leaves such a tag.
  await docker(engine.socketPath, `tag ${demoImage} 127.0.0.1:40000/shoal-export:${Date.now()}`);
  expect(outputOf(await run('stop.sh'))).not.toContain('The engine keeps');
  expect(await hostState()).toEqual(before);
  await expect(access(join(directory, 'data'))).rejects.toThrow('ENOENT');
});

test('runs only the web tier on a host whose nft does not work', async () => {
  await writeFile(join(directory, 'nft'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  const path = { PATH: `${directory}:${process.env['PATH'] ?? ''}` };
  const output = outputOf(await run('start.sh', path));
  expect(output).toContain('without its counter: this node cannot run overlay networks');
  expect(await curl(engine, 8080)).toContain('read the secret; there is no counter');
  await docker(engine.socketPath, `create --name mine ${demoImage}`);
  expect(outputOf(await run('stop.sh', path))).toMatch(/The engine keeps .*: conflict: /);
});

test('says what to do when the engine that was named does not answer', async () => {
  const result = await runCommand([...engine.inside, 'sh', join(quickstart, 'start.sh')], {
    SHOAL_DATA_ROOT: join(directory, 'data'),
    SHOAL_ENGINE: `unix://${join(directory, 'no-engine.sock')}`,
  });
  expect(result.code).toBe(1);
  expect(result.stderr).toContain('start it, or unset SHOAL_ENGINE');
});
