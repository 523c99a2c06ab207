import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { VolumeApi, VolumeQuery, VolumeRequest } from '../../../common/ports/volume-api.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { JsonFields } from '../../../proto/http/json-fields.ts';
import { readJsonBody } from '../body.ts';
import type { Call, Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { flagParameter } from '../query.ts';
import { jsonReply } from '../reply.ts';
import { apiRequestMs } from '../limits.ts';

/** `/shoal/volumes`: the local volumes of all nodes. `/volumes` stays with the node's engine. */
export function volumeRoutes({ control }: ApiParts): readonly Route[] {
  const read = (path: string, ask: (api: VolumeApi, call: Call) => Promise<object>): Route => ({
    method: 'GET',
    path: `/shoal${path}`,
    role: 'read-only',
    deadlineMs: apiRequestMs,
    handle: async (call) => jsonReply(200, await ask(control.cluster().volumes, call)),
  });
  const change = (
    path: string,
    ask: (api: VolumeApi, context: RequestContext, body: JsonFields) => Promise<object>,
  ): Route => ({
    method: 'POST',
    path: `/shoal/volumes${path}`,
    role: 'admin',
    deadlineMs: limits.clientAnswerMs,
    handle: async (call) => {
      const body = new JsonFields(await readJsonBody(call));
      return jsonReply(200, await ask(control.cluster().volumes, call.context, body));
    },
  });
  return [
    read('/volumes', (api, call) =>
      api.list(call.context, {
        ...queryOf(call),
        service: call.request.query.get('service') ?? undefined,
      }),
    ),
    read('/volumes/inspect', (api, call) =>
      api.inspect(call.context, volumeNameOf(call), queryOf(call)),
    ),
    read('/volumes/problems', (api, call) => api.problems(call.context, queryOf(call))),
    read('/nodes/:id/volumes', (api, call) =>
      api.drainProgress(call.context, call.params['id'] ?? '', flagOf(call, 'keep')),
    ),
    change('/remove', (api, context, body) => api.remove(context, requestOf(body))),
    change('/prune', (api, context, body) =>
      api.prune(context, { names: body.texts('Names'), dryRun: body.flag('DryRun') }),
    ),
    change('/adopt', (api, context, body) =>
      api.adopt(context, { ...requestOf(body), node: required(body, 'Node') }),
    ),
    change('/recover', (api, context, body) =>
      api.recover(context, {
        ...requestOf(body),
        node: required(body, 'Node'),
        from: body.choice('From', 'From', { stale: 'stale', empty: 'empty' } as const, undefined),
      }),
    ),
  ];
}

function requestOf(body: JsonFields): VolumeRequest {
  return {
    name: required(body, 'Name'),
    // An empty `Node` must not turn the removal of one copy into that of the whole volume.
    node: body.has('Node') ? required(body, 'Node') : '',
    dryRun: body.flag('DryRun'),
    token: body.text('Token'),
  };
}

function required(body: JsonFields, field: string): string {
  if (body.text(field) !== '') return body.text(field);
  throw new ShoalError('invalidArgument', `${field} must not be empty`);
}

/** Reads `?name=`. The name is not part of the path, because that of a host path has slashes. */
export function volumeNameOf({ request }: Call): string {
  const name = request.query.get('name') ?? '';
  if (name !== '') return name;
  throw new ShoalError('invalidArgument', 'give the volume or host path as ?name=');
}

function queryOf(call: Call): VolumeQuery {
  return { measure: flagOf(call, 'size') ?? true };
}

function flagOf({ request: { query } }: Call, name: string): boolean | undefined {
  return query.has(name) ? flagParameter(query, name) : undefined;
}
