import { invalid } from '../../../common/pure/errors.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { limits } from '../../../common/pure/limits.ts';
import { standbyBytes, standbySizeRange } from '../../../common/pure/standby/standby-size.ts';
import type { StandbyRequest } from '../../../proto/http/standbys.ts';
import type { StandbyOrder } from '../../../proto/ports/standby-api.ts';
import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { shoalRoute } from '../shoal-route.ts';

/** `/shoal/volumes/standby` */
export function standbyRoutes({ control }: ApiParts): readonly Route[] {
  return (['add', 'grow', 'remove', 'promote', 'verify'] as const).map((verb) =>
    shoalRoute(
      `POST /shoal/volumes/standby/${verb}`,
      async ({ body, context }) => {
        const order = orderOf(verb, await body());
        return await control.cluster().standbys.change(context, order);
      },
      { deadlineMs: limits.clientAnswerMs },
    ),
  );
}

function orderOf(verb: StandbyOrder['verb'], body: JsonFields<keyof StandbyRequest>): StandbyOrder {
  const names = [...new Set(body.texts('Names'))];
  if (names.length === 0 || names.includes('')) throw invalid('Names must name a volume');
  const hasSize = verb === 'add' || verb === 'grow';
  if (!hasSize && body.has('Size')) throw invalid('Size goes only with add and grow');
  const sizeBytes = hasSize ? standbyBytes(body.count('Size')) : 0;
  if (sizeBytes === undefined) throw invalid(`Size must be a number of bytes ${standbySizeRange}`);
  const nodeRef = body.text('Node');
  if (nodeRef === '' && (verb === 'promote' || body.has('Node')))
    throw invalid('Node must name a node');
  if (nodeRef !== '' && verb !== 'add' && verb !== 'promote')
    throw invalid('Node goes only with add and promote');
  const token = body.text('Token');
  const isDryRun = body.flag('DryRun');
  return { verb, names, sizeBytes, nodeRef, token, isDryRun };
}
