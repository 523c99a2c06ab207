// The files of a volume on a local device, which the engine mounts only while a container uses it.
import { mkdir } from 'node:fs/promises';
import type { EngineVolume } from '../../../common/platform/engine/volume-client.ts';
import { runProgram } from '../../../common/platform/programs.ts';
import { boundPath } from '../../../common/pure/volumes/volume-options.ts';
import type { OpenDevice } from '../../../proto/ports/volume-host.ts';
import { explained, failedProgram } from './file-errors.ts';

/** A disk is mounted at `mountPoint`. Linux lets several mounts share one file system, so the engine's mount does not matter. */
export async function openDevice(
  { name, labels, options }: EngineVolume,
  mountPoint: string,
  signal: AbortSignal,
): Promise<OpenDevice> {
  const bound = boundPath(options);
  const unmount = async (): Promise<void> => {
    if (bound === '') await runProgram('umount', ['--lazy', mountPoint]).catch(() => undefined);
  };
  if (bound === '') {
    const { device = '', type = 'auto', o: flags = 'defaults' } = options;
    // An earlier daemon may have died with the disk mounted.
    await unmount();
    await explained(`mount volume ${name}`, mkdir(mountPoint, { recursive: true, mode: 0o700 }));
    const args = ['--internal-only', '-t', type, '-o', flags, device, mountPoint];
    await runProgram('mount', args, { signal }).catch(failedProgram(`mount volume ${name}`));
  }
  const volume = { name, labels, directory: bound || mountPoint, record: undefined };
  return { ...volume, isEmpty: false, isDevice: true, [Symbol.asyncDispose]: unmount };
}
