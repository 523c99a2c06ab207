import type {
  ContainerCreateBody,
  ContainerDetails,
  EngineApi,
} from '../../../common/ports/engine-api.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { unlessCode } from '../../../common/run/failures.ts';

/** `body` with the image, the host name and the anonymous volumes of the container that it replaces. */
export async function replacementBody(
  body: ContainerCreateBody,
  old: ContainerDetails,
  engine: Pick<EngineApi, 'inspectImage'>,
  signal: AbortSignal,
): Promise<ContainerCreateBody> {
  const { Mounts = [], NetworkMode = '' } = body.HostConfig ?? {};
  const mounts = new Map(Mounts.map((one) => [containerPathOf(one.Target), one]));
  for (const volume of old.Mounts?.filter(({ Type }) => Type === 'volume') ?? []) {
    const path = containerPathOf(volume.Target);
    mounts.set(path, { ...volume, ...mounts.get(path) });
  }
  // The tag may have moved to another version.
  const tagged = await unlessCode('notFound', engine.inspectImage(old.Image, signal));
  return {
    ...body,
    Image: tagged?.Id === old.ImageId ? old.Image : (old.ImageId ?? old.Image),
    // The engine refuses a host name for a container in the network of another.
    ...(old.Hostname && !NetworkMode.startsWith('container:') && { Hostname: old.Hostname }),
    HostConfig: { ...body.HostConfig, Mounts: [...mounts.values()] },
  };
}
