import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { imageDirectoryOf } from '../../../../../common/platform/engine/image-directory.ts';

test("the images are in the engine's root, or in that of its containerd", async () => {
  const root = await mkdtemp(`${tmpdir()}/shoal-images-`);
  onTestFinished(() => rm(root, { recursive: true }));
  const config = `${root}/config.toml`;
  const DriverStatus = [['driver-type', 'io.containerd.snapshotter.v1']];
  const at = async (Address: string): Promise<string> =>
    await imageDirectoryOf({ DockerRootDir: root, DriverStatus, Containerd: { Address } }, config);
  await mkdir(`${root}/containerd/daemon`, { recursive: true });
  expect(await imageDirectoryOf({ DockerRootDir: root }, config)).toBe(root);
  expect(await at('/var/run/docker/containerd/containerd.sock')).toBe(`${root}/containerd/daemon`);
  await writeFile(config, '#root = "/a"\n[plugins.x]\n  root = "/b"\n');
  expect(await at('/run/containerd/containerd.sock')).toBe('/var/lib/containerd');
  await writeFile(config, "version = 3\r\nroot = '/mnt/big disk'\r\n");
  expect(await at('/run/containerd/containerd.sock')).toBe('/mnt/big disk');
});
