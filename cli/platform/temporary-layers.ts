import { LayerDirectory, type LayerDisk } from '../../common/platform/layer-directory.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import type { DockerHost } from '../commands/images/build/host.ts';

const { existsSync, statSync, promises: fs } = process.getBuiltinModule('node:fs');

/** The files of a killed command go at this age. */
const staleMs = 86_400_000;

export async function openLayerFiles(): ReturnType<DockerHost['openLayerFiles']> {
  const parent = process.getBuiltinModule('node:os').tmpdir();
  const path = await fs.mkdtemp(`${parent}/shoal-layers-`).catch(() => undefined);
  if (path === undefined) return undefined;
  const own = await fs.lstat(path);
  const names = await fs.readdir(parent).catch(() => []);
  const remove = (one = path): Promise<void> => fs.rm(one, { recursive: true }).catch(() => {});
  for (const name of names.filter((one) => /^shoal-layers-\w{6}$/.test(one))) {
    const old = await fs.lstat(`${parent}/${name}`).catch(() => own);
    if (old.uid === own.uid && own.mtimeMs - old.mtimeMs > staleMs)
      await remove(`${parent}/${name}`);
  }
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
