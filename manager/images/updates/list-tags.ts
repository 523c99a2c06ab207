import { splitImageReference } from '../../../common/pure/images/image-reference.ts';
import { isVersionTag } from '../../../common/pure/images/tag-versions.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { newNewerTags, type NewerTags } from '../../../proto/gen/objects.ts';
import { imageOriginsClient } from '../../../proto/rpc/images.ts';
import { deadlines } from '../../deadlines.ts';
import { reasonLengthMax } from './rules/checks.ts';
import type { TagGroup } from './rules/tags.ts';
import { fetchRequestOf } from '../rules/image-fetch.ts';
import type { NodeAccess } from '../../leader/node-step.ts';

/** Has a node search the registry's tags. Undefined for a tag without a version, for which no registry is asked. */
export async function findNewerTags(
  { view, channelTo, signal }: NodeAccess,
  nodeId: string,
  { tag, spec }: TagGroup,
): Promise<NewerTags | undefined> {
  if (!isVersionTag(splitImageReference(tag).tag)) return undefined;
  try {
    return await imageOriginsClient(channelTo(nodeId)).findNewerTags(
      { ...fetchRequestOf(view, spec), image: tag },
      { signal, deadlineMs: deadlines.tagListMs },
    );
  } catch (cause) {
    if (signal.aborted || !isShoalError(cause)) throw cause;
    const error = `the tags cannot be listed: ${cause.message.replaceAll(/\s+/g, ' ').trim()}`;
    return newNewerTags({ error: error.slice(0, reasonLengthMax).toWellFormed() });
  }
}
