import { expect, test } from 'vitest';

import { outputOf, runCommand } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { deploySite } from './site.ts';
import { Visitor } from './visitor.ts';

/** Opens 700 connections, then sends a request on each. Prints how many got 200. */
const balancer = `
import http.client, sys
connections = [http.client.HTTPConnection(sys.argv[1], timeout=30) for _ in range(700)]
for one in connections: one.connect()
def status(one):
    one.request("GET", "/", headers={"Host": "crowd.test"})
    return one.getresponse().status
print([status(one) for one in connections].count(200))`;

export function limitSteps(cluster: Cluster): void {
  test('one address, such as a load balancer, may have 700 connections', async () => {
    expect(await deploySite(cluster, 'crowd')).toMatchObject({ code: 0 });
    const { bed } = cluster;
    const command = [...bed.outside, '/usr/bin/python3', '-c', balancer, bed.host(1).address];
    expect(outputOf(await runCommand(command, {}))).toBe('700');
    await cluster.must('shoal stack rm crowd');
  });

  test('a limit that keeps refusing a client is a problem', { tags: ['long'] }, async () => {
    const labels = { 'shoal.http.rate-limit': '1/h' };
    expect(await deploySite(cluster, 'limited', { labels })).toMatchObject({ code: 0 });
    await using visitor = new Visitor(cluster, 'limited', { via: 2 });
    await expect
      .poll(() => cluster.run('shoal status --check'), { ...patience, timeout: 60_000 })
      .toMatchObject({
        code: 1,
        stdout: expect.stringContaining('rate limit of service limited_web'),
      });
    expect(visitor.failures.at(-1)?.status).toBe(429);
    await cluster.must('shoal stack rm limited');
  });
}
