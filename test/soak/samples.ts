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
  const find = (path: string, format: string) =>
    `find ${path} -ignore_readdir_race -mindepth 1 -printf '${format}\\n'`;
  const descriptors = (pid: number) => count(`ls -l /proc/${pid}/fd | grep ' -> '`);
  const files = await list(find(node.dataRoot, '%s %P'));
  const raftSize = sizeOf(files.filter((line) => line.includes(' raft/')));
  const { nftables } = JSON.parse((await list('nft --json list ruleset')).join(''));
  const counts = {
    'daemon descriptors': await descriptors(node.pid),
    'proxy descriptors': await descriptors(proxyPid),
    'child processes': await count(`ps -o pid=,args= --ppid ${node.pid},${proxyPid}`),
    'data root without raft/, MiB': sizeOf(files) - raftSize,
    'data root files': files.length,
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
  const [daemon, proxy] = [await inspect(host, node.pid), await inspect(host, proxyPid)];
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

async function inspect(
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
