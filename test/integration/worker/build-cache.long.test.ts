/** Shows which of BuildKit's records a real engine gives up, and when that frees their files. */
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { NodeClock } from '../../../common/platform/clock.ts';
import { NodeDisk } from '../../../common/platform/disk.ts';
import { EngineClient } from '../../../common/platform/engine/client.ts';
import { BuildCache } from '../../../worker/disk/build-cache.ts';
import { hasContainerdStore, startDockerd } from '../lib/dockerd.ts';

test.for(hasContainerdStore ? [false, true] : [false])(
  'old records go first, and shared ones with their image (containerd: %s)',
  { timeout: 120_000 },
  async (prefersContainerd, { signal }) => {
    await using engine = await startDockerd({ prefersContainerd });
    await using client = new EngineClient(engine.socketPath);
    const store = client.imageStore;
    const directory = dirname(engine.socketPath);
    const build = async (name) => {
      const context = `${directory}/${name}`;
      await fs.mkdir(context);
      await fs.writeFile(`${context}/data`, randomBytes(1e6));
      await fs.writeFile(
        `${context}/Dockerfile`,
        `FROM scratch\nCOPY data /${name}.stage\nFROM scratch\nCOPY --from=0 /${name}.stage /${name}.result\n`,
      );
      // Debian's client has BuildKit built in; later ones need the buildx plugin.
      const docker = [
        'DOCKER_BUILDKIT=1',
        `DOCKER_CONFIG=${directory}`,
        '/usr/bin/docker',
        `-H=unix://${engine.socketPath}`,
      ];
      await engine.exec('env', [...docker, 'build', '-t', name, context]);
    };
    const files = async () => {
      const { stdout } = await engine.exec('sh', ['-c', 'find "$0" || :', `${directory}/data`]);
      return [...new Set(stdout.match(/\w+\.(?:stage|result)$/gm))].toSorted();
    };
    const until = (file) => ({
      holds: async () => true,
      missing: async () => ((await files()).includes(file) ? { bytes: 1, inodes: 0 } : undefined),
    });
    await build('old');
    await sleep(10_000);
    await build('new');
    const cache = new BuildCache({
      store,
      directory,
      disk: new NodeDisk(),
      clock: new NodeClock(),
    });
    cache.deploys.set('one', { isBuilding: false });
    const sizes = await Promise.all([1, 2, 3].map(() => cache.measure(until(''), signal)));
    expect(Math.min(...sizes.map(({ bytes }) => bytes))).toBeGreaterThanOrEqual(2e6);
    await cache.free(until('old.stage'), signal);
    expect(await files()).toEqual(['new.result', 'new.stage', 'old.result']);
    await cache.free(until('old.result'), signal);
    expect(await files()).toEqual(['new.result', 'old.result']);
    expect((await cache.measure(until(''), signal)).bytes).toBeLessThan(1e5);
    const images = { kind: 'images', measure() {}, free: () => store.remove('old', signal) };
    await cache.after(images).free(until('old.result'), signal);
    expect(await files()).toEqual(['new.result']);
    await build('last');
    await store.pruneBuildCache(0, signal);
    expect(await files()).toEqual(['last.result', 'new.result']);
  },
);
