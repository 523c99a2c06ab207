import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';

import { metricsOf } from '../bench/cluster/daemon-metrics.ts';
import type { Host } from '../integration/testbed/host.ts';
import type { Sample } from './verdict.ts';

const mebibyte = 2 ** 20;

/** Measures a node. What it counts is appended to `NODE.items`, so that the file shows which items have stayed. */
export async function sampleNode(host: Host, folder: string): Promise<Sample['values']> {
  const { engine, node } = host;
  const proxyPid = await node.proxyPid();
  const list = async (command: string): Promise<string[]> => {
    const { stdout } = await engine.exec('sh', ['-ec', command]);
    const heading = `# ${new Date().toISOString()} ${command}`;
    await appendFile(join(folder, `${host.name}.items`), `${heading}\n${stdout}`);
    return stdout.split('\n').filter(Boolean);
  };
  const count = async (command: string) => (await list(command)).length;
  const docker = `docker -H unix://${engine.socketPath}`;
  const descriptors = (pid: number) => count(`ls -l /proc/${pid}/fd | grep ' -> '`);
  const all = await list(
    `find ${node.dataRoot} -ignore_readdir_race -type d -printf '0 %P\\n' -o -printf '%s %P\\n'`,
  );
  const files = all.filter((line) => !line.includes(' worker/images/'));
  const raftSize = sizeOf(files.filter((line) => line.includes(' raft/')));
  const { nftables } = JSON.parse((await list('nft --json list ruleset')).join(''));
  const counts = {
    'daemon descriptors': await descriptors(node.pid),
    'proxy descriptors': await descriptors(proxyPid),
    // Only those older than 30 s: the leader runs restic after every release.
    'child processes': await count(
      `ps -o etimes=,args= --ppid ${node.pid},${proxyPid} | awk '$1 > 30'`,
    ),
    'data root without raft/, MiB': sizeOf(files) - raftSize,
    // restic's cache follows the repository, and fills up to 768 directories for each.
    'data root files': files.filter((line) => !/backup\/cache\/[0-9a-f]{64}\//.test(line)).length,
    'image archive files': all.length - files.length,
    'nft rules': nftables.filter(({ rule, chain, set, map }) => rule ?? chain ?? set ?? map).length,
    'nft elements': nftables.flatMap(({ set, map }) => (set ?? map)?.elem ?? []).length,
    'links and routes': await count(
      'ip -br link | grep -v ^veth; ip -4 route show table all; ip rule; ip neigh show nud permanent',
    ),
    mounts: await count(`cut -d' ' -f2 /proc/${node.pid}/mounts`),
    containers: await count(`${docker} ps -a --format '{{.Names}} {{.State}}'`),
    images: await count(`${docker} images -a --format '{{.ID}} {{.Repository}}:{{.Tag}}'`),
    volumes: await count(`${docker} volume ls -q`),
  };
  const daemon = await inspect(host, node.pid);
  const proxy = await inspect(host, proxyPid);
  const values = { ...counts, 'daemon heap, MiB': daemon.main, 'proxy heap, MiB': proxy.main };
  if (raftSize === 0) return values;
  const tables = [...(await metricsOf(host))].filter(([name]) =>
    name.startsWith('shoal_store_rows'),
  );
  await appendFile(join(folder, `${host.name}.items`), `# store\n${tables.join('\n')}\n`);
  return {
    ...values,
    'consensus heap, MiB': daemon.consensus ?? Number.NaN,
    'raft/, MiB': raftSize,
    'store rows': tables.reduce((sum, [, rows]) => sum + rows, 0),
  };
}

/** Each snapshot blocks its process for some seconds. */
export async function writeHeapSnapshots(host: Host, prefix: string): Promise<void> {
  await inspect(host, host.node.pid, `${prefix}-daemon.heapsnapshot`);
  await inspect(host, await host.node.proxyPid(), `${prefix}-proxy.heapsnapshot`);
}

/** The MiB that the threads of a process hold after a garbage collection, without compiled code. */
export async function inspect(
  { engine }: Host,
  pid: number,
  snapshotPath = '',
): Promise<{ readonly main: number; readonly consensus?: number }> {
  const args = [join(import.meta.dirname, 'heap', 'main.ts'), String(pid), snapshotPath];
  return JSON.parse((await engine.exec(process.execPath, args, 120_000)).stdout);
}

function sizeOf(files: readonly string[]): number {
  return files.reduce((sum, line) => sum + Number.parseInt(line, 10), 0) / mebibyte;
}
