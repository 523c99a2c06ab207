import { ShoalError } from '../../../common/pure/errors.ts';
import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import { releaseOf } from '../../../manager/store/levels.ts';
import type { NodeSpec } from '../../../proto/gen/specs.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { readNodeSpec, writeNode } from '../shapes/node.ts';
import { requireRole } from '../../../manager/access/roles/require-role.ts';
import { readJsonBody } from '../body.ts';
import type { ListReplies } from '../list-reply.ts';
import type { ApiParts } from '../parts.ts';
import { filtersParameter, flagParameter, versionParameter, withFilterValues } from '../query.ts';
import { emptyReply, jsonReply } from '../reply.ts';
import { shoalRoute } from '../shoal-route.ts';
import { type Call, type Route, timedRoute } from '../call.ts';

const filterKeys: ReadonlySet<string> = new Set([
  'id',
  'label',
  'membership',
  'name',
  'node.label',
  'role',
]);

/** The `/nodes` routes: list, inspect, update and remove; and each node's version, for which Docker's Node has no field. */
export function nodeRoutes({ control }: ApiParts, lists: ListReplies): readonly Route[] {
  return [
    timedRoute('GET', '/nodes', 'monitor', async ({ request, context }) => {
      const given = filtersParameter(request.query, filterKeys);
      const withRoles = withFilterValues(given, 'role', ['manager', 'worker']);
      const filters = withFilterValues(withRoles, 'membership', ['accepted', 'pending']);
      const nodes = await control.cluster().listNodes(context, filters);
      return lists.reply(nodes, (node) => JSON.stringify(writeNode(node)), request.signal);
    }),
    shoalRoute('GET /shoal/node-versions', async ({ context }) => {
      const nodes = await control.cluster().listNodes(context, new Map());
      return [...nodes].map(({ meta, status: { description } }) => ({
        ID: meta.id,
        Version: description === undefined ? '' : releaseOf(description),
      }));
    }),
    timedRoute('GET', '/nodes/:id', 'monitor', async ({ params, context }) => {
      const node = await control.cluster().getNode(context, params['id'] ?? '');
      return jsonReply(200, writeNode(node));
    }),
    timedRoute('POST', '/nodes/:id/update', 'operator', async (call) => {
      const spec = readNodeSpec(new JsonFields(await readJsonBody(call)));
      const version = versionParameter(call.request.query, 'node');
      const api = control.cluster();
      const id = await authorizeNodeUpdate(api, call, { version, spec });
      await api.updateNode(call.context, id, version, spec);
      return emptyReply(200);
    }),
    timedRoute('DELETE', '/nodes/:id', 'admin', async ({ request, params, context }) => {
      const force = flagParameter(request.query, 'force');
      await control.cluster().removeNode(context, params['id'] ?? '', force);
      return emptyReply(200);
    }),
    shoalRoute('POST /shoal/nodes/:id/keep', async ({ context, params, body }) => {
      const fields = await body();
      await control
        .cluster()
        .keepMachine(context, params.id, fields.text('Machine'), fields.flag('DryRun'));
    }),
  ];
}

/** Only an admin may change a node's role. Returns the reference to update by, which names the node that was checked. */
async function authorizeNodeUpdate(
  api: ClusterApi,
  { caller, context, params }: Call,
  { version, spec }: { readonly version: number; readonly spec: NodeSpec },
): Promise<string> {
  if (caller.role === 'admin') return params['id'] ?? '';
  const node = await api.getNode(context, params['id'] ?? '');
  if (node.meta.version !== version)
    throw new ShoalError('outOfSequence', 'update out of sequence');
  if (node.spec.role !== spec.role) requireRole(caller, 'admin', "changing a node's role");
  return node.meta.id;
}
