import { apiRoles, isApiRole } from '../../../common/pure/api-roles.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { formatRfc3339 } from '../../../common/pure/rfc3339.ts';
import type { TokenRequest, TokenView } from '../../../proto/ports/token-api.ts';
import type { JsonFields } from '../../../common/pure/json-fields.ts';
import type { ApiToken, NewTokenRequest } from '../../../proto/http/tokens.ts';
import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { shoalRoute } from '../shoal-route.ts';

/** `/shoal/tokens`, and `/shoal/whoami`, which shows a caller its own name and role. */
export function tokenRoutes({ control }: ApiParts): readonly Route[] {
  return [
    shoalRoute('GET /shoal/whoami', async ({ caller: { actor, role } }) => ({
      Name: actor.kind === 'user' ? actor.name : '',
      Role: role,
    })),
    shoalRoute('GET /shoal/tokens', async ({ context }) =>
      (await control.cluster().tokens.list(context)).map(writeToken),
    ),
    shoalRoute('POST /shoal/tokens', async ({ context, body }) => {
      const request = readTokenRequest(await body());
      const { tokens } = control.cluster();
      const { id, secret, certificatePem, keyPem } = await tokens.create(context, request);
      const RootCA = tokens.rootPem();
      return { ID: id, Token: secret, Certificate: certificatePem, Key: keyPem, RootCA };
    }),
    shoalRoute('DELETE /shoal/tokens/:id', ({ params, context }) =>
      control.cluster().tokens.remove(context, params.id),
    ),
  ];
}

function readTokenRequest(fields: JsonFields<keyof NewTokenRequest>): TokenRequest {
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

function writeToken({ id, name, role, kind, createdAtMs, expiresAtMs }: TokenView): ApiToken {
  return {
    ID: id,
    Name: name,
    Role: role,
    Kind: kind,
    CreatedAt: formatRfc3339(createdAtMs),
    ExpiresAt: expiresAtMs === 0 ? undefined : formatRfc3339(expiresAtMs),
  };
}
