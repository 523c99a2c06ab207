import { expect, onTestFinished, test } from 'vitest';

import { runCommand } from '../lib/clients.ts';
import type { Cluster } from './cluster.ts';

const patiently = { timeout: 60_000, interval: 200 };
const quickly = '--restart-delay 100ms --update-monitor 100ms --stop-grace-period 1s';

/** Updates services in a full ingress network, and while a migration has failed. */
export function updateSteps(cluster: Cluster): void {
  fullNetworkStep(cluster);
  heldUpdateStep(cluster);
}

function clientOf(cluster: Cluster) {
  const docker = (line: string) => cluster.bed.host(1).mustDocker(...line.split(' '));
  const create = (flags: string) =>
    docker(`service create -d --no-resolve-image ${flags} ${cluster.bed.image}`);
  const inspect = (name: string) => docker(`service inspect ${name}`);

  async function tasksOf(name: string) {
    const filters = encodeURIComponent(JSON.stringify({ service: [name] }));
    return JSON.parse((await cluster.bed.host(1).api('GET', `/tasks?filters=${filters}`)).text);
  }

  async function remove(names: string): Promise<void> {
    await docker(`service rm ${names}`);
    for (const host of cluster.bed.hosts)
      await expect.poll(() => host.containers(), patiently).toEqual([]);
  }

  return { docker, create, inspect, tasksOf, remove };
}

function fullNetworkStep(cluster: Cluster): void {
  const { docker, create, inspect, tasksOf, remove } = clientOf(cluster);

  async function replaceIngress(...flags: string[]): Promise<void> {
    expect((await cluster.bed.host(1).api('DELETE', '/networks/ingress')).status).toBe(204);
    await docker(['network create -d overlay --ingress', ...flags, 'ingress'].join(' '));
  }

  /** The distinct statuses of the route and of the published port on all nodes. */
  async function statuses(): Promise<string[]> {
    const { outside, hosts } = cluster.bed;
    const curl = [
      ...outside,
      ...'curl -s -m 2 -o /dev/null -w %{http_code} -H Host:kept.test'.split(' '),
    ];
    const urls = hosts.flatMap(({ address }) => [`http://${address}/`, `http://${address}:8070/`]);
    const results = await Promise.all(urls.map((url) => runCommand([...curl, url], {})));
    return [...new Set(results.map(({ stdout }) => stdout))];
  }

  test('keeps its address in a full ingress network', async () => {
    expect(await docker('network inspect ingress')).toContain('10.219.0.0/19');
    // The range has seven addresses, at the far end of a subnet of the default size.
    await replaceIngress('--subnet 10.230.0.0/19 --ip-range 10.230.31.248/29');
    onTestFinished(async () => {
      await remove('kept rival');
      await replaceIngress();
    });
    await create(`--name kept -l shoal.http.host=kept.test -p 8070:80 ${quickly}`);
    await expect.poll(statuses, patiently).toEqual(['200']);
    await create(`--name rival -l shoal.http.host=rival.test --replicas 6 ${quickly}`);
    await expect
      .poll(() => docker('service ps --no-trunc rival'), patiently)
      .toContain('no address is left');

    await docker('service update -d --force kept');
    await expect.poll(() => inspect('kept'), patiently).toContain('update completed');
    await expect.poll(statuses, patiently).toEqual(['200']);
    const addresses = (await tasksOf('kept')).map(
      (task) => task.NetworksAttachments[0].Addresses[0],
    );
    expect(addresses).toEqual(['10.230.31.249/19', '10.230.31.249/19']);
  });
}

function heldUpdateStep(cluster: Cluster): void {
  const { docker, create, inspect, tasksOf, remove } = clientOf(cluster);

  test('leaves failed and drained replicas the old version while a migration has failed', async () => {
    const running = async () =>
      (await tasksOf('held')).filter(
        (task) => task.Status.State === 'running' && task.DesiredState === 'running',
      );
    await create(
      '--name migrate --mode replicated-job --restart-condition none -e EXIT_AFTER_MS=0',
    );
    await create(
      `--name held --replicas 3 -l shoal.depends-on=migrate:completed --constraint node.hostname!=n1 ${quickly}`,
    );
    onTestFinished(async () => {
      await docker('node update --availability active n4');
      await remove('held migrate');
    });
    await expect.poll(running, patiently).toHaveLength(3);
    await docker('service update -d --entrypoint /missing migrate');
    await docker('service update -d --env-add VERSION=new held');
    await expect.poll(() => inspect('held'), patiently).toContain('its last run failed');

    const before = await running();
    const victim = await docker('node inspect n2 -f {{.ID}}');
    const { ContainerID } = before.find(({ NodeID }) => NodeID === victim).Status.ContainerStatus;
    await cluster.bed.host(2).mustDocker('kill', ContainerID);
    await docker('node update --availability drain n4');
    const replacements = async () =>
      (await running()).filter(({ ID }) => before.every((old) => old.ID !== ID));
    await expect.poll(replacements, patiently).toHaveLength(2);
    await expect.poll(running, patiently).toHaveLength(3);

    await docker('service rollback -d held');
    await expect.poll(() => inspect('held'), patiently).toContain('rollback completed');
    expect(await running()).toHaveLength(3);
    expect(JSON.stringify(await tasksOf('held'))).not.toContain('VERSION=new');
  });
}
