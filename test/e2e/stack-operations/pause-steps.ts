// Checkpoints of a service whose health check runs every 300 ms.
import { mkdir, writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';

export function pauseSteps(cluster: Cluster): void {
  test('each deploy gets its checkpoint, and the paused task stays', async () => {
    const healthcheck = { test: ['CMD', '/web', 'health'], interval: '300ms' };
    const checked = { image: cluster.bed.image, healthcheck };
    const services = {
      db: { ...checked, volumes: ['data:/data'] },
      web: { ...checked, environment: { ROUND: '${ROUND:-0}' } },
    };
    await mkdir(cluster.path('checked'));
    const file = JSON.stringify({ services, volumes: { data: {} } });
    await writeFile(cluster.path('checked/compose.yaml'), file);
    await cluster.must('shoal deploy --yes', 'checked');
    const { host, id } = await cluster.container('checked_db');
    for (let round = 1; round <= 2; round += 1) {
      const line = `ROUND=${round} shoal deploy --checkpoint --yes --verbose 2>&1`;
      expect(await cluster.must(line, 'checked')).toContain('paused for');
      const { stdout } = await host.dockerOfEngine('inspect', '-f{{.State.Status}}', id);
      expect(stdout.trim()).toBe('running');
    }
    await cluster.must('shoal stack rm checked --volumes --yes');
  });
}
