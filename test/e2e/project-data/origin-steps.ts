import { expect, test } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';
import { commit } from './projects.ts';

export function originSteps(cluster: Cluster): void {
  test('another repository with the same folder name does not take the stack over', async () => {
    await cluster.must('mkdir -p crm/books; cp -r books/compose.yaml books/uploads crm/books');
    await commit(cluster, 'crm/books', 'git@git.example:acme/crm.git');
    const said = await cluster.refusal('ROUND=crm shoal deploy --yes', 'crm/books');
    expect(said).toContain('git.example/acme/books');
    expect(said).toContain('git.example/acme/crm');
    expect(said).toMatch(/run: shoal deploy --yes .*--accept origin/);
  });
}
