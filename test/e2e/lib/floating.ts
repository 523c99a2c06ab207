/** Observes and breaks a floating address on the hosts of a testbed. */
import { expect, vi } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';

/** The hosts whose `eth0` has the address. */
export async function holdersOf(hosts: readonly Host[], address: string): Promise<Host[]> {
  const args = ['-o', 'address', 'show', 'dev', 'eth0', 'to', address];
  const lists = await Promise.all(hosts.map(({ engine }) => engine.exec('ip', args)));
  return hosts.filter((_, index) => lists[index]?.stdout !== '');
}

/** The directory with the files of the host's keepalived processes. */
export async function runDirectory(host: Host): Promise<string> {
  const { Swarm } = JSON.parse((await host.api('GET', '/info')).text);
  return `/run/shoal-floating/${Swarm.NodeID}`;
}

/** Waits until the host has no keepalived, address or rule left. The end of a testbed does not stop keepalived. */
export async function untilRemoved(host: Host): Promise<void> {
  const script = 'ls "$0"; { ip address; nft list tables; } | grep -E ":shoal|floating"; true';
  const args = ['-c', script, await runDirectory(host)];
  await vi.waitFor(async () => expect((await host.engine.exec('sh', args)).stdout).toBe(''), {
    timeout: 30_000,
    interval: 500,
  });
}

/** Kills keepalived so that it neither tells its peers nor removes the address. */
export async function killKeepalived(host: Host, directory: string): Promise<void> {
  const script = 'pids=$(cat "$0"/*/vrrp.pid "$0"/*/main.pid); kill -STOP $pids; kill -9 $pids';
  await host.engine.exec('sh', ['-ec', script, directory]);
}

/** A power loss that also silences the host's kernel. */
export async function cutPower(host: Host): Promise<void> {
  const directory = await runDirectory(host);
  await host.cutOff();
  await host.kill();
  await killKeepalived(host, directory).catch(() => undefined); // The daemon may have stopped it.
  await host.engine.exec('sh', [
    '-ec',
    'ip -4 address flush label "*:shoal"; rm -r "$0"',
    directory,
  ]);
  await host.powerOff();
}
