import { apiRoles, isApiRole } from '../../../common/pure/api-roles.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { formatRfc3339 } from '../../../common/pure/rfc3339.ts';
import type { TokenRequest, TokenView } from '../../../common/ports/token-api.ts';
import { JsonFields } from '../../../proto/http/json-fields.ts';
import { readJsonBody } from '../body.ts';
import type { Route, RouteHandler } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { emptyReply, jsonReply } from '../reply.ts';
import { apiRequestMs } from '../limits.ts';

/** `/shoal/tokens`, and `/shoal/whoami`, which shows a caller its own name and role. */
export function tokenRoutes({ control }: ApiParts): readonly Route[] {
  const route = (method: Route['method'], path: string, handle: RouteHandler): Route => ({
    method,
    path,
    role: 'admin',
    handle,
    deadlineMs: apiRequestMs,
  });
  const whoami = route('GET', '/shoal/whoami', async ({ caller: { actor, role } }) =>
    jsonReply(200, { Name: actor.kind === 'user' ? actor.name : '', Role: role }),
  );
  return [
    { ...whoami, role: 'read-only' },
    route('GET', '/shoal/tokens', async ({ context }) =>
      jsonReply(200, (await control.cluster().tokens.list(context)).map(writeToken)),
    ),
    route('POST', '/shoal/tokens', async (call) => {
      const request = readTokenRequest(new JsonFields(await readJsonBody(call)));
      const { tokens } = control.cluster();
      const created = await tokens.create(call.context, request);
      return jsonReply(201, {
        ID: created.id,
        Token: created.secret,
        Certificate: created.certificatePem,
        Key: created.keyPem,
        RootCA: tokens.rootPem(),
      });
    }),
    route('DELETE', '/shoal/tokens/:id', async ({ params, context }) => {
      await control.cluster().tokens.remove(context, params['id'] ?? '');
      return emptyReply(204);
    }),
  ];
}

function readTokenRequest(fields: JsonFields): TokenRequest {
  const role = fields.text('Role');
  if (!isApiRole(role))
    throw new ShoalError('invalidArgument', `Role must be one of ${apiRoles.join(', ')}`);
  const kind = fields.text('Kind') || 'bearer';
  if (kind !== 'bearer' && kind !== 'certificate')
    throw new ShoalError('invalidArgument', 'Kind must be bearer or certificate');
  return {
    name: fields.text('Name'),
    role,
    ttlMs: fields.count32('TTLSeconds') * 1000,
    kind,
  };
}

function writeToken({ id, name, role, kind, createdAtMs, expiresAtMs }: TokenView): object {
  return {
    ID: id,
    Name: name,
    Role: role,
    Kind: kind,
    CreatedAt: formatRfc3339(createdAtMs),
    ExpiresAt: expiresAtMs === 0 ? undefined : formatRfc3339(expiresAtMs),
  };
}
