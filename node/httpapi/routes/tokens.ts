import type { RequestContext } from '../../../common/ports/api-call.ts';
import { apiRoles, isApiRole } from '../../../common/pure/access/api-roles.ts';
import { invalid } from '../../../common/pure/errors.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { TokenRequest, TokenView } from '../../../proto/ports/token-api.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { ApiToken, NewToken, NewTokenRequest } from '../../../proto/http/tokens.ts';
import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { shoalRoute } from '../shoal-route.ts';

/** `/shoal/tokens`, and `/shoal/whoami`, which shows a caller its own name and role. */
export function tokenRoutes({ control }: ApiParts): readonly Route[] {
  const create = async (context: RequestContext, request: TokenRequest): Promise<NewToken> => {
    const { tokens } = control.cluster();
    const { id, secret, certificatePem, keyPem } = await tokens.create(context, request);
    const RootCA = tokens.rootPem();
    return { ID: id, Token: secret, Certificate: certificatePem, Key: keyPem, RootCA };
  };
  return [
    shoalRoute('GET /shoal/whoami', async ({ caller: { actor, role, scope } }) => ({
      Name: actor.kind === 'user' ? actor.name : '',
      Role: role,
      Stacks: scope?.stacks,
      Grants: scope?.grants,
    })),
    shoalRoute('GET /shoal/tokens', async ({ context }) =>
      (await control.cluster().tokens.list(context)).map(writeToken),
    ),
    shoalRoute('POST /shoal/tokens', async ({ context, body }) => {
      const fields: JsonFields = await body();
      if (fields.has('Stacks') || fields.has('Grants'))
        throw invalid('Stacks and Grants need POST /shoal/stack-tokens');
      return await create(context, readTokenRequest(fields));
    }),
    shoalRoute('POST /shoal/stack-tokens', async ({ context, body }) => {
      const fields = await body();
      const scope = { stacks: fields.texts('Stacks'), grants: fields.texts('Grants') };
      return await create(context, { ...readTokenRequest(fields), scope });
    }),
    shoalRoute('DELETE /shoal/tokens/:id', ({ params, context }) =>
      control.cluster().tokens.remove(context, params.id),
    ),
  ];
}

function readTokenRequest(fields: JsonFields<keyof NewTokenRequest>): TokenRequest {
  const role = fields.text('Role');
  if (!isApiRole(role)) throw invalid(`Role must be one of ${apiRoles.join(', ')}`);
  const kind = fields.text('Kind') || 'bearer';
  if (kind !== 'bearer' && kind !== 'certificate')
    throw invalid('Kind must be bearer or certificate');
  return {
    name: fields.text('Name'),
    role,
    ttlMs: fields.count32('TTLSeconds') * 1000,
    kind,
  };
}

function writeToken({
  id,
  name,
  role,
  kind,
  createdAtMs,
  expiresAtMs,
  scope,
}: TokenView): ApiToken {
  return {
    ID: id,
    Name: name,
    Role: role,
    Kind: kind,
    CreatedAt: formatRfc3339(createdAtMs),
    ExpiresAt: expiresAtMs === 0 ? undefined : formatRfc3339(expiresAtMs),
    Stacks: scope?.stacks,
    Grants: scope?.grants,
  };
}
