import type { VolumeApi, VolumeQuery, VolumeRequest } from '../../../proto/ports/volume-api.ts';
import { invalid } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { VolumeMove } from '../../../proto/http/volume-moves.ts';
import type { VolumeChange } from '../../../proto/http/volumes.ts';
import { requireRole } from '../../../manager/access/roles/require-role.ts';
import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { flagParameter, type Query } from '../query.ts';
import { type ShoalCall, shoalRoute } from '../shoal-route.ts';

/** `/shoal/volumes`: the local volumes of all nodes. `/volumes` stays with the node's engine. */
export function volumeRoutes({ control }: ApiParts): readonly Route[] {
  const api = (): VolumeApi => control.cluster().volumes;
  const change: typeof shoalRoute = (key, answer) =>
    shoalRoute(key, answer, { deadlineMs: limits.clientAnswerMs });
  // A removal takes as long as its files need, and each of its steps has a limit.
  const removal: typeof shoalRoute = (key, answer) =>
    shoalRoute(key, answer, { deadlineMs: Infinity });
  return [
    shoalRoute('GET /shoal/volumes', ({ context, query }) =>
      api().list(context, { ...queryOf(query), service: query.get('service') ?? undefined }),
    ),
    shoalRoute('GET /shoal/volumes/inspect', (call) =>
      api().inspect(call.context, volumeNameOf(call), queryOf(call.query)),
    ),
    shoalRoute('GET /shoal/volumes/problems', ({ context, query }) =>
      api().problems(context, queryOf(query)),
    ),
    shoalRoute('GET /shoal/nodes/:id/volumes', ({ context, params, query }) =>
      api().drainProgress(context, params.id, flagOf(query, 'keep')),
    ),
    shoalRoute('POST /shoal/volumes/move', (call) => move(control, call)),
    removal('POST /shoal/volumes/remove', async (call) => {
      const body = await call.body();
      return await api().remove(call.context, requestOf(body));
    }),
    removal('POST /shoal/volumes/prune', async (call) => {
      const body = await call.body();
      return await api().prune(call.context, {
        names: body.texts('Names'),
        dryRun: body.flag('DryRun'),
      });
    }),
    change('POST /shoal/volumes/adopt', async (call) => {
      const body = await call.body();
      return await api().adopt(call.context, { ...requestOf(body), node: required(body, 'Node') });
    }),
    change('POST /shoal/volumes/recover', async (call) => {
      const body = await call.body();
      return await api().recover(call.context, {
        ...requestOf(body),
        node: required(body, 'Node'),
        from: body.choice('From', 'From', { stale: 'stale', empty: 'empty' } as const, undefined),
      });
    }),
  ];
}

async function move(
  control: ApiParts['control'],
  { body, caller, context }: ShoalCall<'POST /shoal/volumes/move'>,
): Promise<VolumeMove> {
  const fields = await body();
  const name = fields.text('Name');
  const nodeRef = fields.text('Node');
  const overwrite = fields.flag('Overwrite');
  const isDryRun = fields.flag('DryRun');
  if (name === '') throw invalid('Name must name a volume');
  const { volumeMoves } = control.cluster();
  if (fields.flag('Cancel')) {
    if (nodeRef !== '' || overwrite || isDryRun) throw invalid('Cancel goes only with Name');
    return await volumeMoves.cancel(context, name);
  }
  if (nodeRef === '') throw invalid('Node must name the destination');
  if (overwrite) requireRole(caller, 'admin', 'a move that overwrites a copy');
  return await volumeMoves.begin(context, { name, nodeRef, overwrite, isDryRun });
}

function requestOf(body: JsonFields<keyof VolumeChange>): VolumeRequest {
  return {
    name: required(body, 'Name'),
    // An empty `Node` must not turn the removal of one copy into that of the whole volume.
    node: body.has('Node') ? required(body, 'Node') : '',
    dryRun: body.flag('DryRun'),
    token: body.text('Token'),
  };
}

function required(body: JsonFields<keyof VolumeChange>, field: 'Name' | 'Node'): string {
  if (body.text(field) !== '') return body.text(field);
  throw invalid(`${field} must not be empty`);
}

/** Reads `?name=`. The name is not part of the path, because that of a host path has slashes. */
export function volumeNameOf({ query }: { readonly query: Query<'name'> }): string {
  const name = query.get('name') ?? '';
  if (name !== '') return name;
  throw invalid('give the volume or host path as ?name=');
}

function queryOf(query: Query<'size'>): VolumeQuery {
  return { measure: flagOf(query, 'size') ?? true };
}

export function flagOf<N extends string>(query: Query<N>, name: NoInfer<N>): boolean | undefined {
  return query.get(name) === null ? undefined : flagParameter(query, name);
}
