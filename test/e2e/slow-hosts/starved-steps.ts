import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { slowSyncs, starveHost } from '../../integration/testbed/slow-host.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import { startSlowHosts } from './cluster.ts';

const patiently = { timeout: 120_000, interval: 3000 };

/** Three hosts of their own have a tenth of a core each, and 500 ms for a durable write, from before `init`. No command is repeated. */
export function starvedSteps(): void {
  const started = new AsyncDisposableStack();
  let bed: Testbed;
  const path = (name: string): string => join(bed.host(1).node.directory, '..', name);
  const shoal = (line: string): Promise<string> => run(bed.host(1), line);

  beforeAll(async () => {
    bed = started.use(await startSlowHosts(3));
    for (const host of bed.hosts) {
      started.use(slowSyncs(host, 500));
      started.use(starveHost(host, 0.1));
    }
  });
  afterAll(() => started.disposeAsync());

  test('form a cluster', async () => {
    const [first, ...others] = bed.hosts;
    await shoal(`init --advertise-addr ${first.address}`);
    const token = await shoal('join-token -q manager');
    for (const host of others)
      await run(host, `join --advertise-addr ${host.address} --token ${token} ${first.address}`);
    await expect
      .poll(() => shoal('node ls --format {{.Hostname}}:{{.Status}}:{{.ManagerStatus}}'), patiently)
      .toMatch(/^(?:n\d:Ready:(?:Leader|Reachable)\n?){3}$/);
    // `cluster up` ends with this.
    await shoal('doctor');
  });

  test('deploy a routed site and a volume', async () => {
    const labels = { 'shoal.http.host': 'shop.test', 'shoal.http.port': '80' };
    const services = {
      site: { image: bed.image, deploy: { replicas: 3, labels } },
      db: { image: bed.image, volumes: ['data:/data'] },
    };
    const project = { name: 'shop', services, volumes: { data: {} } };
    await writeFile(path('compose.yaml'), JSON.stringify(project));
    await shoal(`deploy --yes -f ${path('compose.yaml')}`);
    await expectServed(bed);
    expect(await stoppedOn(bed.hosts)).toEqual([]);
  });

  const home = async (): Promise<Host> => {
    const name = await shoal('service ps shop_db -f desired-state=running --format {{.Node}}');
    return bed.host(Number(name.slice(1)));
  };
  let drained: Host;

  test("drain the volume's node", async () => {
    drained = await home();
    await writeFile(await rowsFile(drained), 'one row');
    await shoal(`node drain --wait ${drained.name}`);
    expect((await home()).name).not.toBe(drained.name);
    expect(await readFile(await rowsFile(await home()), 'utf8')).toBe('one row');
    await expectServed(bed);
  });

  test('back up the volume and the cluster', async () => {
    await mkdir(path('backups'));
    await writeFile(path('password'), 'the master password\n');
    await shoal(`volume repository set ${path('backups')} --password-file ${path('password')}`);
    await shoal('volume backup shop_data');
    await shoal('backup --now');
  });

  test('have stopped no container but those of the drained node', async () => {
    await shoal('status');
    expect(await stoppedOn(bed.hosts.filter((host) => host !== drained))).toEqual([]);
    await expectServed(bed);
  });
}

/** Runs a command of the bundled client, and logs its output and its time. @throws unless it exits with 0 */
async function run({ name, node, engine }: Host, line: string): Promise<string> {
  const environment = {
    SHOAL_HOST: `unix://${node.socketPath}`,
    DOCKER_HOST: `unix://${engine.socketPath}`,
  };
  const startMs = performance.now();
  const result = await runCommand([node.program, ...line.split(' ')], environment, 800_000);
  const seconds = Math.round((performance.now() - startMs) / 1000);
  console.log(`${name}$ shoal ${line} (${seconds} s)\n${result.stderr}\n${result.stdout}`);
  return outputOf(result);
}

async function expectServed(bed: Testbed): Promise<void> {
  for (const { address } of bed.hosts) {
    const curl = ['curl', '-sSf', '-m', '30', '-H', 'Host: shop.test', `http://${address}/`];
    await expect
      .poll(() => runCommand([...bed.outside, ...curl], {}), patiently)
      .toMatchObject({ code: 0 });
  }
}

/** The names of the containers that have ever ended on `hosts`. */
async function stoppedOn(hosts: readonly Host[]): Promise<readonly string[]> {
  const line = `events --since 1 --until ${Math.ceil(Date.now() / 1000)} -f event=die --format {{.Actor.Attributes.name}}`;
  const results = await Promise.all(hosts.map((host) => host.dockerOfEngine(...line.split(' '))));
  return results.flatMap((result) => outputOf(result).split('\n')).filter(Boolean);
}

async function rowsFile(host: Host): Promise<string> {
  const line = 'volume inspect -f {{.Mountpoint}} shop_data';
  return join(outputOf(await host.dockerOfEngine(...line.split(' '))), 'rows');
}
