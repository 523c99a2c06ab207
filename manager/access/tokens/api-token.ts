import { apiRoles, isApiRole } from '../../../common/pure/access/api-roles.ts';
import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import type { TokenView } from '../../../proto/ports/token-api.ts';
import { Facet, newApiToken, Table } from '../../../proto/gen/objects.ts';
import type { ApiTokenSpec } from '../../../proto/gen/specs.ts';
import { createOp, deleteOp, giveBack, readOf, take } from '../../store/ops.ts';
import type { ApiTokenRow } from '../../store/tables/api-tokens.ts';
import type { StoreView } from '../../store/view.ts';
import { lookUp } from '../../controlapi/lookup.ts';
import type { Change } from '../../proposer/submit.ts';

/** API tokens in a cluster. */
const maxApiTokens = 1000;

/** The timeline shows callers on the unix socket under this name, so no token may have it. */
const reservedName = 'local';

/** Names are unique without regard to case. */
export function createTokenChange(view: StoreView, id: string, spec: ApiTokenSpec): Change<void> {
  const name = spec.name.toLowerCase();
  if (!/^[a-z0-9][a-z0-9_.@-]{0,63}$/i.test(spec.name) || name === reservedName) {
    throw invalid(
      `invalid token name ${JSON.stringify(spec.name.slice(0, 80))}: use up to 64 letters, digits, "_", ".", "@" and "-", start with a letter or a digit, and do not use "${reservedName}"`,
    );
  }
  if (view.named(Table.apiTokens, spec.name).length > 0)
    throw new ShoalError('conflict', `token ${spec.name} already exists`);
  if (view.claimCount('token-name') >= maxApiTokens) {
    throw new ShoalError(
      'limitExceeded',
      `the cluster has ${maxApiTokens} tokens, which is the limit: remove one first`,
    );
  }
  return {
    reason: reasonAs('tokenCreate', spec.name, spec.role),
    reads: [],
    claims: [take('token-name', name, id)],
    ops: [createOp({ kind: 'apiToken', value: newApiToken({ id, spec }) })],
    result: undefined,
  };
}

/** @throws ShoalError `notFound`, `ambiguous` */
export function removeTokenChange(view: StoreView, ref: string): Change<void> {
  const { id, spec, rowVersion } = lookUp<ApiTokenRow>(
    {
      kind: 'token',
      byId: (key) => view.row(Table.apiTokens, key),
      byName: (name) => view.named(Table.apiTokens, name),
      all: () => view.rows(Table.apiTokens),
    },
    ref,
  );
  return {
    reason: reasonAs('tokenRemove', spec.name),
    reads: [readOf({ table: Table.apiTokens, key: id, facet: Facet.row }, rowVersion)],
    claims: view.claimsOf(id).map(({ space, key }) => giveBack(space, key, id)),
    ops: [deleteOp(Table.apiTokens, id)],
    result: undefined,
    needsFreshView: ref !== id,
  };
}

/** A role that a later version introduced counts as the least privileged one. */
export function tokenView({ id, createdAtMs, spec }: ApiTokenRow): TokenView {
  return {
    id,
    name: spec.name,
    role: isApiRole(spec.role) ? spec.role : apiRoles[0],
    kind: spec.isCertificate ? 'certificate' : 'bearer',
    createdAtMs,
    expiresAtMs: spec.expiresAtMs,
    scope: spec.stacks.length === 0 ? undefined : { stacks: spec.stacks, grants: spec.grants },
  };
}
