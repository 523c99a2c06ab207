import { beforeAll, expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { eventually } from '../lib/shoal-node.ts';
import type { Cluster } from './cluster.ts';
import { password, settings, Stack } from './stack.ts';

const allRunning = ['shop_api 2/2', 'shop_db 1/1', 'shop_edge 1/1'];
const bothApis = ['api-n2', 'api-n4'];

/** Takes the stack of stack.yml through its life. `edge` runs on n1, `api` on n2 and n4, and `db` on n3. */
export function stackSteps(cluster: Cluster): void {
  let stack: Stack;
  beforeAll(async () => {
    stack = new Stack(cluster.bed, cluster.bed.host(2));
    await stack.pushImage();
  });

  test('holds edge back until db exists', async () => {
    await stack.deploy('db');
    const format = ['--no-trunc', '--format', '{{.CurrentState}}: {{.Error}}'];
    await expect
      .poll(
        () => cluster.bed.host(1).mustDocker('service', 'ps', 'shop_edge', ...format),
        patiently,
      )
      .toMatch(/^Pending .*waiting for shop_db to be created/);
  });
  test('converges, and its published port answers', async () => {
    await stack.deploy();
    await stack.converged(...allRunning);
    await eventually('edge answers', () => cluster.bed.curl(cluster.bed.host(1), 8081));
  });
  test('reaches its services by name across hosts', () => checkNames(cluster, stack));
  test('reaches nothing across networks', () => checkIsolation(cluster, stack));
  test('has its secret, config and volume', () => checkFiles(cluster, stack));
  test('changes no task when it is deployed again', async () => {
    const before = await stack.tasks();
    await stack.deploy();
    await stack.converged(...allRunning);
    expect(await stack.tasks()).toEqual(before);
  });
  test('is updated without a failed request to the VIP', () => updateUnderLoad(cluster, stack));
  test('keeps its names and VIPs while no daemon runs', () => killDaemons(cluster, stack));
  test('leaves nothing after --prune and stack rm', () => remove(cluster, stack));
}

async function checkNames({ bed }: Cluster, stack: Stack): Promise<void> {
  await eventually('both replicas are behind the VIP', async () => {
    const seen = await stack.lines('edge', 1, 'for i in $(seq 20); do get api; done');
    return seen.join() === bothApis.join() || undefined;
  });
  const [vip] = await stack.lines('edge', 1, 'resolve api; resolve backend; resolve shop_api');
  const format = '{{range .Endpoint.VirtualIPs}}{{.Addr}} {{end}}';
  expect(await bed.host(1).mustDocker('service', 'inspect', 'shop_api', '-f', format)).toContain(
    `${vip}/24`,
  );
  expect(await stack.lines('edge', 1, 'resolve backend')).toEqual([vip]);
  const eachTask = 'for address in $(resolve tasks.api); do get $address; done';
  expect(await stack.lines('edge', 1, eachTask)).toEqual(bothApis);
  expect(await stack.lines('api', 4, 'get db; get edge')).toEqual(['db', 'edge']);
  // The VIP sends half of these requests back to the calling container.
  expect(await stack.lines('api', 2, 'for i in $(seq 30); do get api; done')).toEqual(bothApis);
}

async function checkIsolation({ bed }: Cluster, stack: Stack): Promise<void> {
  const [db] = await stack.lines('api', 2, 'resolve db');
  const [edge] = await stack.lines('api', 2, 'resolve tasks.edge');
  expect(await stack.lines('api', 2, `get ${db}; get ${edge}`)).toEqual(['db', 'edge']);
  expect(await stack.lines('edge', 1, `get ${db}`)).toEqual(['failed']);
  expect(await stack.lines('db', 3, `resolve edge; get ${edge}`)).toEqual(['failed']);
  // The registry stands for the outside world: only the internal network is cut off from it.
  const [registry, port] = bed.image.split(/[:/]/);
  const dial = `busybox nc -w 2 ${registry} ${port} -e true`;
  expect((await stack.run('api', 4, dial)).code).toBe(0);
  expect((await stack.run('db', 3, dial)).code).toBe(1);
}

async function checkFiles({ bed }: Cluster, stack: Stack): Promise<void> {
  const secret = '/run/secrets/password';
  expect(await stack.lines('db', 3, `cat ${secret}`)).toEqual([password]);
  expect(await stack.lines('db', 3, `busybox stat -c '%u:%g %a' ${secret}`)).toEqual(['70:71 400']);
  expect(await stack.lines('db', 3, `busybox stat -f -c %T ${secret}`)).toEqual(['tmpfs']);
  expect(await stack.lines('api', 4, 'cat /etc/api/settings.ini')).toEqual([settings]);
  await stack.lines('db', 3, 'echo row >/data/table');
  const db = bed.host(3);
  const volume = await db.mustDocker('volume', 'inspect', 'shop_data', '-f', '{{.Mountpoint}}');
  expect((await db.engine.exec('cat', [`${volume}/table`])).stdout).toBe('row\n');
}

async function updateUnderLoad({ bed }: Cluster, stack: Stack): Promise<void> {
  const via = bed.host(1);
  const load = stack.lines(
    'edge',
    1,
    'until [ -e /enough ]; do get api; busybox usleep 20000; done',
  );
  try {
    await via.mustDocker('service', 'update', '--detach', '--force', 'shop_api');
    const format = '{{if .UpdateStatus}}{{.UpdateStatus.State}}{{end}}';
    const isDone = async () =>
      (await via.mustDocker('service', 'inspect', 'shop_api', '-f', format)) === 'completed' ||
      undefined;
    await eventually('the update completes', isDone, 100_000);
  } finally {
    await stack.lines('edge', 1, ': >/enough');
  }
  expect(await load).toEqual(bothApis);
}

async function killDaemons({ bed, swarm }: Cluster, stack: Stack): Promise<void> {
  await Promise.all(bed.hosts.map((host) => host.kill()));
  try {
    expect(await stack.lines('edge', 1, 'for i in $(seq 30); do get api; done')).toEqual(bothApis);
    expect(await stack.lines('api', 4, 'get db')).toEqual(['db']);
  } finally {
    await Promise.all(bed.hosts.map((host) => host.startDaemon()));
  }
  await swarm.settled();
  await stack.converged(...allRunning);
  expect(await stack.lines('api', 4, 'get db; get edge')).toEqual(['db', 'edge']);
}

async function remove({ bed }: Cluster, stack: Stack): Promise<void> {
  const via = bed.host(1);
  const format = '{{range .IPAM.Config}}{{.Subnet}}{{end}}';
  const subnets = (
    await via.mustDocker('network', 'inspect', 'shop_front', 'shop_back', '-f', format)
  ).split('\n');
  // With the last octet cut off, a subnet matches every address in it.
  const marks = ['shop_', ...subnets.map((subnet) => subnet.replace(/0\/24$/, ''))];
  const [db] = await stack.lines('api', 2, 'resolve db');
  const source =
    '{{range .Mounts}}{{if eq .Destination "/run/secrets/password"}}{{.Source}}{{end}}{{end}}';
  const [container] = (await bed.host(3).containers()).filter(({ isRunning }) => isRunning);
  const secretFile = await bed.host(3).mustDocker('inspect', container.id, '-f', source);
  expect(await traces(bed.host(3), [secretFile], `ls ${secretFile}`)).not.toEqual([]);
  expect(await traces(bed.host(2), [`${db} `])).not.toEqual([]);

  await stack.deploy('db');
  await stack.converged('shop_api 2/2', 'shop_edge 1/1');
  await expect.poll(() => traces(bed.host(2), [`${db} `]), patiently).toEqual([]);
  await expect
    .poll(() => traces(bed.host(3), [secretFile], `ls ${secretFile}`), patiently)
    .toEqual([]);

  await via.mustDocker('stack', 'rm', 'shop');
  for (const host of bed.hosts) await expect.poll(() => traces(host, marks), patiently).toEqual([]);
  for (const path of ['/services', '/tasks', '/secrets', '/configs'])
    await expect
      .poll(async () => JSON.parse((await via.api('GET', path)).text), patiently)
      .toEqual([]);
  // After the stack's removal its network names and subnets can be reused.
  await via.mustDocker('network', 'create', '-d', 'overlay', '--subnet', subnets[0], 'shop_back');
  await via.mustDocker('network', 'rm', 'shop_back');
}

const patiently = { timeout: 60_000, interval: 250 };

/** Lines that hold one of `marks` in what the host's kernel and engine show, or in the output of `script`. */
async function traces(
  host: Host,
  marks: readonly string[],
  script = '',
): Promise<readonly string[]> {
  const docker = `docker -H unix://${host.engine.socketPath}`;
  const dump = `ip addr; ip route show table all; ip neigh; nft list ruleset; ${docker} network ls; ${docker} ps -a`;
  const { stdout } = await host.engine.exec('sh', ['-c', `${script || dump}; true`]);
  return stdout.split('\n').filter((line) => marks.some((mark) => line.includes(mark)));
}
