// What containers on overlay networks resolve, on a manager and a worker with real engines. Both engines have DNS settings of their own, and the
// worker's remaps user ids. The steps run in order.
import { spawn, type ChildProcess } from 'node:child_process';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { loadDebianImage } from '../integration/lib/debian-image.ts';
import { loadGunicornImage } from '../integration/lib/server-images.ts';
import type { Host } from '../integration/testbed/host.ts';
import { outsideAddress } from '../integration/testbed/network.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { outputOf, runCommand } from './lib/clients.ts';
import { askUdp } from './lib/udp.ts';

const patiently = { timeout: 30_000, interval: 200 };
const tools = 'shoal-test/dig:1';
const otherServer = '10.99.0.253';
const partingServer = `import signal, socket, time
udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
udp.bind(("", 7000))
def stop(*_):
    time.sleep(0.5)
    udp.sendto(b"bye", client)
    raise SystemExit
signal.signal(signal.SIGTERM, stop)
while True:
    _, client = udp.recvfrom(99)
    udp.sendto(socket.gethostname().encode(), client)
`;
let bed: Testbed;
let manager: Host;
let worker: Host;
const upstreams: ChildProcess[] = [];

/** Runs a `docker` command whose arguments in `line` contain no spaces. */
const docker = (host: Host, line: string, ...more: string[]) =>
  host.mustDocker(...line.split(' '), ...more);

/** Creates a service on `host`, and waits until one of its tasks runs. @returns the container's id */
async function create(host: Host, name: string, line: string, ...more: string[]): Promise<string> {
  const flags = `--name ${name} --no-resolve-image --constraint node.hostname==${host.name}`;
  await docker(manager, `service create -d --init ${flags} ${line}`, ...more);
  await expect
    .poll(
      () => docker(manager, `service ps --no-trunc --format {{.CurrentState}}{{.Error}} ${name}`),
      patiently,
    )
    .toMatch(/^Running/);
  return await docker(host, `ps -q -l --filter label=com.docker.swarm.service.name=${name}`);
}

const vipOf = async (service: string) =>
  (
    await docker(manager, `service inspect -f`, '{{(index .Endpoint.VirtualIPs 0).Addr}}', service)
  ).split('/')[0];

const addressOf = (host: Host, container: string) =>
  docker(host, `inspect -f {{.NetworkSettings.Networks.front.IPAddress}} ${container}`);

/** Expects the same records from resolv.conf's server and from 127.0.0.11, over UDP and TCP. */
async function expectRecords(host: Host, container: string, query: string, ...records: unknown[]) {
  const ways = ['', '+tcp', '@127.0.0.11', '@127.0.0.11 +tcp'];
  const script = ways.map((way) => `echo $(dig +short +time=2 +tries=1 ${way} ${query} | sort).`);
  const ask = async () =>
    (await docker(host, `exec ${container} sh -c`, script.join(';'))).split('\n');
  await expect
    .poll(ask, patiently)
    .toEqual(ways.map(() => `${records.map(String).toSorted().join(' ')}.`));
}

/** The address that the C library finds, with the search domains; empty when it finds none. */
const resolve = async (host: Host, container: string, name: string) =>
  (await host.docker('exec', container, 'getent', 'ahostsv4', name)).stdout.split(' ')[0];

function startUpstream(address: string, answer: string): void {
  const records = [
    `--host-record=shop.corp.test,shop.own.test,${answer}`,
    '--txt-record=mail.corp.test,spf',
    '--srv-host=_db._tcp.corp.test,shop.corp.test,5432',
    '--mx-host=corp.test,shop.corp.test',
  ];
  const flags = `-k -C /dev/null --no-resolv --no-hosts --pid-file= --local=/#/ -z -a ${address}`;
  const [program = '', ...prefix] = bed.outside;
  upstreams.push(
    spawn(program, [...prefix, 'dnsmasq', ...flags.split(' '), ...records], { stdio: 'ignore' }),
  );
}

async function configureEngine(host: Host, settings: object): Promise<void> {
  await host.engine.halt('SIGTERM');
  await writeFile(join(host.node.directory, 'etc', 'daemon.json'), JSON.stringify(settings));
  await host.engine.start();
}

/** Gives the user `daemon` subordinate ids, on this host only, and lets them reach the engine's files. */
async function allowRemapping({ engine, node }: Host): Promise<void> {
  const ids = join(node.directory, 'subordinate-ids');
  await writeFile(ids, 'daemon:200000:65536\n');
  await engine.exec('sh', [
    '-ec',
    'mount --bind "$0" /etc/subuid; mount --bind "$0" /etc/subgid',
    ids,
  ]);
  await chmod(dirname(node.directory), 0o711);
}

let client: string;

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 2, withDaemons: false });
  [manager, worker] = [bed.host(1), bed.host(2)];
  outputOf(
    await runCommand([...bed.outside, 'ip', 'address', 'add', otherServer, 'dev', 'lo'], {}),
  );
  startUpstream(outsideAddress, '192.0.2.1');
  startUpstream(otherServer, '192.0.2.2');
  const dns = { dns: [outsideAddress], 'dns-search': ['corp.test'] };
  await allowRemapping(worker);
  await configureEngine(manager, dns);
  await configureEngine(worker, { ...dns, 'dns-opts': ['ndots:2'], 'userns-remap': 'daemon' });
  for (const host of bed.hosts) {
    await host.startDaemon();
    await loadDebianImage(host.engine.socketPath, tools, {
      programs: ['/usr/bin/dig', '/usr/bin/getent'],
      changes: ['ENV PATH=/usr/bin:/bin', 'CMD ["sleep", "999"]'],
    });
  }
  await Swarm.form(shoalSwarm, [manager], [worker]);
  for (const network of ['--attachable front', 'back', '--internal vault'])
    await docker(manager, `network create -d overlay ${network}`);
});

afterAll(async () => {
  for (const upstream of upstreams) upstream.kill();
  await bed[Symbol.asyncDispose]();
});

test("a task's first queries get the VIP, with ndots and beside a replica of that host name", async () => {
  await create(worker, 'api', `--network name=front,alias=shop-api ${bed.image}`);
  await create(manager, 'web', `--network front --hostname web ${bed.image}`);
  const script = 'getent ahostsv4 web >/tmp/web; getent ahostsv4 api >/tmp/api; exec sleep 999';
  client = await create(
    manager,
    'client',
    `--network front --dns-option ndots:1 ${tools} sh -c`,
    script,
  );
  for (const name of ['web', 'api']) {
    await expectRecords(manager, client, name, await vipOf(name));
    expect(await docker(manager, `exec ${client} cut -d`, ' ', '-f1', `/tmp/${name}`)).toBe(
      Array(3)
        .fill(await vipOf(name))
        .join('\n'),
    );
  }
  await expectRecords(manager, client, 'shop-api.front', await vipOf('api'));
  await expectRecords(manager, client, 'web AAAA');
  expect(await docker(manager, `exec ${client} tail -n 2 /etc/resolv.conf`)).toBe(
    'search corp.test\noptions ndots:1',
  );
});

test('host names and short ids resolve on every node, while the task is healthy', async () => {
  const queue = await create(
    worker,
    'mq',
    `--network front --hostname mq-{{.Task.Slot}} ${bed.image}`,
  );
  for (const name of ['mq-1', 'MQ-1.front', 'tasks.mq', queue])
    await expectRecords(manager, client, name, await addressOf(worker, queue));
  const health = '--health-cmd false --health-start-period 1h --constraint node.hostname==n1';
  await docker(
    manager,
    `service create -d --no-resolve-image --init --name sick --hostname ill --network front ${health} ${tools}`,
  );
  await expect.poll(() => docker(manager, 'ps -q --filter name=sick'), patiently).not.toBe('');
  await expectRecords(manager, client, 'ill');
  const web = await docker(manager, 'ps --filter name=web --format {{.Names}}');
  await expectRecords(manager, client, `-x ${await addressOf(manager, web)}`, `${web}.front.`);
});

test("other names and record types go to the engine's servers, or to the task's", async () => {
  await create(manager, 'mail', `--network front --hostname mail.corp.test ${bed.image}`);
  expect(await resolve(manager, client, 'shop')).toBe('192.0.2.1');
  await expectRecords(manager, client, 'mail.corp.test TXT', '"spf"');
  await expectRecords(manager, client, 'corp.test MX', '1 shop.corp.test.');
  await expectRecords(manager, client, '_db._tcp.corp.test SRV', '0 0 5432 shop.corp.test.');
  const flags = `--dns ${otherServer} --dns-search own.test --user nobody --read-only -p 8080:80`;
  const own = await create(manager, 'own', `--network back --network front ${flags} ${tools}`);
  expect(await resolve(manager, own, 'shop')).toBe('192.0.2.2');
  await expectRecords(manager, own, 'web', await vipOf('web'));
  expect(
    (await manager.docker('exec', '-u0', own, 'sh', '-c', 'echo >>/etc/resolv.conf')).stderr,
  ).toContain('Read-only');
});

test("a task on an internal network resolves only its names, with the engine's ndots and userns-remap", async () => {
  const locked = await create(worker, 'locked', `--network vault ${tools}`);
  await expectRecords(worker, locked, 'locked', await vipOf('locked'));
  await expectRecords(worker, locked, 'shop.corp.test');
  expect(await resolve(worker, locked, 'locked')).toBe(await vipOf('locked'));
  expect(
    await docker(
      worker,
      `exec ${locked} sh -c`,
      'echo >>/etc/resolv.conf; grep options /etc/resolv.conf',
    ),
  ).toBe('options ndots:2');
});

test("a task's own resolv.conf stays, and 127.0.0.11 works in it", async () => {
  const path = join(manager.node.directory, 'own.conf');
  const text = 'nameserver 127.0.0.11\noptions ndots:3';
  await writeFile(path, text);
  await docker(manager, `config create resolver ${path}`);
  const ways = [
    `--mount type=bind,src=${path},dst=/etc/resolv.conf`,
    '--config src=resolver,target=/etc/resolv.conf',
  ];
  for (const [index, way] of ways.entries()) {
    const task = await create(manager, `mounted${index}`, `--network front ${way} ${tools}`);
    expect(await docker(manager, `exec ${task} cat /etc/resolv.conf`)).toBe(text);
    await expectRecords(manager, task, 'web', await vipOf('web'));
  }
});

test('a task that is on a local network too resolves the names of both', async () => {
  await docker(manager, 'network create -d bridge --scope swarm near');
  await create(manager, 'neighbour', `--network name=near,alias=next-door ${bed.image}`);
  const both = await create(
    manager,
    'both',
    `--network front --network near --dns-option ndots:1 ${tools}`,
  );
  await expectRecords(manager, both, 'api', await vipOf('api'));
  expect(await resolve(manager, both, 'next-door')).toMatch(/^\d+\./);
});

test('attached containers get the same answers, after a restart too, and keep links and local names', async () => {
  await docker(worker, `run -d --name box --hostname crate --network front ${bed.image}`);
  await docker(manager, `run -d --init --name guest --network front --dns-option ndots:1 ${tools}`);
  await expectRecords(manager, 'guest', 'crate', await addressOf(worker, 'box'));
  await docker(manager, 'restart -t 1 guest');
  await expectRecords(manager, 'guest', 'web', await vipOf('web'));
  await docker(manager, `run -d --init --name linked --network front --link guest:friend ${tools}`);
  await expectRecords(manager, 'linked', 'friend', await addressOf(manager, 'guest'));
  await docker(manager, 'network create --subnet 172.30.0.0/24 private');
  await docker(manager, `run -d --name cache --network private --ip 172.30.0.9 ${bed.image}`);
  await docker(manager, 'network connect private guest');
  await expectRecords(manager, 'guest', 'cache', '172.30.0.9');
  await docker(manager, 'network disconnect private guest');
  await expectRecords(manager, 'guest', 'web', await vipOf('web'));
});

test('names resolve without the daemon, and the next one redirects a container that restarted meanwhile', async () => {
  const vip = await vipOf('web');
  await manager.stop();
  const dig = await manager.dockerOfEngine('exec', client, 'dig', '+short', '@127.0.0.11', 'web');
  expect(dig.stdout.trim()).toBe(vip);
  await manager.dockerOfEngine('restart', '-t', '1', 'guest');
  await manager.startDaemon();
  await expectRecords(manager, 'guest', 'web', vip);
});

test('a UDP client reaches the new task after the old one sent it a datagram while stopping', async () => {
  const image = 'shoal-test/parting:1';
  await loadGunicornImage(manager.engine.socketPath, image, { '/app/udp.py': partingServer });
  await create(manager, 'game', `-p 7000:7000/udp --hostname old ${image} python3 udp.py`);
  const ask = () => askUdp(bed.outside, manager.address, 7000);
  await expect.poll(ask, patiently).toBe('old');
  await docker(manager, 'service update -d --no-resolve-image --hostname new game');
  await expect.poll(ask, patiently).toBe('new');
});

test("docker cp works on an ended task, and a removed task's resolv.conf goes", async () => {
  const files = async () =>
    (await manager.engine.exec('ls', [join(manager.node.dataRoot, 'worker', 'resolv')])).stdout;
  await docker(manager, `kill ${client}`);
  await expect.poll(() => docker(manager, 'service ps client'), patiently).toContain('Failed');
  await docker(manager, `cp ${client}:/tmp/web ${manager.node.directory}`);
  expect(await files()).not.toBe('');
  await docker(manager, 'service rm', ...(await docker(manager, 'service ls -q')).split('\n'));
  await expect.poll(files, patiently).toBe('');
});

/** Runs `shoal` on a project whose services are on the networks `default` and `front`. */
async function shoal(name: string, services: object, line: string, ...more: string[]) {
  const directory = join(manager.node.directory, name);
  const usual = { image: tools, init: true, networks: ['default', 'front'] };
  const entries = Object.entries(services).map(([key, one]) => [key, { ...usual, ...one }]);
  const project = {
    services: Object.fromEntries(entries),
    networks: { front: { external: true } },
  };
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, 'compose.yaml'), JSON.stringify(project));
  const [verb = '', ...rest] = line.split(' ');
  return await manager.shoal(verb, '-f', join(directory, 'compose.yaml'), ...rest, ...more);
}

const on = ({ name }: Host) => ({
  deploy: { placement: { constraints: [`node.hostname==${name}`] } },
});
const taskOf = (host: Host, service: string) =>
  docker(host, `ps -q -l --filter label=com.docker.swarm.service.name=${service}`);

/** The service whose VIP a task finds under `name`; empty if the name does not resolve. */
async function reached(host: Host, service: string, name: string): Promise<string> {
  return await ownerOf(await resolve(host, await taskOf(host, service), name));
}

async function ownerOf(address = ''): Promise<string> {
  if (address === '') return '';
  const ids = (await docker(manager, 'service ls -q')).split('\n');
  const lines = await docker(
    manager,
    'service inspect -f',
    '{{.Spec.Name}} {{.Endpoint.VirtualIPs}}',
    ...ids,
  );
  return (
    lines
      .split('\n')
      .find((one) => one.includes(` ${address}/`))
      ?.split(' ')[0] ?? address
  );
}

test('project: a declared name never leads to another stack', async () => {
  const redis = { container_name: 'kv', networks: { front: { aliases: ['cache'] } } };
  outputOf(
    await shoal(
      'blog',
      { redis: { ...redis, container_name: 'blog-kv', hostname: 'kv' } },
      'deploy --yes',
    ),
  );
  const app = on(worker);
  const optional = { app, redis: { ...redis, profiles: ['dev'] } };
  const answers = async () =>
    await Promise.all(['redis', 'cache', 'kv'].map((name) => reached(worker, 'shop_app', name)));
  const expectAll = (service: string) =>
    expect.poll(answers, patiently).toEqual([service, service, service]);
  const script = 'for name in redis cache kv blog_redis; do getent hosts $name; done';
  const oneOff = await shoal('shop', optional, 'compose run --rm app sh -c', script);
  expect(outputOf(oneOff)).toMatch(/^\S+ +blog_redis$/);
  outputOf(await shoal('shop', optional, 'deploy --yes'));
  expect(await answers()).toEqual(['', '', '']);
  outputOf(await shoal('shop', { app, redis }, 'compose up -d app'));
  expect(await answers()).toEqual(['', '', '']);
  const crashing = { app, redis: { ...redis, command: ['sh', '-c', 'exit 1'] } };
  expect((await shoal('shop', crashing, 'deploy --yes')).code).not.toBe(0);
  await expectAll('');
  outputOf(await shoal('shop', { app, redis }, 'deploy --yes'));
  await expectAll('shop_redis');
  await docker(manager, 'service rm shop_redis');
  await expectAll('');
  outputOf(await shoal('shop', { app }, 'deploy --yes'));
  await expectAll('blog_redis');
});

test('project: the alias of a link holds for its service alone', async () => {
  const services = {
    db: on(manager),
    testdb: {},
    web: { ...on(worker), links: ['db:store'] },
    tests: { ...on(manager), links: ['testdb:store'], external_links: ['lab_db:live'] },
  };
  outputOf(await shoal('lab', services, 'deploy --yes'));
  for (const [host, service, target] of [
    [worker, 'lab_web', 'lab_db'],
    [manager, 'lab_tests', 'lab_testdb'],
  ] as const) {
    const addresses = await docker(host, `exec ${await taskOf(host, service)} dig +short store`);
    expect(await Promise.all(addresses.split('\n').map((one) => ownerOf(one)))).toEqual([target]);
  }
  expect(await reached(manager, 'lab_tests', 'live')).toBe('lab_db');
  expect(await reached(manager, 'lab_db', 'store')).toBe('');
  const oneOff = await shoal('lab', services, 'compose run --rm tests dig +short store');
  expect(await ownerOf(outputOf(oneOff))).toBe('lab_testdb');
});

test('project: an unknown label is refused, and so is a new stack with the name of a service', async () => {
  const labels = { 'shoal.http.auht': 'secret:users' };
  const file = join(manager.node.directory, 'typo.yaml');
  const stack = { version: '3.8', services: { web: { image: tools, deploy: { labels } } } };
  await writeFile(file, JSON.stringify(stack));
  for (const { code, stdout, stderr } of [
    await shoal('typo', { web: { labels } }, 'deploy --yes'),
    await manager.docker('stack', 'deploy', '--resolve-image=never', '-c', file, 'typo'),
    await manager.shoal('service', 'create', '-d', '--label', 'shoal.http.auht=x', tools),
    await manager.docker('service', 'update', '-d', '--label-add', 'shoal.http.auht=x', 'lab_web'),
  ])
    expect([code, stdout + stderr]).toEqual([1, expect.stringContaining('mean shoal.http.auth?')]);
  const node = await manager.docker(
    'node',
    'update',
    '--label-add',
    'shoal.disk.treshold=70',
    'n1',
  );
  expect(node.stderr).toContain('did you mean shoal.disk.threshold?');

  const { code, stderr } = await shoal('lab', { db: {} }, 'deploy db --yes');
  expect([code, stderr]).toEqual([1, expect.stringContaining('"shoal compose up -d db"')]);
  expect(await docker(manager, 'service ls --format {{.Name}}')).not.toMatch(/^(?:db|typo)_/m);
  outputOf(await shoal('gitea', { gitea: {} }, 'deploy gitea'));
});
