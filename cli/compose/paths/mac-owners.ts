// Docker on a Mac lets every user of a container use a mounted file, whatever its owner and mode. Linux does not.
import { isFinderFile } from '../../../common/pure/stacks/finder-files.ts';
import type { FileStatus, ProjectDisk } from './disk.ts';
import type { PathScope } from './memory.ts';
import type { Use } from './uses.ts';

/** Files that their programs refuse if others may read them. */
const mustStayPrivate =
  /\/(?:acme\.json|\.pgpass|\.erlang\.cookie|\.ssh|authorized_keys|id_(?:rsa|ecdsa|ed25519)|ssh_host_\w+_key)$|\/\.ssh\//;

interface MountedSource {
  readonly source: string;
  readonly uses: readonly Use[];
  readonly isData: boolean;
}

/** Gives a file to the user that all its services name by number. Otherwise everyone may read it, and also write it if it is data. */
export function usableStatus(
  { project }: PathScope,
  { source, uses, isData }: MountedSource,
  status: FileStatus,
): FileStatus {
  const services = project.declaredServices ?? project.model.services;
  const [user = '', ...others] = new Set(uses.map(({ service }) => services[service]?.user));
  const ids = /^(\d{1,9})(?::(\d{1,9}))?$/.exec(user.replaceAll('root', '0'));
  if (ids !== null && others.length === 0)
    return { ...status, uid: Number(ids[1]), gid: Number(ids[2] ?? 0) };
  const shared = mustStayPrivate.test(source) ? 0 : (status.mode >> 6) & (isData ? 0o7 : 0o5);
  // The set-user-ID bit must not come to mean root.
  return { ...status, uid: 0, gid: 0, mode: (status.mode & 0o1777) | (shared * 0o11) };
}

/**
 * The disk with `usableStatus` applied, if a Mac decides the path's owners. The stack remembers that, so a teammate on Linux ships the same files.
 * Undefined for other paths, which include those that a Linux user other than root has deployed first.
 */
export function withMacOwners(scope: PathScope, mounted: MountedSource): ProjectDisk | undefined {
  const { project, disk, memory } = scope;
  const { source, uses, isData } = mounted;
  const isFirst = disk.isMac === true && !/^[1-9]/.test(memory.get(source, 'checkout') ?? '');
  if (!isFirst && memory.get(source, 'system') !== 'mac') return undefined;
  memory.set(source, 'system', 'mac');
  const own = disk.status(disk.realPath(project.directory) ?? project.directory);
  const real = disk.realPath(source) ?? source;
  let isReported = false;
  return {
    ...disk,
    list: (path) => disk.list(path).filter((name) => !isFinderFile(name)),
    status: (path) => {
      const local = disk.status(path);
      if (local === undefined || local.kind === 'link' || local.uid !== own?.uid) return local;
      const status = usableStatus(scope, { ...mounted, source: path }, local);
      if (!isReported && !isData && status.mode !== local.mode) {
        isReported = true;
        uses[0]?.place.changed(
          `${memory.shown(source + path.slice(real.length))} has the mode ${local.mode.toString(8)} here and gets ${status.mode.toString(8)}, so that every user of the container can read it, as on a Mac; to keep the mode, give the service a numeric "user"`,
        );
      }
      return status;
    },
  };
}

/** Says what an upload of data from a Mac does to its permissions. Data that is too large for a tree is sent by tar, unchanged. */
export function reportMacData(scope: PathScope, mounted: MountedSource, isLarge: boolean): void {
  const { disk, memory } = scope;
  const [use] = mounted.uses;
  const local = disk.status(disk.realPath(mounted.source) ?? mounted.source);
  if (disk.isMac !== true || use === undefined || local === undefined) return;
  const path = memory.shown(mounted.source);
  if (isLarge)
    use.place.changed(
      `${path} keeps its owner ${local.uid}, which only a Mac ignores; unless the service starts as root, run here first: chmod -R a+rwX ${JSON.stringify(path)}`,
    );
  else if (usableStatus(scope, mounted, local).mode !== local.mode)
    use.place.changed(
      `every user of the container can read and write ${path}, as on a Mac; to keep its modes, give the service a numeric "user"`,
    );
}
