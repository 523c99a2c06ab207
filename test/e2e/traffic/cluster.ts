import { afterAll, beforeAll, expect } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { Wrk } from '../lib/wrk.ts';

/** Hosts n1 to n3 are managers. Read the fields inside tests and hooks: they are unset while vitest collects tests. */
export interface TrafficCluster {
  readonly bed: Testbed;
  readonly swarm: Swarm;
}

export const patiently = { timeout: 90_000, interval: 100 };

/** Registers hooks that start three hosts and form a swarm before the file's tests, and remove everything after them. */
export function trafficCluster(): TrafficCluster {
  const cluster: { bed?: Testbed; swarm?: Swarm } = {};
  beforeAll(async () => {
    cluster.bed = await Testbed.start({ hosts: 3 });
    cluster.swarm = await Swarm.form(shoalSwarm, cluster.bed.hosts, []);
  }, 300_000);
  afterAll(async () => {
    await cluster.bed?.[Symbol.asyncDispose]();
  });
  return cluster as TrafficCluster;
}

/** Waits until the route `NAME.test` answers with 200 on every host. */
export async function routeAnswers({ bed }: TrafficCluster, name: string): Promise<void> {
  const curl = ['-s', '-m', '5', '-o', '/dev/null', '-w', '%{http_code}', '--noproxy', '*'];
  const args = [...curl, '-H', `Host: ${name}.test`, 'http://127.0.0.1/'];
  for (const { engine } of bed.hosts)
    await expect.poll(async () => (await engine.exec('curl', args)).stdout, patiently).toBe('200');
}

/** Starts wrk on a host against its own proxy, for the route `NAME.test`. */
export function loadRoute({ engine }: Host, name: string, connections: number, path = '/'): Wrk {
  return new Wrk(engine, { port: 80, connections, closes: false, path, host: `${name}.test` });
}
