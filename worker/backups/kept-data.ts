// Reads a checkpoint or replaced content where it lies. The volume's tasks and backups go on meanwhile.
import { ShoalError } from '../../common/pure/errors.ts';
import type { KeptData } from '../../proto/gen/objects.ts';
import type { LocalCopies } from '../volumes/local-copies.ts';
import type { ShadowCopies } from './shadow-port.ts';

/**
 * Runs `read` on the copy's directory. A removal or an undo makes the copy unfindable before it
 * changes any file, so a copy that is still found afterwards was whole throughout.
 * @throws ShoalError `notFound` if the copy is gone, before or after
 */
export async function readKept<Result>(
  { copies, shadows }: { readonly copies: LocalCopies; readonly shadows: ShadowCopies },
  { name, checkpointId, replacedId }: Pick<KeptData, 'name' | 'checkpointId' | 'replacedId'>,
  outer: AbortSignal,
  read: (directory: string, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const find = async (): Promise<string> => {
    const directory = checkpointId
      ? await shadows.keptTree({ id: checkpointId, name })
      : (await copies.host.find(name, outer))?.replaced?.find(({ id }) => id === replacedId)
          ?.directory;
    if (directory !== undefined) return directory;
    const what = checkpointId ? 'the checkpoint' : `the replaced content ${replacedId}`;
    throw new ShoalError('notFound', `${what} of volume ${name} is gone`);
  };
  const readWhole = async (signal: AbortSignal): Promise<Result> =>
    await read(await find(), signal).finally(find);
  if (checkpointId || (await copies.host.find(name, outer))?.pairId === undefined)
    return await readWhole(outer);
  // Replaced content lies inside a pair, which a handover must be able to unmount.
  const options = { activity: 'reading replaced content', preempt: false };
  return await copies.hold(name, options, outer, ({ signal }) => readWhole(signal));
}
