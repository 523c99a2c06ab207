import { invalid } from '../../../common/pure/errors.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { ImageUpload, LayerSearch, Push } from '../../../proto/ports/image-api.ts';
import type { PushLine } from '../../../proto/http/images.ts';
import type { Route } from '../call.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { encodeText, streamReply } from '../reply.ts';
import { rawShoalRoute, type ShoalCall, shoalRoute } from '../shoal-route.ts';
import { uploadOf } from './volume-archives.ts';

type UploadCall = Pick<
  ShoalCall<'POST /shoal/images/layers/stage'>,
  'context' | 'query' | 'request'
>;

const slow = { deadlineMs: undefined };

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
  const upload = async (
    call: UploadCall,
    kind: Pick<ImageUpload, 'stack' | 'isLayered' | 'copies'>,
  ): Promise<Response> =>
    streamReply(
      pushLines(
        await control
          .cluster()
          .images.upload(call.context, { ...uploadIn(call, control), ...kind }),
      ),
    );
  const uploadLayers = (call: ShoalCall<'POST /shoal/images/layers'>): Promise<Response> => {
    const stack = call.query.get('stack') ?? '';
    const copies = call.query.get('copies') ?? '0';
    if (!/^\d{1,9}$/.test(copies)) throw invalid('the parameter copies must be a whole number');
    return upload(call, { stack, copies: Number(copies), isLayered: true });
  };

  return [
    rawShoalRoute(
      'POST /shoal/stacks/:name/images',
      (call) => upload(call, { stack: call.params.name }),
      slow,
    ),
    rawShoalRoute('POST /shoal/images/layers', uploadLayers, slow),
    ...preparationRoutes(control),
    shoalRoute('GET /shoal/images', ({ context, query }) =>
      control.cluster().images.list(context, query.get('stack') || undefined),
    ),
    rawShoalRoute('POST /shoal/images/push', push, slow),
    shoalRoute('DELETE /shoal/images/**:name', ({ params, context }) =>
      control.cluster().images.remove(context, params.name),
    ),
  ];
}

/** The routes that precede the push of an image's layers. */
function preparationRoutes(control: ApiParts['control']): readonly Route[] {
  const searchIn = (fields: JsonFields<'Tag' | 'Stack' | 'Layers'>): LayerSearch => ({
    image: fields.text('Tag'),
    stack: fields.text('Stack'),
    layers: fields.texts('Layers'),
    from: control.facts().nodeId,
  });
  const index = async (call: ShoalCall<'POST /shoal/images/layers/index'>): Promise<Response> => {
    const fields = await call.body();
    const chunks = await control
      .cluster()
      .images.indexBases(call.context, searchIn(fields), fields.texts('Wanted'));
    return streamReply(chunks, 'application/octet-stream');
  };
  return [
    shoalRoute(
      'POST /shoal/images/layers/find',
      async (call) =>
        await control.cluster().images.findLayers(call.context, searchIn(await call.body())),
      slow,
    ),
    rawShoalRoute('POST /shoal/images/layers/index', index, slow),
    shoalRoute(
      'POST /shoal/images/layers/stage',
      (call) => control.cluster().images.stage(call.context, uploadIn(call, control)),
      slow,
    ),
  ];
}

function uploadIn({ query, request }: UploadCall, control: ApiParts['control']): ImageUpload {
  return {
    stack: query.get('stack') ?? '',
    image: query.get('tag') ?? '',
    imageId: query.get('id') ?? '',
    from: control.facts().nodeId,
    archive: uploadOf(request),
  };
}

/** One JSON object per line: the nodes' progress, then the tag and its id. */
async function* pushLines({ tag, imageId, progress }: Push): AsyncGenerator<Uint8Array> {
  const line = (value: PushLine): Uint8Array => encodeText(`${JSON.stringify(value)}\n`);
  for await (const step of progress) yield line(step);
  yield line({ Tag: tag, ID: imageId });
}
