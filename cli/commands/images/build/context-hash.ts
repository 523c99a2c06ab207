import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import type { TarEntry } from '../../../../common/run/image-archive/tar.ts';
import type { ProjectDisk } from '../../../compose/paths/disk.ts';
import { printable } from '../../../render/text.ts';
import { CliError } from '../../context.ts';
import type { DockerHost } from './host.ts';

/** A larger context probably holds data that the build never reads. */
const maxContextBytes = 2 ** 31;
/** A file of up to this size is read at once, without a stream. */
const smallFileBytes = 2 ** 20;

export interface ContextHash {
  /** Covers names, contents, link targets, the executable bit, `grantedBits` and `chosenMode`. */
  readonly content: string;
  /** Covers which files and directories other users may not read. Empty if there are none. */
  readonly access: string;
  /** True if others may read all of them or none, which is what a umask does. */
  readonly isUniform: boolean;
}

/** @throws CliError or ShoalError if the files cannot be read */
export async function hashContext(
  { disk, docker }: { readonly disk: ProjectDisk; readonly docker: DockerHost },
  { directory, entries }: { readonly directory: string; readonly entries: readonly TarEntry[] },
  signal: AbortSignal,
): Promise<ContextHash> {
  if (entries.reduce((sum, { size }) => sum + size, 0) > maxContextBytes)
    throw new CliError(
      `${printable(directory)} has more than ${humanBytes(maxContextBytes)} that .dockerignore does not name`,
    );
  const hashFile = async (path: string, size: number): Promise<string> =>
    size <= smallFileBytes ? disk.sha256(disk.read(path)) : await docker.hashFile(path);
  const lines = [] as string[];
  const closed = [] as string[];
  const umask = disk.umask();
  for (const { name, type, link, size, mode = 0 } of entries) {
    signal.throwIfAborted();
    const isFile = type === '0';
    const content = isFile ? await hashFile(`${directory}/${name}`, size) : link;
    const isProgram = isFile && (mode & 0o100) !== 0;
    const modes = [isProgram, grantedBits(type, mode), chosenMode(type, mode, umask)];
    // macOS may list a name in its decomposed form.
    lines.push(JSON.stringify([name.normalize(), type, content, modes]));
    const open = isFile && !isProgram ? 0o004 : 0o005;
    if (link === '' && (mode & open) !== open) closed.push(`${name.normalize()} ${mode & 0o055}`);
  }
  const hash = (all: readonly string[]): string =>
    disk.sha256(new TextEncoder().encode(all.toSorted().join('\0')));
  return {
    content: hash(lines),
    access: closed.length === 0 ? '' : hash(closed),
    isUniform: [0, entries.filter(({ link }) => link === '').length].includes(closed.length),
  };
}

/** The permissions of an entry, unless they are those of a fresh clone. So `chmod` is a change, and a teammate's umask is not. */
function chosenMode(type: TarEntry['type'], mode: number, umask: number): number | undefined {
  const cloned = (type === '5' || (mode & 0o100) !== 0 ? 0o777 : 0o666) & ~umask;
  return type === '2' || (mode & 0o777) === cloned ? undefined : mode & 0o777;
}

/** The mode bits that a usual clone lacks: write access for others, sticky and set-ID. A directory may inherit set-group-ID. */
function grantedBits(type: TarEntry['type'], mode: number): number {
  if (type === '0') return mode & 0o6002;
  return type === '5' ? mode & 0o1002 : 0;
}
