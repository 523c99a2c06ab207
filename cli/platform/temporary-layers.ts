import { LayerDirectory, type LayerDisk } from '../../common/platform/layer-directory.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import type { DockerHost } from '../commands/image/build/host.ts';

const { existsSync, statSync, promises: fs } = process.getBuiltinModule('node:fs');

export async function openLayerFiles(): ReturnType<DockerHost['openLayerFiles']> {
  const prefix = `${process.getBuiltinModule('node:os').tmpdir()}/shoal-layers-`;
  const path = await fs.mkdtemp(prefix).catch(() => undefined);
  if (path === undefined) return undefined;
  const remove = (): Promise<void> => fs.rm(path, { recursive: true, force: true });
  return Object.assign(new LayerDirectory(disk, path), { [Symbol.asyncDispose]: remove });
}

/** Works on every system, and flushes nothing. */
const disk: LayerDisk = {
  exists: (path) => Promise.resolve(existsSync(path)),
  makeDirectory: (path) => fs.mkdir(path, 0o700).catch(failed),
  rename: (from, to) => fs.rename(from, to).catch(failed),
  remove: (path) => fs.rm(path, { force: true }).catch(failed),
  list: async (path) =>
    (await fs.readdir(path).catch(failed)).map((name) => {
      const bytes = statSync(`${path}/${name}`, { throwIfNoEntry: false })?.size ?? 0;
      return { name, kind: 'file', bytes };
    }),
  open: async (path, mode) => {
    const file = await fs.open(path, mode === 'read' ? 'r' : 'ax').catch(failed);
    return {
      read: async (position, length) => {
        const read = await file.read(new Uint8Array(length), { position }).catch(failed);
        return read.buffer.subarray(0, read.bytesRead);
      },
      write: (_end, bytes) => file.appendFile(bytes).catch(failed),
      sync: () => Promise.resolve(),
      [Symbol.asyncDispose]: () => file.close(),
    };
  },
};

function failed(cause: unknown): never {
  throw new ShoalError('storageFailed', `cannot use TMPDIR: ${String(cause)}`, { cause });
}
