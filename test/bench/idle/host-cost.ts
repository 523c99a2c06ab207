import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Host } from '../../integration/testbed/host.ts';
import { megabytes, ProcessTree } from './process-tree.ts';

export type Part = 'daemon' | 'proxy' | 'dockerd';

export interface PartCost {
  /** Percent of one core. */
  readonly percent: number;
  readonly pssMb: number;
  readonly rssMb: number;
  readonly anonymousMb: number;
  /** The main process's resident pages of programs and libraries, which other processes share. */
  readonly fileMb: number;
}

export interface HostCost extends Readonly<Record<Part, PartCost>> {
  readonly packetsPerSecond: number;
  readonly conntrackEntries: number;
}

/** Watches the hosts for `watchMs`. A part that does not run costs nothing. */
export async function costsOf(
  hosts: readonly Host[],
  watchMs: number,
): Promise<ReadonlyMap<Host, HostCost>> {
  const pids = await Promise.all(hosts.map(pidsOf));
  const packetsBefore = await Promise.all(pids.map(({ dockerd }) => packetsSent(dockerd)));
  const before = new ProcessTree();
  const startMs = performance.now();
  await sleep(watchMs);
  const after = new ProcessTree();
  const elapsedMs = performance.now() - startMs;
  const packetsAfter = await Promise.all(pids.map(({ dockerd }) => packetsSent(dockerd)));
  const entries = await Promise.all(hosts.map(conntrackEntries));

  const costOf = (own: Record<Part, number>, part: Part): PartCost => {
    // containerd is left out, because both orchestrators need it alike.
    const family = (tree: ProcessTree): ReturnType<ProcessTree['family']> =>
      tree.family(own[part], ({ pid, name }) => pid === own.proxy || name === 'containerd');
    const cpuMs = (tree: ProcessTree): number => sum(family(tree).map((one) => one.cpuMs));
    return {
      percent: (100 * (cpuMs(after) - cpuMs(before))) / elapsedMs,
      pssMb: sum(family(after).map(({ pid }) => megabytes(pid, 'Pss'))),
      rssMb: sum(family(after).map(({ pid }) => megabytes(pid, 'Rss'))),
      anonymousMb: sum(family(after).map(({ pid }) => megabytes(pid, 'Anonymous'))),
      fileMb: megabytes(own[part], 'Rss') - megabytes(own[part], 'Anonymous'),
    };
  };
  return new Map(
    hosts.map((host, at) => [
      host,
      {
        daemon: costOf(pids[at], 'daemon'),
        proxy: costOf(pids[at], 'proxy'),
        dockerd: costOf(pids[at], 'dockerd'),
        packetsPerSecond: (1000 * (packetsAfter[at] - packetsBefore[at])) / elapsedMs,
        conntrackEntries: entries[at],
      },
    ]),
  );
}

/** A part that does not run gets -1, which no process has as its id or as its parent. */
async function pidsOf({ node }: Host): Promise<Record<Part, number>> {
  const dockerd = Number(await readFile(join(node.directory, 'engine', 'pid'), 'utf8'));
  if (node.pid === 0) return { daemon: -1, proxy: -1, dockerd };
  return { daemon: node.pid, proxy: await node.proxyPid().catch(() => -1), dockerd };
}

/** The packets that the host of the process `pid` has sent to the hosts' network. */
async function packetsSent(pid: number): Promise<number> {
  const text = await readFile(`/proc/${String(pid)}/net/dev`, 'utf8');
  return Number(/^ *eth0: *(?:\d+ +){9}(\d+)/m.exec(text)?.[1]);
}

async function conntrackEntries({ engine }: Host): Promise<number> {
  const { stdout } = await engine.exec('cat', ['/proc/sys/net/netfilter/nf_conntrack_count']);
  return Number(stdout);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
