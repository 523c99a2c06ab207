import type { ProjectPath } from '../../compose/paths/project-paths.ts';
import type { CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { lostData } from '../../compose/paths/classify.ts';
import { pathVolumeName } from '../../compose/translate/names.ts';

/**
 * Uploads the trees that the cluster lacks, and records the tree of each data path as the seed of
 * its volume. The caller passes only the data that the user has agreed to upload.
 *
 * @param uploading is called before each upload
 * @throws DaemonError 409 if the volume of a data path already has data
 */
export async function uploadTrees(
  context: CommandContext,
  { stack, paths }: { readonly stack: string; readonly paths: readonly ProjectPath[] },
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
