import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { listOf, member, textOf } from './parse.ts';

const systemContainerd = /^(?:unix:\/\/)?(?:\/var)?\/run\/containerd\/containerd\.sock$/;

/**
 * Returns the directory that holds the engine's images, given the body of `/info`. With the containerd image store that is
 * containerd's root, which `/info` does not name.
 */
export async function imageDirectoryOf(
  info: unknown,
  configPath: string = '/etc/containerd/config.toml',
): Promise<string> {
  const root = textOf(info, 'DockerRootDir');
  if (!JSON.stringify(listOf(info, 'DriverStatus')).includes('io.containerd.snapshotter'))
    return root;
  // An engine that starts a containerd of its own gives it this root. Engines before 27 do not report the address.
  const own = `${root}/containerd/daemon`;
  if (!systemContainerd.test(textOf(member(info, 'Containerd'), 'Address')) && existsSync(own))
    return own;
  const config = await readFile(configPath, 'utf8').catch(() => '');
  const [topLevel = ''] = config.split(/^\s*\[/m);
  return /^\s*root\s*=\s*["']([^"']+)["']/m.exec(topLevel)?.[1] ?? '/var/lib/containerd';
}
