/** Two-stage builds on a node whose engine has a small disk. The steps run in order. */
import * as fs from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';

import { outputOf, runCommand } from './lib/clients.ts';
import { sourceProgram } from './lib/shoal-node.ts';

const slow = { timeout: 180_000 };

function projectOn({ engine, node, disk, image }) {
  const directory = join(dirname(engine.socketPath), 'project');
  const shell = async (script) => (await engine.exec('sh', ['-c', script, 'sh', disk])).stdout;
  const df = async (field) =>
    parseInt(await shell(`df --output=${field} -B 1M "$1" | tail -1`), 10);
  // Debian's client has BuildKit built in; later ones need the buildx plugin.
  const path = 'PATH=/usr/bin';
  const main = join(dirname(sourceProgram), 'main.ts');
  const deploy = async ({ kit, version, megabytes, isLocal = false }) => {
    await fs.mkdir(directory, { recursive: true });
    await fs.copyFile('/bin/busybox', join(directory, 'busybox'));
    await fs.writeFile(
      join(directory, 'compose.yaml'),
      'services: { app: { build: ., deploy: { replicas: 0 } } }',
    );
    const script = `/busybox dd if=/dev/zero of=/objects bs=1M count=${megabytes} && echo ${kit} ${version} $RANDOM >/out`;
    await fs.writeFile(
      join(directory, 'Dockerfile'),
      `FROM ${image} AS build\nCOPY busybox /\nRUN ["/busybox", "sh", "-c", "${script}"]\nFROM ${image}\nCOPY --from=build /out /\n`,
    );
    const args = ['deploy', 'built', '--verbose', '--project-directory', directory];
    const result = await runCommand(['env', path, process.execPath, main, ...args], {
      SHOAL_HOST: `unix://${node.socketPath}`,
      DOCKER_HOST: `unix://${isLocal ? engine.socketPath : `${directory}/none.sock`}`,
      DOCKER_CONFIG: dirname(directory),
      DOCKER_BUILDKIT: kit,
    });
    return outputOf(result) + result.stderr;
  };
  return { shell, df, deploy };
}

export function buildCacheSteps(host) {
  test.for(['0', '1'])('builds make room for themselves, DOCKER_BUILDKIT=%s', slow, async (kit) => {
    const { df, deploy } = projectOn(host());
    // The classic builder copies each layer once.
    const megabytes = Math.floor((await df('size')) * (kit === '0' ? 0.33 : 0.5));
    await deploy({ kit, version: 1, megabytes, isLocal: true });
    await deploy({ kit, version: 2, megabytes });
    expect(await df('pcent')).toBeLessThanOrEqual(85);
  });

  test(
    'a restarted node frees the cache of a full disk, and needs no new build',
    slow,
    async () => {
      const { shell, df, deploy } = projectOn(host());
      const build = { kit: '1', version: 3, megabytes: Math.floor((await df('size')) * 0.4) };
      await shell(`docker -H unix://${host().engine.socketPath} builder prune -af`);
      await deploy(build);
      await host().node.end('SIGKILL');
      await shell(`fallocate -l ${(await df('avail')) - 10}M "$1/filler"`);
      await host().node.start();
      await expect.poll(() => df('pcent'), { timeout: 30_000, interval: 500 }).toBeLessThan(85);
      await shell('rm "$1/filler"');
      await expect.poll(() => deploy(build), { timeout: 60_000 }).toContain('skipping the build');
    },
  );
}
