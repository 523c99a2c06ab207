import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

import type { Cluster } from '../lib/project-cluster.ts';

/** Gives every host the registry at `127.0.0.1:port`. There it answers 429 while `file` exists, and a lookup takes `delayMs`. */
export async function startFronts(
  cluster: Pick<Cluster, 'bed' | 'registry'>,
  port: number,
  { file = '', delayMs = 0 },
): Promise<Disposable> {
  const program = [process.execPath, join(import.meta.dirname, 'limited-registry/main.ts')];
  const words = [String(port), cluster.registry, file, String(delayMs)];
  const children = cluster.bed.hosts.map(({ engine }) => {
    const [command, ...args] = [...engine.inside, ...program, ...words];
    return spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  });
  await Promise.all(children.map(({ stdout }) => once(stdout, 'data')));
  return {
    [Symbol.dispose]: () => {
      for (const child of children) child.kill();
    },
  };
}
