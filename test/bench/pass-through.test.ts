/**
 * Measures requests and megabytes per second through a daemon against the engine's own socket, in
 * alternating rounds, and the daemon's CPU for each. A bare Node proxy that parses no HTTP shows
 * the lowest possible cost.
 *
 * The targets are 0.3 of the engine's request rate, 0.7 of its download rate and 0.5 of its upload
 * rate. `SHOAL_BENCH=full` measures longer. Results are in docs/development/benchmarks.md.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import * as net from 'node:net';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { cpuMicros, median } from './cost.ts';
import { findDockerClients, outputOf } from '../e2e/lib/clients.ts';
import { ShoalNode } from '../e2e/lib/shoal-node.ts';
import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import { startDockerd, type Dockerd } from '../integration/lib/dockerd.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const roundMs = isFull ? 3000 : 500;
const rounds = isFull ? 5 : 2;
const megabytes = isFull ? 1024 : 128;
const connections = 16;
const mebibyte = 1 << 20;
const tarBlockBytes = 512;

let engine: Dockerd;
let node: ShoalNode;
let memory: string;
let bare: ChildProcess;
/** The contenders: each is a unix socket and the process that serves it. */
let sides: readonly { readonly name: string; readonly path: string; readonly pid: number }[];

beforeAll(async () => {
  engine = await startDockerd();
  await loadBusyboxImage(engine.socketPath);
  node = await ShoalNode.start(engine);
  const [client] = findDockerClients();
  if (client === undefined) throw new Error('there is no client');
  const docker = async (...args: readonly string[]): Promise<string> =>
    outputOf(await node.docker(client, ...args));
  memory = await mkdtemp('/dev/shm/shoal-pass-');
  await startBare();
  const volume = ['-v', `${memory}:/memory`];
  await docker('run', '-d', '--name', 'box', ...volume, busyboxImage, 'sleep', '3600');
  await docker('exec', 'box', 'truncate', '-s', `${String(megabytes)}M`, '/sparse');
});

afterAll(async () => {
  bare?.kill();
  await node?.[Symbol.asyncDispose]();
  await engine?.stop();
  await rm(memory, { recursive: true, force: true });
});

describe('pass-through', () => {
  it.each(['/_ping', '/containers/json'])('requests a second of %s', async (path) => {
    await compare(`requests/s of ${path}`, (socketPath) => requestsPerSecond(socketPath, path));
  });

  it('megabytes a second down', async () => {
    const path = '/containers/box/archive?path=/sparse';
    await compare('MB/s down', (socketPath) => transfer(socketPath, `GET ${path}`, 0));
  });

  it('megabytes a second up', async () => {
    // Upload to a tmpfs, so that the disk is not measured.
    const path = '/containers/box/archive?path=/memory';
    await compare('MB/s up', (socketPath) => transfer(socketPath, `PUT ${path}`, megabytes));
  });

  it('memory stays bounded after all that', async () => {
    const status = await readFile(`/proc/${String(node.pid)}/status`, 'utf8');
    const resident = Number(/VmRSS:\s+(\d+) kB/.exec(status)?.[1]) / 1024;
    console.log(`resident after the transfers: ${resident.toFixed(0)} MiB`);
    expect(resident).toBeLessThan(320);
  });
});

async function startBare(): Promise<void> {
  const entry = fileURLToPath(new URL('pass-through-bare.ts', import.meta.url));
  const path = join(memory, 'bare.sock');
  const args = ['--disable-warning=ExperimentalWarning', entry, engine.socketPath, path];
  bare = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  if (bare.stdout !== null) await once(bare.stdout, 'data');
  sides = [
    { name: 'engine', path: engine.socketPath, pid: 0 },
    { name: 'bare loop', path, pid: bare.pid ?? 0 },
    { name: 'shoal', path: node.socketPath, pid: node.pid },
  ];
}

/** Measures the sides in turn, and prints medians, ratios to the engine and CPU. */
async function compare(
  what: string,
  measure: (socketPath: string) => Promise<number>,
): Promise<void> {
  const rates: number[][] = sides.map(() => []);
  const costs: number[][] = sides.map(() => []);
  for (let round = 0; round <= rounds; round += 1) {
    for (const [index, { path, pid }] of sides.entries()) {
      const started = performance.now();
      const cpuBefore = await cpuOf(pid);
      const rate = await measure(path);
      const seconds = (performance.now() - started) / 1000;
      // The first round only warms up the contenders.
      if (round === 0) continue;
      rates[index]?.push(rate);
      costs[index]?.push(((await cpuOf(pid)) - cpuBefore) / (rate * seconds));
    }
  }
  const [engineRate = 0, , shoalRate = 0] = rates.map(median);
  const [, bareCost = 0, shoalCost = 0] = costs.map(median);
  for (const [index, { name, pid }] of sides.entries()) {
    const rate = median(rates[index] ?? []);
    const cost = pid === 0 ? '' : `, CPU ${median(costs[index] ?? []).toFixed(0)} us each`;
    const ratio = (rate / engineRate).toFixed(2);
    console.log(`${what}, ${name}: ${rate.toFixed(0)}, ratio ${ratio}${cost}`);
  }
  // The bound is far below the targets, so that only a real regression fails on a busy machine.
  expect(shoalRate / engineRate).toBeGreaterThan(0.05);
  expect(shoalCost).toBeLessThan(20 * bareCost);
}

/** CPU time of a process so far in microseconds; 0 for a contender without a process. */
async function cpuOf(pid: number): Promise<number> {
  return pid === 0 ? 0 : await cpuMicros(pid);
}

async function requestsPerSecond(socketPath: string, path: string): Promise<number> {
  const request = `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`;
  let count = 0;
  const sockets = Array.from({ length: connections }, () => {
    const socket = net.connect(socketPath);
    let text = '';
    socket.setEncoding('latin1').on('data', (chunk: string) => {
      text += chunk;
      if (!isWhole(text)) return;
      if (!text.startsWith('HTTP/1.1 200')) throw new Error(text);
      text = '';
      count += 1;
      socket.write(request);
    });
    socket.write(request);
    return socket;
  });
  const started = performance.now();
  await new Promise((resolve) => setTimeout(resolve, roundMs));
  const seconds = (performance.now() - started) / 1000;
  for (const socket of sockets) socket.destroy();
  return count / seconds;
}

function isWhole(text: string): boolean {
  const head = text.indexOf('\r\n\r\n');
  if (head < 0) return false;
  const length = /^content-length: (\d+)/im.exec(text.slice(0, head))?.[1];
  return length === undefined
    ? text.endsWith('0\r\n\r\n')
    : text.length >= head + 4 + Number(length);
}

/**
 * Makes an API call, optionally uploading an archive with one file of `size` MiB, and reads the
 * whole response. @returns megabytes per second
 */
async function transfer(socketPath: string, call: string, size: number): Promise<number> {
  const socket = net.connect(socketPath);
  const started = performance.now();
  let received = 0;
  let head = '';
  const closed = Promise.withResolvers<void>();
  socket.on('data', (chunk) => {
    if (head === '') head = chunk.toString('latin1').slice(0, 15);
    received += chunk.length;
  });
  socket.on('close', () => {
    closed.resolve();
  });
  const length = size === 0 ? 0 : 3 * tarBlockBytes + size * mebibyte;
  const type = 'Content-Type: application/x-tar\r\nConnection: close\r\n';
  socket.write(`${call} HTTP/1.1\r\nHost: x\r\n${type}Content-Length: ${String(length)}\r\n\r\n`);
  if (size > 0) await pour(socket, size);
  await closed.promise;
  expect(head).toMatch(/^HTTP\/1\.1 200/);
  return (received + length) / 1000 / (performance.now() - started);
}

async function pour(socket: net.Socket, size: number): Promise<void> {
  const chunk = Buffer.alloc(mebibyte);
  socket.write(tarHead('file', size * mebibyte));
  for (let left = size; left > 0; left -= 1) {
    await new Promise((resolve) => socket.write(chunk, resolve));
  }
  socket.write(Buffer.alloc(2 * tarBlockBytes));
}

/** Builds the ustar header of one file in a tar archive. */
function tarHead(name: string, size: number): Buffer {
  const head = Buffer.alloc(tarBlockBytes);
  head.write(name);
  head.write('0000644', 100);
  head.write('0000000', 108);
  head.write('0000000', 116);
  head.write(size.toString(8).padStart(11, '0'), 124);
  head.write('00000000000', 136);
  head.write('        0', 148);
  head.write('ustar\u000000', 257);
  const sum = head.reduce((total, byte) => total + byte, 0);
  head.write(`${sum.toString(8).padStart(6, '0')}\0`, 148);
  return head;
}
