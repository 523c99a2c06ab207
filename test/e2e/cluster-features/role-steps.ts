import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { outputOf, runCommand } from '../lib/clients.ts';
import { shoalProgram } from '../lib/shoal-node.ts';
import type { Cluster } from './cluster.ts';

const patiently = { timeout: 30_000, interval: 250 };

/** Uses tokens on the remote API of n2, which `dashboardSteps` has opened. */
export function roleSteps(cluster: Cluster): void {
  /** Returns a function that runs `shoal` from outside the hosts, with a new token of the role. */
  async function shoalAs(role: string) {
    const host = cluster.bed.host(2);
    const ca = join(host.node.directory, 'ca.pem');
    await writeFile(ca, outputOf(await host.shoal('ca')));
    const environment = {
      PATH: process.env['PATH'] ?? '',
      SHOAL_HOST: `tcp://${host.address}:2376`,
      SHOAL_TOKEN: outputOf(await host.shoal('token', 'create', '-q', '--role', role, role)),
      SHOAL_CA_FILE: ca,
    };
    return (line: string) =>
      runCommand([...cluster.bed.outside, shoalProgram, ...line.split(' ')], environment);
  }

  test('an operator cannot mount a volume that maps a host path, and a monitor sees no values', async () => {
    const { bed } = cluster;
    const manager = bed.host(1);
    const worker = bed.host(4);
    const operator = await shoalAs('operator');
    const monitor = await shoalAs('monitor');
    const path = join(worker.node.directory, 'mapped');
    await worker.engine.exec('mkdir', [path]);
    await worker.mustDocker(
      ...`volume create -o type=none -o o=bind -o device=${path} host-1`.split(' '),
    );
    const create = (name: string, source: string) =>
      `service create -d --name ${name} -e KEY=hunter2 --restart-condition none --constraint node.hostname==n4 --mount src=${source},dst=/data ${bed.image}`;
    const tasks = (name: string) => () => manager.mustDocker('service', 'ps', '--no-trunc', name);

    // The API does not expand a template, so the node must refuse this one.
    outputOf(await operator(create('templated', 'host-{{.Task.Slot}}')));
    await expect.poll(tasks('templated'), patiently).toMatch(/Rejected.*host-1 maps a host path/);
    expect((await operator(create('named', 'host-1'))).stderr).toContain(
      'the volume host-1, which maps a host path on n4, needs the admin role',
    );
    await manager.mustDocker(...create('named', 'host-1').split(' '));
    await expect.poll(tasks('named'), patiently).toMatch(/Running +Running/);

    expect(outputOf(await monitor('service inspect named'))).toContain('"KEY"');
    expect((await monitor('service logs named')).stderr).toContain('needs the read-only role');
    await manager.mustDocker('service', 'rm', 'templated', 'named');
    outputOf(await manager.shoal('token', 'rm', 'operator', 'monitor'));
    const removal = async () => (await worker.docker('volume', 'rm', 'host-1')).code;
    await expect.poll(removal, patiently).toBe(0);
  });
}
