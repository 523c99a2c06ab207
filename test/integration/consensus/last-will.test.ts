// Shows that a manager that is killed ends its connections without waiting for the kernel to get to that: a connection of this test, which lives on, stands
// for one of the manager's.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, connect, type AddressInfo, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test } from 'vitest';

import { LastWill } from '../../../manager/consensus/thread/last-will.ts';
import { processesNaming } from '../lib/processes.ts';

const [own, foreign] = ['127.0.9.1', '127.0.9.2'];
/** In a process as small as this the kernel often closes everything before it ends the thread that started the shell: then there is nothing to do for that. */
const attemptsMax = 50;
const endMs = 100;

const open: (Server | Socket)[] = [];

afterEach(() => {
  for (const one of open.splice(0))
    if ('destroy' in one) one.destroy();
    else one.close();
});

/** @param port any that is free when 0. @returns the port */
async function listen(host: string, port: number): Promise<number> {
  const server = createServer((socket) => {
    open.push(socket.on('error', () => undefined));
  });
  open.push(server);
  await once(server.listen({ host, port }), 'listening');
  return (server.address() as AddressInfo).port;
}

async function connected(host: string, port: number): Promise<Socket> {
  const socket = connect({ host, port }).on('error', () => undefined);
  open.push(socket);
  await once(socket, 'connect');
  return socket;
}

/** Runs a process that leaves its last will, and kills it. */
async function leaveAndDie(port: number, thread: 'main' | 'worker'): Promise<void> {
  const module = new URL('../../../manager/consensus/thread/last-will.ts', import.meta.url).href;
  const config = { advertise: `${own}:${String(port)}`, listen: { port } };
  const program = `
    import(${JSON.stringify(module)}).then(({ LastWill }) => new LastWill(${JSON.stringify(config)}));
    setInterval(() => undefined, 1000);`;
  const inWorker = `new worker_threads.Worker(${JSON.stringify(program)}, { eval: true })`;
  const args = ['--eval', thread === 'main' ? program : inWorker];
  const child = spawn(process.execPath, args, { stdio: 'ignore' });
  await expect.poll(() => shells(port), { timeout: 10_000, interval: 10 }).toHaveLength(1);
  child.kill('SIGKILL');
  await once(child, 'exit');
}

async function shells(port: number): Promise<readonly number[]> {
  return await processesNaming(`sport = :${String(port)} `);
}

test.each(['main', 'worker'] as const)(
  'the will of a %s thread ends its own connections, and no others',
  { timeout: 60_000 },
  async (thread) => {
    const port = await listen(own, 0);
    await listen(foreign, port);
    const other = await connected(foreign, port);
    let isEnded = false;
    for (let attempt = 0; attempt < attemptsMax && !isEnded; attempt += 1) {
      const one = await connected(own, port);
      await leaveAndDie(port, thread);
      await sleep(endMs);
      isEnded = one.destroyed;
    }
    expect(isEnded).toBe(true);
    expect(other.destroyed).toBe(false);
    await expect.poll(() => shells(port)).toEqual([]);
  },
);

test('the will is carried out however many threads tell of their end', async () => {
  const port = await listen(own, 0);
  const one = await connected(own, port);
  await using _will = new LastWill({ advertise: `${own}:${String(port)}`, listen: { port } });
  await expect.poll(() => shells(port), { timeout: 10_000 }).toHaveLength(1);
  const [shell = Number.NaN] = await shells(port);
  const stat = (): string => readFileSync(`/proc/${String(shell)}/stat`, 'utf8');
  await expect.poll(stat, { timeout: 10_000 }).toContain('(sh) S');
  // Without a turn of the event loop, which would take the ended process away.
  const never = new Int32Array(new SharedArrayBuffer(4));
  for (let told = 0; told < 1000 && !stat().includes(') Z'); told += 1) {
    process.kill(shell, 'SIGUSR1');
    Atomics.wait(never, 0, 0, 0.5);
  }
  await expect.poll(() => one.destroyed, { timeout: 5000 }).toBe(true);
});
