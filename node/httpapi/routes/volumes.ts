import type { VolumeApi, VolumeQuery } from '../../../common/ports/volume-api.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { Call, Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { jsonReply } from '../reply.ts';

/** `/shoal/volumes`: the local volumes of all nodes. `/volumes` stays with the node's engine. */
export function volumeRoutes({ control }: ApiParts): readonly Route[] {
  const read = (path: string, ask: (api: VolumeApi, call: Call) => Promise<object>): Route => ({
    method: 'GET',
    path: `/shoal/volumes${path}`,
    role: 'read-only',
    deadlineMs: limits.apiRequestMs,
    handle: async (call) => jsonReply(200, await ask(control.cluster().volumes, call)),
  });
  return [
    read('', (api, call) => api.list(call.context, queryOf(call))),
    read('/inspect', (api, call) => api.inspect(call.context, volumeNameOf(call), queryOf(call))),
  ];
}

/** Reads `?name=`. The name is not part of the path, because that of a host path has slashes. */
export function volumeNameOf({ request }: Call): string {
  const name = request.query.get('name') ?? '';
  if (name !== '') return name;
  throw new ShoalError('invalidArgument', 'give the volume or host path as ?name=');
}

function queryOf({ request }: Call): VolumeQuery {
  return { measure: !['0', 'false'].includes(request.query.get('size') ?? '') };
}
