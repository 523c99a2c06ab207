import { expect, onTestFinished, test } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { web, writeProject } from './site.ts';
import { visit } from './visitor.ts';

export function failoverSteps(cluster: Cluster): void {
  test('fails over, and is kept if it returns changed', { timeout: 280_000 }, async () => {
    onTestFinished(async () => {
      for (const host of cluster.bed.hosts) await host.heal();
      await cluster.run('shoal stack rm --volumes --yes conf');
    }, patience.timeout);
    const site = web(cluster, 'conf', {
      volumes: ['./a.conf:/etc/a.conf', './b.conf:/etc/b.conf'],
      deploy: { placement: { constraints: ['node.hostname!=n1'] } },
    });
    await writeProject(cluster, 'conf', { services: { web: site } });
    await cluster.must('echo a >a.conf; echo b >b.conf; shoal deploy', 'conf');
    const { host, id } = await cluster.container('conf_web');

    await host.cutOff();
    await host.dockerOfEngine('exec', id, 'sh', '-c', 'echo changed >/etc/b.conf');
    const status = async () => (await visit(cluster, 'conf', { limitSeconds: 2 })).status;
    await expect.poll(status, patience).toBe(200);

    await host.heal();
    await cluster.expectProblem('volume-diverged', `has a diverged copy on ${host.name}`);
    expect(await cluster.exec('conf_web', 'cat /etc/a.conf /etc/b.conf')).toBe('a\nb');
    const volumes = await cluster.must('shoal volume ls');
    expect(volumes).toMatch(/^conf_a.*\(stale\)/m);
    await cluster.must('shoal volume prune --yes');
    const pruned = await cluster.must('shoal volume ls');
    expect(pruned).not.toContain('(stale)');
    const changed = /^(conf_b\S+).*\(diverged\)/m.exec(pruned)?.[1];
    await cluster.must(`shoal volume rm --yes ${changed} --node ${host.name}`);
  });
}
