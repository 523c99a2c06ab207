/** Releases write about five times the size of two hosts' disks, and nobody prunes. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { installClient } from '../bench/cli/install.ts';
import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { accepting } from './lib/accepting.ts';
import { outputOf, runCommand } from './lib/clients.ts';

/** In MiB. On each host, a release adds a built and a pulled layer, an archive and a checkpoint. The build cache is extra. */
const size = { disk: 900, layer: 20, data: 90, buildStage: 60 };
/** The containerd store of n2 keeps each layer also compressed, for up to nine releases: six kept ones, those of checkpoints, and the new one. */
const compressedLayers = 9 * 2 * size.layer;
const releases = 1 + Math.ceil((5 * size.disk) / (3 * size.layer + size.data));
const slowly = { timeout: 120_000, interval: 1000 };

let bed, folder, environment, registry;

async function run(script) {
  const result = await runCommand(['env', '-C', folder, 'sh', '-ec', script], environment, 300_000);
  return outputOf(result);
}

const random = (path, mebibytes) =>
  `busybox dd if=/dev/urandom of=${path} bs=1M count=${mebibytes} conv=notrunc 2>&-`;
const inService = (name, script) => run(`shoal compose exec -T ${name} busybox sh -c '${script}'`);
const history = async () => JSON.parse(await run('shoal stack history shop --json'));
const status = () => run('shoal status || true');

async function write(version) {
  const step = (script) => `RUN ${JSON.stringify(['busybox', 'sh', '-c', script])}`;
  const fresh = `${random('/layer', size.layer)}; echo ${version} > /version`;
  const from = `FROM ${registry}/base`;
  const idle = { entrypoint: ['busybox', 'sleep', '99999'], stop_signal: 'SIGKILL' };
  const deploy = { mode: 'global', update_config: { parallelism: 0, monitor: '1s' } };
  const database = (number) => ({
    ...idle,
    image: `${registry}/base`,
    volumes: [`data${number}:/data`],
    deploy: { placement: { constraints: [`node.hostname==n${number}`] } },
  });
  const image = `${registry}/pulled:${version}`;
  const services = {
    built: { ...idle, build: '.', deploy },
    pulled: { ...idle, image, deploy },
    db1: database(1),
    db2: database(2),
  };
  const files = {
    Dockerfile: [
      from,
      step(`${fresh}; ${random('/objects', size.buildStage)}`),
      from,
      'COPY --from=0 /layer /version /',
    ],
    Pulled: [from, step(fresh)],
    'compose.yaml': [JSON.stringify({ services, volumes: { data1: {}, data2: {} } })],
  };
  for (const [name, lines] of Object.entries(files))
    await writeFile(join(folder, name), lines.join('\n'));
  await run(`export DOCKER_HOST=unix://${bed.host(3).engine.socketPath} DOCKER_BUILDKIT=0
    docker build -t ${image} - < Pulled; docker push ${image}; docker rmi ${image}`);
}

async function versionsOn(host) {
  const ids = outputOf(await host.dockerOfEngine('ps', '-q', '-f', 'name=shop_(built|pulled)'));
  const read = (id) => host.dockerOfEngine('exec', id, 'busybox', 'cat', '/version');
  return (await Promise.all(ids.split('\n').map(read))).map(outputOf);
}

beforeAll(async () => {
  const systemDisk = (number) => ({
    bytes: (size.disk + (number === 2 ? compressedLayers : 0)) * 2 ** 20,
  });
  bed = await Testbed.start({ hosts: 3, withDaemons: false, systemDisk, containerdHosts: [2] });
  const [manager, worker, outside] = bed.hosts;
  const home = dirname(manager.node.directory);
  const program = await installClient(home);
  [registry] = bed.image.split('/');
  folder = join(home, 'shop');
  await mkdir(folder);
  environment = {
    // Debian's client has BuildKit built in.
    PATH: `${dirname(program)}:${dirname(process.execPath)}:/usr/bin`,
    HOME: home,
    DOCKER_BUILDKIT: '1',
    SHOAL_HOST: `unix://${manager.node.socketPath}`,
    DOCKER_HOST: `unix://${home}/no-engine.sock`,
  };
  await loadBusyboxImage(outside.engine.socketPath);
  outputOf(await outside.dockerOfEngine('tag', busyboxImage, `${registry}/base`));
  outputOf(await outside.dockerOfEngine('push', `${registry}/base`));
  // BuildKit of Engine 20.10 would ask this registry over HTTPS.
  outputOf(await manager.dockerOfEngine('pull', `${registry}/base`));
  for (const host of [manager, worker]) {
    host.node.program = program;
    await host.startDaemon({ '--log-level': 'info' });
    const own = outputOf(await host.dockerOfEngine('create', '--name', 'mine', bed.image));
    outputOf(await host.dockerOfEngine('commit', own, 'mine'));
  }
  await Swarm.form(shoalSwarm, [manager], [worker]);
  await run(`mkdir ${home}/backups; shoal volume repository set ${home}/backups`);
}, 300_000);

afterAll(() => bed?.[Symbol.asyncDispose](), 120_000);

describe('on small disks', { timeout: 2_400_000 }, () => {
  test('every deploy succeeds with its checkpoint', async () => {
    for (let version = 1; version <= releases; version += 1) {
      await write(version);
      const output = await run('shoal deploy --yes --verbose 2>&1');
      if (version > 1) expect(output).toMatch(/checkpoint of shop_data\d, shop_data\d taken/);
      const change = `${random('/data/table', size.data)}; echo ${version} > /data/version`;
      await Promise.all(['db1', 'db2'].map((name) => inService(name, change)));
      if (version % 4 === 0) await run(`shoal volume backup shop_data${version % 8 ? 1 : 2}`);
      const used = [1, 2].map(async (number) => {
        const { engine, diskPath } = bed.host(number);
        return /\d+%/.exec((await engine.exec('df', [diskPath])).stdout)[0];
      });
      console.log(`release ${version} of ${releases}: ${(await Promise.all(used)).join(' ')}`);
    }
    await expect.poll(status, slowly).not.toContain('nearly full');
    console.log(await run('shoal node df'));
  });

  test('every kept release can be rolled back, and so can the data', async () => {
    const kept = (await history()).filter(({ Kept }) => Kept).map((one) => one.Number);
    expect(kept).toHaveLength(6);
    for (const number of kept.toReversed()) {
      await run(`shoal stack rollback shop ${number} --yes`);
      for (const host of bed.hosts.slice(0, 2))
        await expect.poll(() => versionsOn(host), slowly).toEqual([`${number}`, `${number}`]);
    }
    await write(releases + 1);
    await run('shoal deploy --yes');
    await inService('db1', 'rm /data/version /data/table');
    await run(accepting('shoal stack rollback shop --data'));
    expect(await inService('db1', 'busybox cat /data/version')).toBe(`${releases}`);
  });

  test.for([1, 2])('status names the volume that fills n%i, and no data goes', async (number) => {
    const db = `db${number}`;
    const host = bed.host(number);
    const sum = await inService(db, 'busybox md5sum /data/table');
    const fill = async () => {
      await inService(db, 'busybox cat /dev/zero >> /data/grown; true');
      return await status();
    };
    await expect
      .poll(fill, slowly)
      .toMatch(new RegExp(`nearly full[^]*volume shop_data${number} uses`));
    console.log(await status(), await run('shoal node df'));
    expect(await inService(db, 'rm /data/grown && busybox md5sum /data/table')).toBe(sum);
    for (const kind of ['image', 'container'])
      outputOf(await host.dockerOfEngine(kind, 'inspect', 'mine'));
    await expect.poll(status, slowly).not.toContain('nearly full');
    expect(await readFile(host.node.logPath, 'utf8')).toContain('removed an unused image');
  });
});
