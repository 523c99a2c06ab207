/** Services and measurements for the tests of `cluster upgrade` and `cluster reboot`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { loadTestImage, testImage } from '../../integration/lib/test-image.ts';
import type { Servers } from '../../integration/testbed/servers.ts';
import { outputOf } from '../lib/clients.ts';
import { Traffic } from '../lib/traffic.ts';

export const webPort = 8170;
const diary = 'trap "echo stop >>/data/log; exit" TERM; echo start >>/data/log; sleep 99999 & wait';

export async function shoalOn(bed: Servers, ...args: readonly string[]): Promise<string> {
  return outputOf(await bed.laptop('shoal', ...args));
}

/** Creates `web`, which has three replicas and a published port. */
export async function createWeb(bed: Servers): Promise<void> {
  for (const { engineSocket } of bed.all)
    await Promise.all([loadTestImage(engineSocket), loadBusyboxImage(engineSocket)]);
  const flags = `--name web --replicas 3 -p ${webPort}:80 -e PARALLEL=1`.split(' ');
  await shoalOn(bed, 'service', 'create', '-q', ...flags, testImage);
}

/** Creates a service that logs each start and clean stop to a volume of its own name. */
export async function createWriter(
  bed: Servers,
  name: string,
  ...flags: readonly string[]
): Promise<void> {
  const own = ['--name', name, '--mount', `type=volume,src=${name},dst=/data`, ...flags];
  await shoalOn(bed, 'service', 'create', '-q', ...own, busyboxImage, 'sh', '-c', diary);
}

/** The log in each server's copy of a writer's volume, such as `s2: start stop`. */
export async function diaries(bed: Servers, name: string): Promise<string[]> {
  const path = `/var/lib/docker/volumes/${name}/_data/log`;
  const logs = await Promise.all(
    bed.all.map((server) => server.must('[ ! -e "$1" ] || echo "$0:" $(cat "$1")', path)),
  );
  return logs.filter((log) => log !== '');
}

export interface Run {
  readonly code: number | null;
  /** Standard output and standard error. */
  readonly lines: readonly { readonly atMs: number; readonly text: string }[];
  readonly text: string;
}

/** Runs `shoal` on the laptop. @param killAt the command is killed once it prints a matching line */
export async function runTimed(
  bed: Servers,
  args: readonly string[],
  killAt?: RegExp,
): Promise<Run> {
  const [program = '', ...prefix] = bed.outside;
  const child = spawn(program, [...prefix, 'shoal', ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const lines: Run['lines'][number][] = [];
  for (const input of [child.stdout, child.stderr]) {
    createInterface({ input }).on('line', (text) => {
      lines.push({ atMs: Date.now(), text });
      if (killAt?.test(text) === true) child.kill('SIGKILL');
    });
  }
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, lines, text: lines.map(({ text }) => text).join('\n') };
}

/** Sends requests to `web` through every server during `work`. Those to a server do not count from its reboot until it is called healthy. */
export async function underTraffic(
  bed: Servers,
  work: () => Promise<Run>,
): Promise<Run & { readonly failures: readonly string[]; readonly fewestRequests: number }> {
  await using stack = new AsyncDisposableStack();
  const traffic = bed.all.map(({ address }) =>
    stack.use(new Traffic({ inside: bed.outside }, webPort, 10, address)),
  );
  const run = await work();
  const reports = await Promise.all(traffic.map((one) => one.stop()));
  const timeOf = (line: string): number =>
    run.lines.find(({ text }) => text === line)?.atMs ?? Infinity;
  const failures = bed.all.flatMap(({ name }, index) =>
    (reports[index]?.failures ?? [])
      .filter(
        ({ atMs }) => atMs < timeOf(`${name}: rebooting`) || atMs > timeOf(`${name}: healthy`),
      )
      .map(({ atMs, error }) => `${name} at ${new Date(atMs).toISOString()}: ${error}`),
  );
  return { ...run, failures, fewestRequests: Math.min(...reports.map(({ requests }) => requests)) };
}
