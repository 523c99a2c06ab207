// The user's machine, as the CLI's ports show it.
import { hash } from 'node:crypto';
import { posix } from 'node:path';

import { sha256 } from '../../../common/platform/engine/layer-digest.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { MemoryDisk } from '../../lib/fakes/memory-disk.ts';
import { LayerDirectory } from '../../../common/platform/layer-directory.ts';
import type { DockerHost } from '../../../cli/commands/images/build/host.ts';
import type { ProjectDisk } from '../../../cli/compose/paths/disk.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { notFaked } from '../../lib/fakes/not-faked.ts';
import { treeOf } from '../../lib/trees.ts';
import type { Session } from '../../walk/cluster.ts';
import { engineApi } from './api.ts';
import type { BuiltImages } from './built-images.ts';
import { streamOf, uncompressed } from './shipping.ts';

const directory = '/project';

/** The project lies outside git. The laptop has no `docker` program, so builds use the Engine API. */
export function projectPorts(
  { file = '', files }: Session,
  engine: BuiltImages | undefined,
): object {
  const disk = diskOf({ ...files, 'compose.yaml': file });
  const docker: DockerHost = {
    openEngine: async () => engine && engineApi(engine),
    openLayerFiles: async () =>
      Object.assign(
        new LayerDirectory(new MemoryDisk({ random: seededRandom(1) }), '/layers', uncompressed),
        {
          [Symbol.asyncDispose]: async () => undefined,
        },
      ),
    digest: sha256,
    run: undefined,
    logins: () => '',
    login: async () => undefined,
    hashFile: notFaked('hashFile'),
    readChunks: (path) => streamOf([disk.read(path)]),
  };
  const isFile = (path: string) => disk.status(path)?.kind === 'file';
  const host = { directory, variable: () => undefined, isFile, read: (path) => disk.read(path) };
  return { host, disk, docker, archives: {} };
}

function diskOf(files: Readonly<Record<string, string>>): ProjectDisk {
  const entries = new Map(
    treeOf(files).entries.map((one) => [posix.join(directory, one.path), one]),
  );
  const at = (path: string) => entries.get(posix.resolve(path));
  return {
    status: (path) => {
      const { kind, mode, data } = at(path) ?? {};
      return kind && { kind, mode, uid: 1000, gid: 1000, size: data.length };
    },
    list: (path) =>
      [...entries.keys()]
        .filter((one) => posix.dirname(one) === posix.resolve(path))
        .map((one) => posix.basename(one)),
    read: (path) => {
      if (at(path) === undefined) throw new ShoalError('notFound', `${path}: no such file`);
      return at(path).data;
    },
    readLink: notFaked('readLink'),
    realPath: (path) => at(path) && posix.resolve(path),
    git: () => ({ tracked: [], ignored: [] }),
    origin: () => undefined,
    umask: () => 0o022,
    sha256: (bytes) => hash('sha256', bytes),
  };
}
