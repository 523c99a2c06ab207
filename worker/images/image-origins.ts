import type { EngineApi, ImageDetails } from '../../common/ports/engine-api.ts';
import type { EngineImages } from '../../common/ports/engine-images.ts';
import type { RpcHandler } from '../../common/ports/rpc.ts';
import { digestOf, isFromRegistry } from '../../common/pure/images/image-reference.ts';
import { newerTags } from '../../common/pure/images/tag-versions.ts';
import {
  type ReadOriginRequest,
  newImageOrigin,
  newRegistryImage,
  type ImageOrigin,
} from '../../proto/gen/images.ts';
import { newNewerTags } from '../../proto/gen/objects.ts';
import { imageOriginsHandlers } from '../../proto/rpc/images.ts';

/** Serves the managers' questions about the origin of an image. */
export function imageOriginCalls(engine: EngineApi, images: EngineImages): readonly RpcHandler[] {
  const copyOf = async (
    { image, containerId }: ReadOriginRequest,
    signal: AbortSignal,
  ): Promise<string> =>
    containerId ? ((await engine.inspectContainer(containerId, signal)).ImageId ?? image) : image;
  return imageOriginsHandlers({
    readOrigin: async (request, { signal }) =>
      originOf(request.image, await engine.inspectImage(await copyOf(request, signal), signal)),
    readBuild: async (request, { signal }) =>
      await images.describeBuild(await copyOf(request, signal), signal),
    lookUpImage: async ({ image, registryAuth }, { signal }) =>
      newRegistryImage(await images.lookUp(image, registryAuth, signal)),
    findNewerTags: async ({ image, registryAuth }, { signal }) => {
      const tags = await images.listTags(image, registryAuth, signal);
      return newNewerTags(newerTags(image, tags));
    },
  });
}

/** With the containerd image store, the id is the digest. An image loses its `RepoDigests` there when its tag moves on. */
function originOf(
  image: string,
  { Id, RepoDigests, PulledFrom, HasDescriptor }: ImageDetails,
): ImageOrigin {
  if (PulledFrom) return newImageOrigin({ digests: isFromRegistry(image, PulledFrom) ? [Id] : [] });
  const digests = RepoDigests.filter((one) => isFromRegistry(image, [one])).map(digestOf);
  const mayBeLocal = HasDescriptor === true || digests.includes(Id);
  return newImageOrigin({ digests: mayBeLocal ? [Id] : digests, mayBeLocal });
}
