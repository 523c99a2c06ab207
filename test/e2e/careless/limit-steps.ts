import { expect, test } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';
import { deploySite } from './site.ts';
import { Visitor } from './visitor.ts';

export function limitSteps(cluster: Cluster): void {
  test('a site without a limit serves its client', async () => {
    const { code, stdout } = await deploySite(cluster, 'crowd');
    expect({ code, stdout }).toMatchObject({ code: 0 });
    const visitor = await new Visitor(cluster, 'crowd').stop();
    expect(visitor.visits).toMatchObject([{ status: 200, body: expect.stringMatching(/^1 /) }]);
    await cluster.must('shoal stack rm crowd');
  });
}
