import type { Push, PushedImageView } from '../../../common/ports/image-api.ts';
import { formatRfc3339 } from '../../../common/pure/rfc3339.ts';
import { JsonFields } from '../../../proto/http/json-fields.ts';
import { readJsonBody } from '../body.ts';
import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { emptyReply, encodeText, jsonReply, streamReply } from '../reply.ts';
import { apiRequestMs } from '../limits.ts';

/** `/shoal/images`: the images that nodes fetch from each other. */
export function imageRoutes({ control }: ApiParts): readonly Route[] {
  const deadlineMs = apiRequestMs;
  return [
    {
      method: 'GET',
      path: '/shoal/images',
      role: 'read-only',
      deadlineMs,
      handle: async ({ context }) =>
        jsonReply(200, (await control.cluster().images.list(context)).map(writeImage)),
    },
    {
      method: 'POST',
      path: '/shoal/images/push',
      role: 'admin',
      deadlineMs: undefined,
      handle: async (call) => {
        const fields = new JsonFields(await readJsonBody(call));
        const push = await control.cluster().images.push(call.context, {
          image: fields.text('Image'),
          from: fields.text('From') || control.facts().nodeId,
          copies: fields.count32('Copies'),
        });
        return streamReply(pushLines(push));
      },
    },
    {
      method: 'DELETE',
      path: '/shoal/images/**:name',
      role: 'admin',
      deadlineMs,
      handle: async ({ params, context }) => {
        await control.cluster().images.remove(context, params['name'] ?? '');
        return emptyReply(204);
      },
    },
  ];
}

/** One JSON object per line: the nodes' progress, then the tag and its id. */
async function* pushLines({ tag, imageId, progress }: Push): AsyncGenerator<Uint8Array> {
  const line = (value: object): Uint8Array => encodeText(`${JSON.stringify(value)}\n`);
  for await (const { hostname, state, message } of progress)
    yield line({ Node: hostname, State: state, Message: message });
  yield line({ Tag: tag, ID: imageId });
}

function writeImage(image: PushedImageView): object {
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
