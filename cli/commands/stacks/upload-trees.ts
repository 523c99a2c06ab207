import type { ProjectPath } from '../../compose/paths/project-paths.ts';
import { DaemonError, type CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { lostData } from '../../compose/paths/classify.ts';
import { pathVolumeName } from '../../compose/translate/names.ts';
import type { ProjectDisk } from '../../compose/paths/disk.ts';
import type { PackedTree } from '../../compose/paths/pack.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import {
  chunkId,
  chunksOf,
  encodePatch,
  minPatchedBytes,
} from '../../../common/pure/stacks/tree-patch.ts';

interface Upload {
  readonly stack: string;
  readonly paths: readonly ProjectPath[];
  readonly disk: ProjectDisk;
}

/**
 * Uploads the trees that the cluster lacks, and records the tree of each data path as the seed of
 * its volume. The caller passes only the data that the user has agreed to upload.
 *
 * @param uploading is called before each upload
 * @throws DaemonError 409 if the volume of a data path already has data
 */
export async function uploadTrees(
  context: CommandContext,
  { stack, paths, disk }: Upload,
  uploading: (path: ProjectPath) => void,
  signal: AbortSignal,
): Promise<void> {
  const Hashes = paths.flatMap(({ tree }) => tree?.hash ?? []);
  if (Hashes.length === 0) return;
  const lacking = await callRoute(
    context,
    'POST /shoal/trees/missing',
    { body: { Hashes } },
    signal,
  );
  const missing = new Set(lacking.Hashes);
  for (const path of paths) {
    const { tree, volume, pathClass } = path;
    if (tree === undefined) continue;
    const { hash, archive } = tree;
    if (missing.delete(hash)) {
      uploading(path);
      if (!(await uploadPatch(context, { stack, paths, disk }, tree, signal)))
        await callRoute(context, 'POST /shoal/trees/:hash/upload', { hash, body: archive }, signal);
    }
    if (pathClass === 'data' && volume !== undefined)
      await callRoute(
        context,
        'POST /shoal/seeds',
        { body: { Volume: volume, Hash: hash, Stack: stack } },
        signal,
      );
  }
}

/** Sends the smallest patch to a tree that this deploy replaces. Returns false if there is none, or the manager has lost that tree. */
async function uploadPatch(
  context: CommandContext,
  { stack: name, paths, disk }: Upload,
  { hash, archive }: PackedTree,
  signal: AbortSignal,
): Promise<boolean> {
  if (archive.length < minPatchedBytes) return false;
  try {
    const { Trees } = await callRoute(context, 'GET /shoal/stacks/:name/paths', { name }, signal);
    let own: string[] | undefined;
    let body = archive;
    for (const base of new Set(Trees)) {
      if (paths.some(({ tree }) => tree?.hash === base)) continue;
      const known = await callRoute(
        context,
        'GET /shoal/trees/:hash/chunks',
        { hash: base },
        signal,
      );
      own ??= Array.from(chunksOf(archive), (one) => chunkId(one, disk.sha256(one)));
      const patch = concatBytes(encodePatch(archive, own, known, base));
      if (patch.length < body.length) body = patch;
    }
    if (body === archive) return false;
    await callRoute(context, 'POST /shoal/trees/:hash/upload', { hash, body }, signal);
    return true;
  } catch (error) {
    if (error instanceof DaemonError) return false;
    throw error;
  }
}

/** Marks the data paths of a stack whose pending seed no manager has any more, so that they are uploaded again. */
export async function withLostData(
  context: CommandContext,
  stack: string,
  classes: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<Readonly<Record<string, string>>> {
  const classOf = async ([path, one]: [string, string]): Promise<[string, string]> => {
    if (one !== 'data') return [path, one];
    const query = { name: pathVolumeName(stack, path) };
    const { Pending } = await callRoute(context, 'GET /shoal/seeds', { query }, signal);
    if (Pending === '') return [path, one];
    const body = { Hashes: [Pending] };
    const { Hashes } = await callRoute(context, 'POST /shoal/trees/missing', { body }, signal);
    return [path, Hashes.length > 0 ? lostData : one];
  };
  return Object.fromEntries(await Promise.all(Object.entries(classes).map(classOf)));
}
