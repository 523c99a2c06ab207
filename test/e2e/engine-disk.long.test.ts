/** Shows that builds, logs and unused images do not fill the engine's disk, which is a small file system here. */
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { startDockerd, type Dockerd } from '../integration/lib/dockerd.ts';
import { Registry } from '../integration/lib/registry.ts';
import { loadTestImage, testImage } from '../integration/lib/test-image.ts';
import { diskUseSteps } from './disk-use-steps.ts';
import { buildCacheSteps } from './build-cache-steps.ts';
import { outputOf, runCommand } from './lib/clients.ts';
import { eventually, ShoalNode, shoalProgram } from './lib/shoal-node.ts';

const app = '127.0.0.1:5000/app';
const engineArgs: string[] = [];

let folder: string;
let engine: Dockerd;
let registry: Registry;
let node: ShoalNode;

beforeAll(async () => {
  folder = await mkdtemp(`${tmpdir()}/shoal-disk-`);
  engine = await startDockerd({
    directory: `${folder}/engine`,
    args: engineArgs,
    prefersContainerd: true,
  });
  await engine.halt('SIGTERM');
  await writeFile(`${folder}/ext4`, '');
  await truncate(`${folder}/ext4`, 400 * 1024 * 1024);
  await engine.exec('mkfs.ext4', ['-q', '-F', '-m', '0', '-N', '12000', `${folder}/ext4`]);
  await engine.exec('mount', ['-o', 'loop', `${folder}/ext4`, `${folder}/engine/data`]);
  await engine.start();
  await loadTestImage(engine.socketPath);
  registry = await Registry.start(engine, { address: '127.0.0.1:5000' });
  node = await ShoalNode.start(engine);
  await shoal('init --rotate-logs all');
}, 120_000);

afterAll(async () => {
  await node?.[Symbol.asyncDispose]();
  await registry?.[Symbol.asyncDispose]();
  await engine?.halt('SIGTERM');
  await engine?.exec('umount', ['--lazy', `${folder}/engine/data`]).catch(() => undefined);
  await engine?.stop();
  await rm(folder, { recursive: true, force: true });
}, 60_000);

async function shoal(command: string): Promise<string> {
  return outputOf(await node.shoal(...command.split(' ')));
}

async function onEngine(command: string): Promise<string> {
  return await docker(engine, command);
}

async function docker({ socketPath }: Dockerd | ShoalNode, command: string): Promise<string> {
  const host = `unix://${socketPath}`;
  return outputOf(await runCommand(['docker', '-H', host, ...command.split(' ')], {}));
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  await eventually(what, async () => (await holds()) || undefined, 90_000);
}

/** Pushes an image with a layer of its own, removes the local copy, and returns its digest reference. */
async function push(tag: string, data = randomBytes(1_000_000), files = 0): Promise<string> {
  const container = await onEngine(`create ${testImage}`);
  await mkdir(`${folder}/${tag}`);
  for (let at = 0; at <= files; at++) await writeFile(`${folder}/${tag}/${at}`, at ? '' : data);
  await onEngine(`cp ${folder}/${tag} ${container}:/data`);
  await onEngine(`commit ${container} ${app}:${tag}`);
  await onEngine(`rm ${container}`);
  const digest = /(?<=digest: )sha256:\w+/.exec(await onEngine(`push ${app}:${tag}`))?.[0];
  await onEngine(`rmi ${app}:${tag}`);
  return `${app}@${digest}`;
}

async function startedContainer(name: string): Promise<string> {
  await shoal(`service create --name ${name} ${testImage}`);
  return await onEngine(`ps -q --filter name=^${name}.1`);
}

buildCacheSteps(() => ({ engine, node, disk: `${folder}/engine/data`, image: testImage }));

test('a log rotates, and `service logs` shows its end', { timeout: 120_000 }, async () => {
  const container = await startedContainer('noisy');
  const [pid = '', path = ''] = (
    await onEngine(`inspect -f {{.State.Pid}},{{.LogPath}} ${container}`)
  ).split(',');
  const flood = '(yes "$(printf %01000d 0)" | head -n 45000; echo last line) > "/proc/$1/fd/1"';
  await engine.exec('sh', ['-c', flood, 'flood', pid]);
  await until('the last line is logged', async () =>
    (await shoal('service logs --tail 1 noisy')).includes('last line'),
  );
  const { stdout } = await engine.exec('sh', ['-c', 'cat "$1"* | wc -c', 'size', path]);
  expect(Number(stdout)).toBeGreaterThan(19e6);
  expect(Number(stdout)).toBeLessThan(31e6);
  await shoal('service rm noisy');
});

test(
  'a full disk loses the unused images that Shoal pulled, and no others',
  { timeout: 300_000 },
  async () => {
    const images = new Map<string, string>();
    for (const tag of ['pinned', 'unpinned', 'own', 'tagged', 'previous', 'idle'])
      images.set(tag, await push(tag));
    await onEngine(`pull ${app}:own`);
    const ids = new Map<string, string>();
    for (const [tag, reference] of images) {
      const unpinned = tag === 'unpinned' ? '--no-resolve-image ' : '';
      await docker(node, `service create -q --name ${tag} ${unpinned}${app}:${tag}`);
      ids.set(await onEngine(`image inspect -f {{.Id}} ${reference}`), tag);
    }
    await onEngine(`tag ${images.get('tagged')} mine:1`);
    await shoal('service rm pinned unpinned own tagged');
    await shoal('service scale --detach idle=0 previous=0');
    await shoal(`service update --detach --image ${testImage} previous`);
    await until('no container is left', async () => (await onEngine('ps -aq')) === '');
    await node.end('SIGKILL');
    await node.start();

    const fill = 'fallocate -l "$(($(df --output=avail -B 1M "$1" | tail -1) - 30))M" "$1/filler"';
    await engine.exec('sh', ['-c', fill, 'fill', `${folder}/engine/data`]);
    await until('the scheduler avoids the node', async () =>
      (await node.shoal('explain', 'idle')).stdout.includes('the disk is nearly full on'),
    );
    const held = await onEngine('images -aq --no-trunc');
    expect([...ids].flatMap(([id, tag]) => (held.includes(id) ? [tag] : []))).toEqual([
      'own',
      'tagged',
      'previous',
      'idle',
    ]);
    expect((await readFile(node.logPath, 'utf8')).match(/removed an unused image/g)).toHaveLength(
      2,
    );
    expect((await node.shoal('status')).stdout).toMatch(/the disk that holds \S+ is nearly full/);
    await until('the managers have the warning', async () => {
      const summary = await engine.exec('curl', [
        '-s',
        '--unix-socket',
        node.socketPath,
        'http://localhost/shoal/summary',
      ]);
      return /"Nodes":.*is nearly full/.test(summary.stdout);
    });
    await shoal(`service create --name again ${app}:pinned`);

    expect(
      await node.shoal(
        'node',
        'update',
        '--label-add',
        'shoal.disk.threshold=most',
        engine.hostname,
      ),
    ).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('must be a percentage from 10 to 99, or off') as unknown,
    });
    await shoal(`node update --label-add shoal.disk.threshold=off ${engine.hostname}`);
    await until(
      'the node counts as before',
      async () => !(await shoal('explain idle')).includes('nearly full'),
    );
    await shoal('service rm again');
  },
);

diskUseSteps(() => ({ engine, node }));

/** Leaves 180 MB and 7,500 inodes of unused images on a disk that is 84 % full. */
async function age(): Promise<void> {
  const data = `${folder}/engine/data`;
  await engine.exec('rm', ['-f', `${data}/filler`]);
  for (const tag of ['a', 'b', 'c']) await shoal(`service create --name ${tag} ${app}:${tag}`);
  await shoal('service rm a b c');
  await until('no container is left', async () => (await onEngine('ps -aq')) === '');
  const fill = `set -- $(df --output=used,avail ${data} | tail -1); fallocate -l $(($2 - ($1 + $2) * 16 / 100))K ${data}/filler`;
  await engine.exec('sh', ['-c', fill]);
}

test(
  'an image that is larger than the rest of the disk is pulled, pushed, and loaded from its archive',
  { timeout: 600_000 },
  async () => {
    await engine.exec('rm', ['-f', `${folder}/engine/data/filler`]);
    // The threshold must not do the work.
    await shoal(`node update --label-add shoal.disk.threshold=99 ${engine.hostname}`);
    for (const tag of ['a', 'b', 'c']) await push(tag, Buffer.alloc(60e6, tag), 2500);
    // Its download is tiny, so only a failure shows its size.
    const large = await push('large', Buffer.alloc(75e6, 'large'));
    for (const image of [large, await push('many', randomBytes(1), 5500)]) {
      await age();
      await shoal(`service create --restart-condition none --name large ${image}`);
      expect(await shoal('service ps large')).not.toMatch(/Rejected|Failed/i);
      await shoal('service rm large');
      await until('no container is left', async () => (await onEngine('ps -aq')) === '');
      await onEngine(`rmi ${image}`);
    }

    await using laptop = await startDockerd({ prefersContainerd: true });
    await loadTestImage(laptop.socketPath);
    await writeFile(`${folder}/large/0`, randomBytes(70e6));
    await docker(laptop, `create --name large ${testImage}`);
    await docker(laptop, `cp ${folder}/large large:/data`);
    await docker(laptop, 'commit large large:1');
    await age();
    const env = {
      SHOAL_HOST: `unix://${node.socketPath}`,
      DOCKER_HOST: `unix://${laptop.socketPath}`,
    };
    outputOf(await runCommand([shoalProgram, 'push', 'large:1'], env));

    await engine.exec('rm', [`${folder}/engine/data/filler`]);
    await shoal('service create --restart-condition none --replicas 0 --name loaded large:1');
    await until('it is archived', async () =>
      /large:1.*archived a pushed image/.test(await readFile(node.logPath, 'utf8')),
    );
    await onEngine(`rmi -f ${(await onEngine('images -q shoal-pushed')).replaceAll('\n', ' ')}`);
    await age();
    await shoal('service scale loaded=1');
    expect(await shoal('service ps loaded')).not.toMatch(/Rejected|Failed/i);
    expect(await readFile(node.logPath, 'utf8')).toContain(
      'loaded a pushed image from its archive',
    );
    await shoal('service rm loaded');
  },
);

test("the engine's own log options stay", { timeout: 120_000 }, async () => {
  await engine.halt('SIGTERM');
  engineArgs.push('--log-opt', 'max-size=1m');
  await engine.start();
  const container = await startedContainer('quiet');
  expect(await onEngine(`inspect -f {{.HostConfig.LogConfig.Config}} ${container}`)).toBe(
    'map[max-size:1m]',
  );
});
