import { join } from 'node:path';

import { runCommand } from '../../e2e/lib/clients.ts';
import type { StackCluster } from './cluster.ts';

/**
 * The commands that read the cluster, and the deploys that change nothing. Left out are those that need a backup
 * repository or the internal CA, and `doctor` and `node df`, which need a real engine.
 */
export const commands: readonly string[] = [
  'status',
  'status --all',
  'risk ls',
  'ps',
  'top --no-stream',
  'timeline',
  'timeline app-1',
  'explain app-1_web',
  'outdated',
  'rebalance --dry-run',
  'deploy --plan',
  'deploy',
  'stack ls',
  'stack ps app-1',
  'stack logs app-1',
  'stack history app-1',
  'compose ls',
  'compose ps',
  'compose logs',
  'compose config',
  'env ls',
  'env get VERSION',
  'env export',
  'service ls',
  'service ps app-1_web',
  'service inspect app-1_web',
  'service logs app-1_web',
  'job ls',
  'job history app-1_report',
  'network ls',
  'network inspect front',
  'volume ls',
  'volume inspect app-1_data',
  'route ls',
  'route inspect app-1_web',
  'route config',
  'route dns ls',
  'address ls',
  'secret ls',
  'secret inspect key',
  'config ls',
  'config inspect settings',
  'image ls',
  'registry ls',
  'node ls',
  'node inspect n1',
  'node ps',
  'notify ls',
  'token ls',
  'encryption status',
];

/** Runs the installed client in the project of `app-1`, and returns its time in milliseconds. @throws unless it exits with 0 */
export async function timeCommand(
  { folder, manager }: StackCluster,
  command: string,
): Promise<number> {
  const shoal = join(folder, 'package', 'cli', 'shoal');
  const startMs = performance.now();
  const { code, stdout, stderr } = await runCommand(
    ['env', '-C', join(folder, 'app-1'), shoal, ...command.split(' ')],
    { SHOAL_HOST: `unix://${manager.socketPath}` },
  );
  if (code !== 0) throw new Error(`shoal ${command}: ${stdout}\n${stderr}`);
  return performance.now() - startMs;
}
