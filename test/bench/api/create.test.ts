/**
 * Measures a manager's CPU time for `POST /services/create`, from the socket to the Raft log,
 * against a bare `node:http` server. `SHOAL_BENCH=full` measures; results are in
 * docs/development/benchmarks.md.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import * as net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { cpuMicros } from '../cost.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const [warmUps, writes, rounds] = isFull ? [30_000, 20_000, 7] : [2000, 1000, 2];
const connections = 16;

interface Side {
  readonly name: 'bare' | 'manager';
  readonly path: string;
  readonly child: ChildProcess;
}

let folder: string;
let sides: readonly Side[] = [];

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'shoal-create-'));
  sides = await Promise.all([start('bare'), start('manager')]);
});

afterAll(async () => {
  for (const { child } of sides) child.kill();
  await rm(folder, { recursive: true, force: true });
});

async function start(name: Side['name']): Promise<Side> {
  const path = join(folder, name);
  const entry = fileURLToPath(new URL('server.ts', import.meta.url));
  const child = spawn(process.execPath, [entry, name, path]);
  child.stderr.pipe(process.stderr);
  await once(child.stdout, 'data');
  return { name, path, child };
}

it('creating a service costs little more than to be asked for it', async () => {
  for (const { path } of sides) await create(path, warmUps);
  const best = new Map<Side['name'], number>();
  for (let round = 0; round < rounds; round += 1) {
    for (const { name, path, child } of sides) {
      const before = await cpuMicros(child.pid ?? 0);
      await create(path, writes);
      const micros = ((await cpuMicros(child.pid ?? 0)) - before) / writes;
      best.set(name, Math.min(micros, best.get(name) ?? Infinity));
    }
  }
  const [bare = 0, manager = 0] = [best.get('bare'), best.get('manager')];
  console.log(
    `CPU of a create: manager ${manager.toFixed(1)} us, bare server ${bare.toFixed(1)} us, ratio ${(bare / manager).toFixed(2)}`,
  );
  expect(manager).toBeLessThan(10 * bare);
});

/** Creates `count` services over several connections, each with one request in flight. */
async function create(path: string, count: number): Promise<void> {
  let left = count;
  const connection = async (): Promise<void> => {
    const socket = net.connect(path).setEncoding('latin1');
    while (left > 0) {
      left -= 1;
      socket.write(requestFor(`web-${String(left)}`));
      const [answer] = (await once(socket, 'data')) as [string];
      if (!answer.startsWith('HTTP/1.1 201')) throw new Error(answer);
    }
    socket.destroy();
  };
  await Promise.all(Array.from({ length: connections }, connection));
}

function requestFor(name: string): string {
  const body = JSON.stringify({
    Name: name,
    TaskTemplate: { ContainerSpec: { Image: 'registry.example/web:1' } },
    Mode: { Replicated: { Replicas: 0 } },
  });
  const head = [
    'POST /v1.41/services/create HTTP/1.1',
    'host: x',
    'content-type: application/json',
  ];
  return [...head, `content-length: ${String(body.length)}`, '', body].join('\r\n');
}
