/** Imports a real Docker swarm of two hosts into a Shoal cluster on the same engines, and hands it back. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { loadTestImage, testImage } from '../integration/lib/test-image.ts';
import type { Host } from '../integration/testbed/host.ts';
import { Swarm, swarmMode } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { outputOf, runCommand } from './lib/clients.ts';
import { eventually } from './lib/shoal-node.ts';

const stepMs = 180_000;
const marker = randomBytes(12).toString('hex');
/** Every byte value, in a secret that is longer than one frame of an exec's output. */
const secret = Buffer.concat([
  Buffer.from(marker),
  Buffer.from(Array.from({ length: 100_000 }, (_, index) => index % 256)),
]);

const unpushed = (image: string): string => image.replace(/:1$/, ':unpushed');

/** Only n2 has the image of `db`, and no image has a shell. */
const stackFile = (image: string): string => `
version: '3.8'
services:
  db:
    image: ${unpushed(image)}
    volumes: ['data:/data']
    secrets: [key]
    configs: [{ source: settings, target: /settings }]
    ports: ['8080:80']
    deploy: { restart_policy: { delay: 200ms } }
  agent:
    image: ${image}
    volumes: ['cache:/cache']
    deploy: { mode: global, placement: { constraints: [node.labels.tier==main] } }
  shard:
    image: ${image}
    volumes: ['shard:/data']
    deploy: { replicas: 2 }
volumes: { data: {}, cache: {}, shard: { name: 'shard-{{.Task.Slot}}' } }
networks: { default: { ipam: { config: [{ subnet: 10.77.0.0/24 }] } } }
secrets: { key: { file: ./key } }
configs: { settings: { file: ./settings } }
`;

let bed: Testbed;
let n1: Host;
let n2: Host;
let directory = '';
let swarmNodes: readonly string[] = [];
let originalSpecs = '';
let shards: readonly string[] = [];

const engine = async (host: Host, command: string): Promise<string> =>
  outputOf(await host.dockerOfEngine(...command.split(' ')));
const shoal = async (host: Host, command: string): Promise<string> =>
  outputOf(await host.shoal(...command.split(' ')));
const specsInSwarm = (): Promise<string> =>
  engine(n1, 'service inspect -f {{.Spec|json}} shop_db shop_agent shop_shard');

/** The running containers, such as `n2 swarm shop_db.1`, with their ids. */
async function running(): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  for (const host of bed.hosts) {
    const lines = await engine(host, 'ps --format {{.ID}},{{.Names}},{{.Labels}}');
    for (const line of lines.split('\n').filter(Boolean)) {
      const [id = '', name = ''] = line.split(',');
      const side = swarmNodes.some((node) => line.includes(node)) ? 'swarm' : 'shoal';
      found.set(`${host.name} ${side} ${name.replace(/(\.\w{25})+$/, '')}`, id);
    }
  }
  return found;
}

async function expectStackIn(side: string): Promise<void> {
  const tasks = ['n1 shop_agent', 'n2 shop_agent', 'n2 shop_db.1', ...shards];
  const wanted = tasks.map((one) => one.replace(' ', ` ${side} `));
  const names = [...(await running()).keys()].filter((name) => name.includes('shop_'));
  expect(names.toSorted()).toEqual(wanted.toSorted());
}

/** A path as the container of `db` sees it. */
async function inDb(side: string, path: string): Promise<string> {
  const id = (await running()).get(`n2 ${side} shop_db.1`);
  return `/proc/${await engine(n2, `inspect -f {{.State.Pid}} ${id}`)}/root${path}`;
}

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 2 });
  [n1, n2] = [bed.host(1), bed.host(2)];
  directory = await mkdtemp(join(tmpdir(), 'shoal-import-'));
  await writeFile(join(directory, 'key'), secret);
  await writeFile(join(directory, 'settings'), 'colour=blue\n');
  await writeFile(join(directory, 'compose.yaml'), stackFile(bed.image));
  await loadTestImage(n2.engine.socketPath);
  await engine(n2, `tag ${testImage} ${unpushed(bed.image)}`);
  await Swarm.form(swarmMode, [n1], [n2]);
  swarmNodes = (await engine(n1, 'node ls -q')).split('\n');
  for (const { name } of bed.hosts) await engine(n1, `node update --label-add tier=main ${name}`);
  await engine(n1, 'volume create shop_data');
  const stale = await engine(n1, 'volume inspect -f {{.Mountpoint}} shop_data');
  await n1.engine.exec('sh', ['-c', 'echo stale >"$1/rows"', 'write', stale]);
  await engine(n1, `stack deploy -c ${directory}/compose.yaml shop`);
  await engine(n1, 'node update --label-add zone=a n1');
  const lone = '--name lone --network host -e PORT=81 --constraint node.labels.zone==a';
  await engine(n1, `service create -d ${lone} ${bed.image}`);
  await eventually(
    'the swarm runs its tasks',
    async () => {
      const states = await engine(n1, 'service ls --format {{.Replicas}}');
      return states.split('\n').toSorted().join() === '1/1,1/1,2/2,2/2' || undefined;
    },
    120_000,
  ).catch(async (cause: unknown) => {
    throw new Error(await engine(n1, 'service ps --no-trunc lone shop_db shop_agent shop_shard'), {
      cause,
    });
  });
  await writeFile(await inDb('swarm', '/data/rows'), 'from the swarm\n');
  originalSpecs = await specsInSwarm();
  shards = [...(await running()).keys()]
    .filter((name) => name.includes('shard'))
    .map((name) => name.replace(' swarm', ''));
}, 240_000);

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
  await rm(directory, { recursive: true, force: true });
});

test(
  'init names the flags with which Shoal runs beside the swarm, whose containers stay',
  async () => {
    const before = await running();
    const init = `init --advertise-addr ${n1.address}`;
    const { stderr } = await n1.shoal(...init.split(' '));
    const flags = '--listen-addr 0.0.0.0:2477 --data-path-port 4889';
    expect(stderr).toContain(`to run beside it, add: ${flags}`);
    await shoal(n1, `${init} ${flags}`);
    const early = await n1.shoal('import', 'swarm', 'shop', '--yes');
    expect(early.stdout).toContain('x service shop_db may have data on n2, which has not joined');
    const token = await shoal(n1, 'join-token -q worker');
    await shoal(n2, `join --token ${token} ${n1.address}:2477`);
    const plan = await eventually('the plan has no obstacle', async () => {
      const { code, stdout } = await n1.shoal('import', 'swarm', '--plan');
      return code === 0 ? stdout : undefined;
    });
    expect(plan).toContain('+ volume shop_data: adopted on n2');
    expect(plan).toContain('! volume shop_data also has data on n1');
    expect(await n1.mustDocker('secret', 'ls', '-q')).toBe('');
    expect(await running()).toEqual(before);
  },
  stepMs,
);

test(
  'the stack moves with its data, secret, config and port',
  async () => {
    const images = await engine(n1, 'image ls -aq');
    await shoal(n1, 'node update --label-add zone=b n1');
    await shoal(n1, 'import swarm shop --yes');
    await expectStackIn('shoal');
    expect(await readFile(await inDb('shoal', '/data/rows'), 'utf8')).toBe('from the swarm\n');
    expect((await readFile(await inDb('shoal', '/run/secrets/key'))).equals(secret)).toBe(true);
    expect(await readFile(await inDb('shoal', '/settings'), 'utf8')).toBe('colour=blue\n');
    const id = (await running()).get('n2 shoal shop_db.1');
    for (const host of bed.hosts) expect((await bed.curl(host, 8080))?.trim()).toBe(id);
    expect(await n1.mustDocker('stack', 'ls', '--format', '{{.Name}} {{.Services}}')).toBe(
      'shop 3',
    );
    const networks = await n1.mustDocker(
      'network',
      'ls',
      '-f',
      'driver=overlay',
      '--format',
      '{{.Name}}',
    );
    expect(networks.split('\n')).toEqual(['ingress', 'shop_default']);
    expect(await engine(n1, 'image ls -aq')).toBe(images);
    expect(await engine(n1, 'service ls -q -f name=shoal-import')).toBe('');
    const files = await runCommand(
      ['grep', '-rlaF', '-D', 'skip', marker, dirname(n1.engine.logPath), n1.node.directory],
      {},
    );
    expect(files.stdout).toBe('');
    await writeFile(await inDb('shoal', '/data/rows'), 'from Shoal\n');
  },
  stepMs,
);

test(
  'the stack is handed back with its data, but not while a volume is elsewhere',
  async () => {
    await engine(n1, `tag ${testImage} ${unpushed(bed.image)}`);
    await shoal(n1, 'volume move --overwrite --yes shop_data n1');
    const refused = await n1.shoal('import', 'swarm', 'shop', '--hand-back', '--yes');
    expect(refused.stderr).toContain('volume shop_data has moved to n1');
    await shoal(n1, 'volume move shop_data n2');
    await shoal(n1, 'import swarm shop --hand-back --yes');
    await expectStackIn('swarm');
    expect(await readFile(await inDb('swarm', '/data/rows'), 'utf8')).toBe('from Shoal\n');
    expect(await specsInSwarm()).toBe(originalSpecs);
    expect(await n1.mustDocker('service', 'ls', '-q')).toBe('');
    expect((await n1.docker('network', 'inspect', 'shop_default')).stderr).toMatch(
      /not found|No such/,
    );
    const ended = await engine(n1, 'service ps -q -f desired-state=shutdown shop_db shop_shard');
    expect(ended, 'restoring the placement replaces no task').toBe('');
  },
  stepMs,
);

test(
  'a service that does not come up is handed back',
  async () => {
    const { code, stderr } = await n1.shoal('import', 'swarm', 'lone', '--yes', '--timeout', '20s');
    expect([code, stderr]).toEqual([3, expect.stringContaining('no suitable node')]);
    expect([...(await running()).keys()]).toContain('n1 swarm lone.1');
    await shoal(n1, 'node update --label-add zone=a n1');
  },
  stepMs,
);

test(
  'after the last import the engines leave the swarm, and deploys take the stack over',
  async () => {
    const { code, stderr } = await n1.shoal('import', 'swarm', '--yes');
    expect([code, stderr]).toEqual([0, expect.stringContaining('docker swarm leave')]);
    const before = await running();
    await engine(n2, 'swarm leave');
    await engine(n1, 'swarm leave --force');
    expect(await running()).toEqual(before);
    expect(
      await n1.mustDocker('service', 'ps', '-q', '-f', 'desired-state=shutdown', 'shop_db'),
    ).toBe('');
    await n1.mustDocker('stack', 'deploy', '-c', `${directory}/compose.yaml`, 'shop');
    await shoal(n1, `deploy -f ${directory}/compose.yaml -p shop --yes`);
    expect(await readFile(await inDb('shoal', '/data/rows'), 'utf8')).toBe('from Shoal\n');
    for (const host of bed.hosts) expect(await bed.curl(host, 8080)).toBeDefined();
  },
  stepMs,
);
