import type { RequestContext } from '../../common/ports/api-call.ts';
import type { Login, LoginApi } from '../../proto/ports/image-api.ts';
import { invalid, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import {
  canonicalRegistry,
  encodeRegistryAuth,
  isGarbled,
  loginRegistryOf,
} from '../../common/pure/images/registry-auth.ts';
import { formatRfc3339 } from '../../common/pure/time/rfc3339.ts';
import { reasonAs } from '../../common/pure/cluster/reason-formats.ts';
import {
  Facet,
  newRegistryLogin,
  newRegistryLoginSpec,
  Table,
  type RegistryLoginSpec,
} from '../../proto/gen/objects.ts';
import type { StoredLogin } from '../../proto/http/images.ts';
import { createOp, deleteOp, giveBack, putOp, readOf, take } from '../store/ops.ts';
import type { StoreView } from '../store/view.ts';
import { submitAnyway, submitChange, type Change } from '../proposer/submit.ts';
import { isImageReference } from '../controlapi/validate/image-reference.ts';
import type { ControlParts } from '../controlapi/control-parts.ts';
import { freshView } from '../controlapi/fresh-view.ts';

/** Registry logins of a cluster. */
const maxRegistryLogins = 100;

const claimSpace = 'registry';

/** The use cases of registry logins on one manager. */
export class LoginControl implements LoginApi {
  readonly #parts: ControlParts;

  constructor(parts: ControlParts) {
    this.#parts = parts;
  }

  async put(context: RequestContext, login: Login): Promise<string> {
    const id = this.#parts.newServiceId();
    const spec = loginSpec(login);
    return await submitChange(this.#parts, context, (view) => loginChange(view, id, spec));
  }

  async list(context: RequestContext): Promise<readonly StoredLogin[]> {
    const view = await freshView(this.#parts, context);
    return view
      .rows(Table.registryLogins)
      .map(({ spec, updatedAtMs }) => ({
        Registry: spec.registry,
        Username: spec.username,
        UpdatedAt: formatRfc3339(updatedAtMs),
        Warning: isGarbled(spec.auth)
          ? 'the stored password was not UTF-8 text; log in again'
          : undefined,
      }))
      .toSorted((left, right) => (left.Registry < right.Registry ? -1 : 1));
  }

  remove(context: RequestContext, given: string): Promise<void> {
    const registry = canonicalRegistry(given);
    return submitAnyway(this.#parts, context, (view) => {
      const [row] = view.named(Table.registryLogins, registry);
      if (row === undefined)
        throw new ShoalError('notFound', `the cluster has no login for ${registry}`);
      const facet = { table: Table.registryLogins, key: row.id, facet: Facet.row };
      return {
        reason: reasonAs('registryLogout', registry),
        reads: [readOf(facet, row.rowVersion)],
        claims: [giveBack(claimSpace, registry, row.id)],
        ops: [deleteOp(Table.registryLogins, row.id)],
        result: undefined,
      };
    });
  }

  authFor(image: string): string {
    // The engine might find another registry in a malformed reference.
    if (!isImageReference(image)) return '';
    const [row] = this.#parts.proposer.view.named(Table.registryLogins, loginRegistryOf(image));
    return row?.spec.auth ?? '';
  }
}

/** The errors repeat none of the input, because a password may be in the wrong field. */
function loginSpec({ registry: given, username, password }: Login): RegistryLoginSpec {
  const registry = canonicalRegistry(given);
  const sample = `${registry}/image`;
  if (!isImageReference(sample) || loginRegistryOf(sample) !== registry) {
    throw invalid(
      'the registry must be a host name without a path, such as ghcr.io or registry.example.com:5000',
    );
  }
  if (username === '' || password === '')
    throw invalid('the user name and the password must not be empty');
  if (/[:\p{Cc}]/u.test(username))
    throw invalid('the user name has a colon or a control character');
  if (username.length + password.length > limits.registryLoginLength) {
    throw invalid(
      `the user name and the password are longer than ${limits.registryLoginLength} characters`,
    );
  }
  const auth = encodeRegistryAuth(registry, username, password);
  if (isGarbled(auth)) throw invalid('the user name or the password is not UTF-8 text');
  return newRegistryLoginSpec({ registry, username, auth });
}

function loginChange(view: StoreView, id: string, spec: RegistryLoginSpec): Change<string> {
  const { registry } = spec;
  const change = {
    reason: reasonAs('registryLogin', registry),
    reads: [],
    claims: [],
    result: registry,
  };
  const [row] = view.named(Table.registryLogins, registry);
  if (row !== undefined) {
    const facet = { table: Table.registryLogins, key: row.id, facet: Facet.spec };
    const ops = [putOp(facet, { kind: 'registryLoginSpec', value: spec })];
    return { ...change, reads: [readOf(facet, row.specVersion)], ops };
  }
  if (view.claimCount(claimSpace) >= maxRegistryLogins) {
    throw new ShoalError(
      'limitExceeded',
      `the cluster has ${maxRegistryLogins} registry logins, which is the limit: log out of one first`,
    );
  }
  const ops = [createOp({ kind: 'registryLogin', value: newRegistryLogin({ id, spec }) })];
  return { ...change, claims: [take(claimSpace, registry, id)], ops };
}
