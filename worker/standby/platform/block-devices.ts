// The loop and device-mapper devices between a copy's files and DRBD.
import { readdir, stat } from 'node:fs/promises';
import type { Clock } from '../../../common/ports/clock.ts';
import { refused } from '../../../common/pure/errors.ts';
import { readText } from './run-files.ts';
import { runTool } from './tools.ts';

/** @param device a name in /sys/block */
export async function deviceBytes(device: string): Promise<number> {
  return Number(await readText(`/sys/block/${device}/size`)) * 512;
}

async function findDevice(
  prefix: string,
  attribute: string,
  matches: (value: string) => boolean,
): Promise<string | undefined> {
  const devices = (await readdir('/sys/block')).filter((name) => name.startsWith(prefix));
  const values = await Promise.all(
    devices.map((name) => readText(`/sys/block/${name}/${attribute}`)),
  );
  return devices[values.findIndex(matches)];
}

/** The kernel has resolved the links in the path, so only the copy's id and the file's name are compared. */
function findLoop(file: string): Promise<string | undefined> {
  const end = `/${file.split('/').slice(-2).join('/')}`;
  return findDevice('loop', 'loop/backing_file', (path) => path.endsWith(end));
}

/**
 * Returns the path of the file's loop device, which it sets up if there is none. Sectors have 4 KiB
 * on every node: direct I/O needs at least the disk's size, and both copies need the same.
 */
export async function attachLoop(file: string, signal: AbortSignal): Promise<string> {
  const args = ['--find', '--show', '--sector-size=4096', '--direct-io=on', file];
  const loop =
    (await findLoop(file)) ?? (await runTool('losetup', args, signal)).slice('/dev/'.length);
  // The kernel falls back to the page cache silently, where DRBD can deadlock under memory pressure.
  if ((await readText(`/sys/block/${loop}/loop/dio`)) === '1') return `/dev/${loop}`;
  await runTool('losetup', ['--detach', `/dev/${loop}`], signal);
  throw refused(
    `the file system of ${file} offers no direct I/O: use ext4 or XFS, without data=journal or file encryption`,
  );
}

/** Creates the linear device `name` over the whole image. An existing device keeps its table. */
export async function mapImage(name: string, image: string, signal: AbortSignal): Promise<void> {
  if ((await findDevice('dm-', 'dm/name', (each) => each === name)) !== undefined) return;
  await runTool('dmsetup', ['create', name, '--table', await linearTable(image, signal)], signal);
}

/** Extends the device `name`, if it exists, over an enlarged image. */
export async function remapImage(name: string, image: string, signal: AbortSignal): Promise<void> {
  const device = await findDevice('dm-', 'dm/name', (each) => each === name);
  if (device === undefined || (await deviceBytes(device)) >= (await stat(image)).size) return;
  await runTool('dmsetup', ['reload', name, '--table', await linearTable(image, signal)], signal);
  // This one call suspends, swaps the table and resumes, so a killed daemon leaves nothing suspended.
  await runTool('dmsetup', ['resume', '--nolockfs', name], signal);
}

async function linearTable(image: string, signal: AbortSignal): Promise<string> {
  const { size } = await stat(image);
  const loop = await attachLoop(image, signal);
  if ((await deviceBytes(loop.slice('/dev/'.length))) < size)
    await runTool('losetup', ['--set-capacity', loop], signal);
  return `0 ${size / 512} linear ${loop} 0`;
}

/** Waits while the device `name` has writes in flight and completes none. */
export async function untilWritesFlow(
  name: string,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const device = await findDevice('dm-', 'dm/name', (each) => each === name);
  const read = async (file: string, field: number): Promise<number> =>
    Number((await readText(`/sys/block/${device}/${file}`)).split(/\s+/)[field] ?? 0);
  const completed = await read('stat', 4);
  while ((await read('inflight', 1)) > 0 && (await read('stat', 4)) === completed)
    await clock.sleep(10, signal);
}
