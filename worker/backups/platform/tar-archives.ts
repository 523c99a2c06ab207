import { chmod, chown, mkdir, opendir, stat } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { readSubordinateIds } from '../../../common/platform/subordinate-ids.ts';
import {
  containerIdOf,
  hostIdOf,
  type RemappedRoot,
} from '../../../common/pure/volumes/id-mapping.ts';
import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import { tarAttributes, tarPipe } from '../../../common/pure/volumes/tar-options.ts';
import type { Archives, Unpacking } from '../port.ts';
import { readBatches, writeBatched } from '../../volumes/platform/batched-pipes.ts';
import {
  ConfinedProcess,
  systemEnv as env,
  type ProcessEnd,
} from '../../volumes/platform/confined-process.ts';
import { requireVisible } from '../../volumes/platform/engine-volume-host.ts';
import { withOwners, type IdMap } from './tar-owners.ts';
import { treeEntries } from './tree-entries.ts';

const script = 'exec tar "$@"';
/** tar accepts an archive that is cut between two entries. With these options it reads all input, and prints where it found zeros. */
const showEnd = ['--ignore-zeros', '--block-number'];
const endOfOutput = /block (\d+): \*\* Block of NULs \*\*\nblock (\d+): \*\* End of File \*\*\n$/;
const dropPrivileges = String.raw`exec find . \( -type b -o -type c \) -delete -o -type f -perm /6000 -exec chmod ug-s {} +`;

/** Runs GNU tar in a process that sees only one directory. */
export class TarArchives implements Archives {
  async unpack(unpacking: Unpacking, signal: AbortSignal): Promise<string> {
    const directory = join(unpacking.target, 'data');
    // These apply if the archive has no entry for its root.
    const { uid, gid, mode } = await stat(requireVisible(unpacking.volume).directory);
    await mkdir(directory);
    await chown(directory, uid, gid);
    await chmod(directory, mode);
    await extract(directory, unpacking, signal);
    if (!unpacking.keepsPrivileges) {
      const command = { directory, access: 'rw', script: dropPrivileges, args: [], env } as const;
      await using find = new ConfinedProcess(command, signal);
      const end = await find.ended();
      if (end.exitCode !== 0) throw new ShoalError('storageFailed', reasonOf(end));
    }
    await using entries = await opendir(directory);
    const first = await entries.read();
    const second = await entries.read();
    // `tar -c` writes a valid empty archive when it finds none of its arguments.
    if (first === null) throw invalid('there are no files to import');
    return second === null && first.isDirectory() ? first.name : '';
  }

  readonly entries: Archives['entries'] = treeEntries;

  async pack(
    { directory, root, path }: Parameters<Archives['pack']>[0],
    write: (bytes: Uint8Array) => Promise<void>,
    signal: AbortSignal,
  ): Promise<boolean> {
    const quiet = '--warning=none';
    const top = ['--no-unquote', path ? `./${path}` : '.'];
    const args = ['-c', ...tarPipe, ...tarAttributes, '--format=posix', '--sparse', quiet, ...top];
    const map = root && (await idMaps(root)).toContainer;
    await using tar = new ConfinedProcess({ directory, access: 'ro', script, args, env }, signal);
    const archive = readBatches(tar.pipe(1));
    for await (const bytes of map ? withOwners(archive, map) : archive) await write(bytes);
    const end = await tar.ended();
    // The programs that confine tar also exit with 1, but they print why.
    if (end.exitCode === 1 && end.errors.length === 0) return false;
    if (end.exitCode === 0) return true;
    throw new ShoalError('storageFailed', `cannot read the volume: ${reasonOf(end)}`);
  }
}

async function extract(
  directory: string,
  { archive: given, keepsPrivileges, root }: Unpacking,
  signal: AbortSignal,
): Promise<void> {
  const archive = root ? withOwners(given, (await idMaps(root)).toHost) : given;
  const quiet = ['--warning=no-timestamp', '--warning=no-unknown-keyword'];
  const args = [
    '-xpB',
    ...tarPipe,
    ...showEnd,
    ...quiet,
    ...(keepsPrivileges ? tarAttributes : []),
  ];
  await using tar = new ConfinedProcess({ directory, access: 'rw', script, args, env }, signal);
  let output = '';
  tar.pipe(1).on('data', (bytes: Buffer) => (output = (output + bytes.toString()).slice(-200)));
  // tar goes on after a failed write, and would keep the disk full until the archive ends.
  const checkSpace = (): void => {
    if (
      /: (?:No space left on device|Disk quota exceeded|Wrote only \d+ of \d+ bytes)$/m.test(
        tar.errorText,
      )
    )
      throw new ShoalError('diskFull', 'the disk is full');
  };
  const ended = tar.ended();
  await Promise.race([feed(archive, tar.pipe(0), checkSpace), ended]);
  const end = await ended;
  checkSpace();
  if (/not look like a tar archive|Archive is compressed/.test(tar.errorText))
    throw invalid('the input is not a tar archive');
  if (end.exitCode !== 0 && !tar.errorText.includes('Unexpected EOF'))
    throw invalid(`cannot unpack the archive: ${reasonOf(end)}`);
  const [, zeros, last] = endOfOutput.exec(output) ?? [];
  if (end.exitCode !== 0 || Number(zeros) + 1 !== Number(last))
    throw invalid('the archive is incomplete: its end is missing');
}

/** An id that only the other side has stays: releases before 0.7.0 imported and exported owners as they were. */
async function idMaps(root: RemappedRoot): Promise<Record<'toHost' | 'toContainer', IdMap>> {
  const [uid, gid] = await readSubordinateIds();
  const ranges = { uid, gid };
  return {
    toContainer: (id, kind) => containerIdOf(id, root[kind], ranges[kind]) ?? id,
    toHost: (id, kind) => {
      const mapped = hostIdOf(id, root[kind], ranges[kind]);
      if (mapped !== undefined) return mapped;
      if (containerIdOf(id, root[kind], ranges[kind]) !== undefined) return id;
      throw invalid(
        `the engine's userns-remap does not map the ${kind} ${id}, so no container could own such a file: give the files another owner, as "tar --owner=0 --group=0" does`,
      );
    },
  };
}

/** Leaves `input` open after a failure, so that tar cannot succeed. */
async function feed(
  archive: Unpacking['archive'],
  input: Socket,
  check: () => void,
): Promise<void> {
  for await (const bytes of archive) {
    check();
    if (input.destroyed) return;
    await writeBatched(input, bytes);
  }
  input.end();
}

function reasonOf({ errors }: ProcessEnd): string {
  return errors.find((line) => !line.includes('Removing leading')) ?? 'the process was killed';
}
