// Decides to which digest the image of running replicas can be pinned.
import type { ImageOrigin, RegistryImage } from '../../../proto/gen/images.ts';
import { newImagePinSpec, type ImagePinSpec } from '../../../proto/gen/objects.ts';
import { architectureOf } from '../../specs/nodes/architecture.ts';
import type { NodeRow } from '../../store/rows.ts';

/**
 * Chooses a digest that all replicas run. Every node that could pull the tag must be able to pull that digest, or the pin would
 * prevent a failover.
 *
 * @param lookUp asks the registry about the tag with a suffix; undefined if it does not respond
 */
export async function choosePin(
  origins: readonly ImageOrigin[],
  nodes: readonly NodeRow[],
  lookUp: (suffix: string) => Promise<RegistryImage | undefined>,
): Promise<ImagePinSpec | 'local'> {
  const all = [...new Set(origins.flatMap(({ digests }) => digests))];
  if (all.length === 0) return 'local';
  const shared = all.filter((one) => origins.every(({ digests }) => digests.includes(one)));
  const silent = newImagePinSpec({ obstacle: 'its registry does not answer' });
  const tag = await lookUp('');
  if (tag === undefined) return silent;
  if (shared.includes(tag.digest)) return newImagePinSpec({ digest: tag.digest });
  const needed = nodes.map(architectureOf).filter((one) => tag.architectures.includes(one));
  let isPulled = origins.some(({ digests, mayBeLocal }) => digests.length > 0 && !mayBeLocal);
  for (const digest of all) {
    const found = await lookUp(`@${digest}`);
    if (found === undefined) return silent;
    if (found.digest === '') continue;
    if (shared.includes(digest) && needed.every((one) => found.architectures.includes(one)))
      return newImagePinSpec({ digest });
    isPulled = true;
  }
  if (!isPulled) return 'local';
  const obstacle =
    shared.length === 0
      ? 'its replicas run different images'
      : 'its registry does not offer the running image to every node';
  return newImagePinSpec({ obstacle });
}
