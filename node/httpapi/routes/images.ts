import type { Push, PushedImageView } from '../../../common/ports/image-api.ts';
import { formatRfc3339 } from '../../../common/pure/rfc3339.ts';
import type { ListedImage, PushLine } from '../../../proto/http/images.ts';
import type { Route } from '../call.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { encodeText, streamReply } from '../reply.ts';
import { rawShoalRoute, type ShoalCall, shoalRoute } from '../shoal-route.ts';

/** `/shoal/images`: the images that nodes fetch from each other. */
export function imageRoutes({ control }: ApiParts): readonly Route[] {
  const push = async (call: ShoalCall<'POST /shoal/images/push'>): Promise<Response> => {
    const fields = await call.body();
    const begun = await control.cluster().images.push(call.context, {
      image: fields.text('Image'),
      from: fields.text('From') || control.facts().nodeId,
      copies: fields.count32('Copies'),
    });
    return streamReply(pushLines(begun));
  };
  return [
    shoalRoute('GET /shoal/images', async ({ context }) =>
      (await control.cluster().images.list(context)).map(writeImage),
    ),
    rawShoalRoute('POST /shoal/images/push', push, { deadlineMs: undefined }),
    shoalRoute('DELETE /shoal/images/**:name', ({ params, context }) =>
      control.cluster().images.remove(context, params.name),
    ),
  ];
}

/** One JSON object per line: the nodes' progress, then the tag and its id. */
async function* pushLines({ tag, imageId, progress }: Push): AsyncGenerator<Uint8Array> {
  const line = (value: PushLine): Uint8Array => encodeText(`${JSON.stringify(value)}\n`);
  for await (const { hostname, state, message } of progress)
    yield line({ Node: hostname, State: state, Message: message });
  yield line({ Tag: tag, ID: imageId });
}

function writeImage(image: PushedImageView): ListedImage {
  return {
    Tag: image.tag,
    ID: image.imageId,
    Current: image.isCurrent,
    Platform: { OS: image.platform?.os, Architecture: image.platform?.architecture },
    Size: image.sizeBytes,
    PushedAt: formatRfc3339(image.pushedAtMs),
    Nodes: image.holders.map(({ hostname, down }) => ({ Hostname: hostname, Down: down })),
    Services: image.services,
  };
}
