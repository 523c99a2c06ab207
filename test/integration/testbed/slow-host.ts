// Makes a test host slow without using the machine's CPU. Each fault lasts until its result is disposed of.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { processesInCgroup } from '../lib/processes.ts';
import { limitCpu } from './cpu-limit.ts';
import type { Host } from './host.ts';

/** Makes the host's next daemons run `program` in a way that `slowSyncs` can delay. Needs `gcc`. */
export function prepareSlowSyncs({ node }: Host, program: string): void {
  const [library, launcher] = ['slow-syncs.so', 'slow-shoal'].map((name) =>
    join(node.directory, name),
  );
  const source = join(import.meta.dirname, '../lib/slow-syncs.c');
  execFileSync('gcc', ['-shared', '-fPIC', '-o', library, source]);
  const variables = `LD_PRELOAD='${library}' SLOW_SYNCS='${node.directory}/sync-ms'`;
  writeFileSync(launcher, `#!/bin/sh\n${variables} exec '${program}' "$@"\n`, { mode: 0o755 });
  node.program = launcher;
}

export function slowSyncs({ node }: Host, addedMs: number): Disposable {
  const path = join(node.directory, 'sync-ms');
  writeFileSync(path, String(addedMs));
  return { [Symbol.dispose]: () => rmSync(path, { force: true }) };
}

/** Holds the engine, the daemon and the programs that they start to `cores` together. */
export function starveHost(host: Host, cores: number): Disposable {
  const limit = host.limitCpu(cores);
  for (const pid of processesInNetwork(host)) {
    try {
      limitCpu(pid, `${host.cgroup}-daemon`, cores);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
  return limit;
}

/** Stops all processes of the host, and pulls its cable, or its kernel would still answer probes. */
export async function pauseHost(host: Host): Promise<AsyncDisposable> {
  await using paused = new AsyncDisposableStack();
  const pids = [...processesInNetwork(host), ...(await processesInCgroup(host.cgroup))];
  paused.use(await stopProcesses(pids));
  await host.cutOff();
  paused.defer(() => host.heal());
  return paused.move();
}

export function hangEngine({ engine }: Host): Promise<AsyncDisposable> {
  return stopProcesses([Number(readFileSync(join(dirname(engine.socketPath), 'pid'), 'utf8'))]);
}

/** Freezes the host's own file system: see `diskBytes` and `systemDisk`. */
export function hangDisk({ engine, diskPath }: Host): Promise<AsyncDisposable> {
  const script = 'mountpoint -q "$1"; fsfreeze -f "$1"; echo; cat; fsfreeze -u "$1"';
  return holdOpen([...engine.inside, 'sh', '-ec', script, 'freeze', diskPath]);
}

function stopProcesses(pids: readonly number[]): Promise<AsyncDisposable> {
  const script = 'kill -STOP "$@" 2>/dev/null; echo; cat; kill -CONT "$@" 2>/dev/null; true';
  return holdOpen(['sh', '-c', script, 'stop', ...pids.map(String)]);
}

/** Runs a script that prints a line once its fault has begun, and ends it when its input ends, also if this process is killed. */
async function holdOpen([program, ...args]: readonly string[]): Promise<AsyncDisposable> {
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'], detached: true });
  const closed = once(child, 'close');
  const hasBegun = await Promise.race([once(child.stdout, 'data').then(() => true), closed]);
  if (hasBegun !== true) throw new Error(`the fault did not begin: ${args.join(' ')}`);
  return {
    [Symbol.asyncDispose]: async () => {
      child.stdin.end();
      await closed;
    },
  };
}

/** The engine, the daemon and what they have started, apart from containers. Scripts that hold a fault are left out. */
function processesInNetwork({ engine }: Host): readonly number[] {
  const network = readlinkSync(engine.netns);
  const isInside = (pid: string): boolean => {
    try {
      const isFault = /^(?:sh|cat)\n/.test(readFileSync(`/proc/${pid}/comm`, 'utf8'));
      return !isFault && readlinkSync(`/proc/${pid}/ns/net`) === network;
    } catch {
      return false;
    }
  };
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && isInside(name))
    .map(Number);
}
