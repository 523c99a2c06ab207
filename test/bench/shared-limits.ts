import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';

/**
 * Raises the kernel limits that all namespaces share, where they are too low for `hosts` hosts. A
 * small process restores them at disposal, or when this process is killed.
 */
export async function raiseSharedLimits(hosts: number): Promise<AsyncDisposable> {
  const neighbours = 8 * hosts * hosts;
  const needed = {
    'net/ipv4/neigh/default/gc_thresh2': neighbours,
    'net/ipv4/neigh/default/gc_thresh3': 2 * neighbours,
    'net/core/netdev_max_backlog': 100 * hosts,
    'net/netfilter/nf_conntrack_max': 1000 * hosts,
    'fs/inotify/max_user_instances': 10 * hosts,
  };
  const raise: string[] = [];
  const restore: string[] = [];
  for (const [name, value] of Object.entries(needed)) {
    const path = `/proc/sys/${name}`;
    // The conntrack limit is missing until its module is loaded.
    const old = Number(await readFile(path, 'utf8').catch(() => Infinity));
    if (old >= value) continue;
    raise.push(`echo ${String(value)} >${path}`);
    restore.push(`echo ${String(old)} >${path}`);
  }
  const script = [...raise, 'echo ready', 'cat >/dev/null', ...restore].join('\n');
  const keeper = spawn('sh', ['-c', script], {
    stdio: ['pipe', 'pipe', 'inherit'],
    detached: true,
  });
  const ended = once(keeper, 'exit');
  await once(keeper.stdout, 'data');
  return {
    async [Symbol.asyncDispose]() {
      keeper.stdin.end();
      await ended;
    },
  };
}
