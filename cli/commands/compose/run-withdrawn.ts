import { canonicalTag, digestOf } from '../../../common/pure/images/image-reference.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { ListedImage } from '../../../proto/http/images.ts';
import type { Stack } from '../../../proto/http/stacks.ts';
import type { CommandContext } from '../context.ts';
import { listServices } from '../resources.ts';

/**
 * A rollback does not move a pushed tag back, so the tag may still mean the bad image, with its migrations.
 * @returns a test for the images that were pushed before the stack's last rollback, and in whose place its services run another version
 */
export async function withdrawnImages(
  context: CommandContext,
  stack: Stack | undefined,
  signal: AbortSignal,
): Promise<(image: ListedImage) => boolean> {
  const rollback = stack?.Releases.find(
    ({ State, RollbackTo, DataBefore }) =>
      ['rolling-back', 'rolled-back', 'rollback-failed'].includes(State) ||
      (RollbackTo ?? DataBefore) !== undefined,
  );
  if (stack === undefined || rollback === undefined) return () => false;
  const endedMs = parseRfc3339(rollback.EndedAt ?? '') ?? Infinity;
  const label = [`com.docker.stack.namespace=${stack.Name}`];
  const services = await listServices(context, { label }, signal);
  return ({ Tag, ID, PushedAt }) => {
    const running = services.filter(({ image }) => canonicalTag(image) === canonicalTag(Tag));
    const isReplaced = running.length > 0 && running.every(({ image }) => digestOf(image) !== ID);
    return isReplaced && (parseRfc3339(PushedAt) ?? 0) <= endedMs;
  };
}
