import { expect, test, vi } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { redisService } from './images.ts';
import { Stack } from './stack.ts';

export function redisSteps(cluster: Cluster): void {
  for (const commands of [['BGSAVE'], ['BGSAVE', 'SAVE']]) {
    test(`Redis without ${commands.join(' and ')} is backed up with all its writes`, async () => {
      const name = `no-${commands.at(-1).toLowerCase()}`;
      const flags = commands.flatMap((command) => ['--rename-command', command, '']);
      await new Stack(cluster, name).deploy({
        redis: { ...redisService('data', ...flags), on: 'node.hostname==n2' },
      });
      const redis = async (words: string) => {
        await vi.waitFor(() => cluster.exec(`${name}_redis`, 'redis-cli -e ping'), patience);
        return await cluster.exec(`${name}_redis`, `redis-cli -e ${words}`);
      };

      await redis('-r 50 rpush orders before');
      await cluster.must(`shoal volume backup ${name}_data`);
      expect(await redis('rpush orders after')).toBe('51');
      await cluster.must(`shoal volume restore ${name}_data --yes`);
      expect(await redis('llen orders')).toBe('50');
    });
  }
}
