// The engine's volume of a pair binds the symbolic link `shoal/pairs/NAME` of the engine's root.
// The engine cannot change a volume that a container names, but the link can lead to another copy, or to none.
import { mkdir, readdir, readlink, symlink, unlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { EngineVolume } from '../../../../common/platform/engine/volume-client.ts';
import { syncDirectory } from '../../../../common/platform/host-files.ts';
import { unless } from '../file-errors.ts';

const noLink = ['ENOENT', 'ENOTDIR', 'EINVAL', 'EACCES', 'EPERM'];

export function linkPath(root: string, name: string): string {
  return join(root, 'shoal/pairs', name);
}

/** The text of this link is the id of the exposed copy. A former copy of the pair has the same directory. */
export function copyLinkPath(root: string, name: string): string {
  return join(root, 'shoal/pair-copies', name);
}

export async function linkedNames(root: string): Promise<readonly string[]> {
  return (await unless(noLink, readdir(linkPath(root, '')))) ?? [];
}

export function targetOf(link: string): Promise<string | undefined> {
  return unless(noLink, readlink(link));
}

export async function setLink(link: string, target: string): Promise<void> {
  if ((await targetOf(link)) === target) return;
  await mkdir(dirname(link), { recursive: true, mode: 0o700 });
  await removeLink(link);
  await symlink(target, link);
  await syncDirectory(dirname(link));
}

export async function removeLink(link: string): Promise<void> {
  await unless(
    ['ENOENT'],
    unlink(link).then(() => syncDirectory(dirname(link))),
  );
}

/** The link through which the volume leads to a pair: as its device, or in the place of its `_data`. */
export async function linkOf(volume: EngineVolume): Promise<string | undefined> {
  const { driver, mountpoint, options } = volume;
  if (driver !== 'local') return undefined;
  const link = ownLink(volume);
  const source = options['device'] ?? (await targetOf(mountpoint).catch(() => undefined));
  return source === link ? link : undefined;
}

export function bindsLink(volume: EngineVolume): boolean {
  return volume.driver === 'local' && volume.options['device'] === ownLink(volume);
}

function ownLink({ name, mountpoint }: EngineVolume): string {
  return linkPath(join(mountpoint, '../../..'), name);
}
