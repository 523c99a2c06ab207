import type { Push } from '../../../proto/ports/image-api.ts';
import type { PushLine } from '../../../proto/http/images.ts';
import type { Route } from '../call.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { encodeText, streamReply } from '../reply.ts';
import { rawShoalRoute, type ShoalCall, shoalRoute } from '../shoal-route.ts';
import { uploadOf } from './volume-archives.ts';

/** `/shoal/images`: the images that nodes fetch from each other. */
export function imageRoutes({ control }: ApiParts): readonly Route[] {
  const push = async (call: ShoalCall<'POST /shoal/images/push'>): Promise<Response> => {
    const fields = await call.body();
    const begun = await control.cluster().images.push(call.context, {
      image: fields.text('As') || fields.text('Image'),
      sourceId: fields.text('As') === '' ? undefined : fields.text('Image'),
      from: fields.text('From') || control.facts().nodeId,
      copies: fields.count32('Copies'),
      stack: fields.text('Stack'),
    });
    return streamReply(pushLines(begun));
  };
  const upload = async (call: ShoalCall<'POST /shoal/stacks/:name/images'>): Promise<Response> => {
    const begun = await control.cluster().images.upload(call.context, {
      stack: call.params.name,
      image: call.query.get('tag') ?? '',
      imageId: call.query.get('id') ?? '',
      from: control.facts().nodeId,
      archive: uploadOf(call.request),
    });
    return streamReply(pushLines(begun));
  };
  return [
    rawShoalRoute('POST /shoal/stacks/:name/images', upload, { deadlineMs: undefined }),
    shoalRoute('GET /shoal/images', ({ context, query }) =>
      control.cluster().images.list(context, query.get('stack') || undefined),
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
  for await (const step of progress) yield line(step);
  yield line({ Tag: tag, ID: imageId });
}
