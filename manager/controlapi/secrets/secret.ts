import type { Filters } from '../../../proto/ports/cluster-api.ts';
import type { SecretInput } from '../../../proto/ports/secret-api.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import {
  fileKinds,
  fileReferences,
  type FileKind,
} from '../../../common/pure/docker/file-references.ts';
import { GuardLabel, labelError, RouteLabel } from '../../../common/pure/labels/labels.ts';
import type { Read } from '../../../proto/gen/changeset.ts';
import { Facet, newSecret, newSecretContent, Table } from '../../../proto/gen/objects.ts';
import type { HttpRoute, ServiceSpec } from '../../../proto/gen/specs.ts';
import { labelsUpdateReason, reasonWith } from '../../reports/timeline/reasons.ts';
import { configBucket, secretBucket } from '../../store/buckets.ts';
import { createOp, deleteOp, giveBack, putOp, readBucket, readOf, take } from '../../store/ops.ts';
import type { SecretRow } from '../../store/tables/secrets.ts';
import type { StoreView } from '../../store/view.ts';
import { anyOf, checkFilters, labelsMatch } from '../filters.ts';
import { lookUp } from '../lookup.ts';
import type { Change } from '../../proposer/submit.ts';
import { referenceField } from '../validate/file-references.ts';
import { checkSecret, checkSecretSize } from '../validate/secret.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';

const tables = { secret: Table.secrets, config: Table.configs } as const;
const buckets = { secret: secretBucket, config: configBucket } as const;

/**
 * Finds a secret or config by id, name or id prefix.
 *
 * @throws ShoalError `notFound`, `ambiguous`
 */
export function findSecret(view: StoreView, kind: FileKind, ref: string): SecretRow {
  const table = tables[kind];
  return lookUp<SecretRow>(
    {
      kind,
      byId: (id) => view.row(table, id),
      byName: (name) => view.named(table, name),
      all: () => view.rows(table),
    },
    ref,
  );
}

/**
 * Lists the secrets or configs that match `filters`. The `name` filter matches a prefix, `names` a
 * whole name.
 */
export function filterSecrets(view: StoreView, kind: FileKind, filters: Filters): SecretRow[] {
  checkFilters(filters, ['id', 'label', 'name', 'names']);
  return view
    .rows(tables[kind])
    .filter(
      ({ id, spec }) =>
        anyOf(filters, 'id', (value) => id.startsWith(value)) &&
        anyOf(filters, 'name', (value) => spec.name.startsWith(value)) &&
        anyOf(filters, 'names', (value) => spec.name === value) &&
        labelsMatch(filters, 'label', spec.labels),
    );
}

/**
 * Builds the change that creates a secret or config. Names are unique within each kind, ignoring
 * case.
 */
export function createSecretChange(
  view: StoreView,
  kind: FileKind,
  id: string,
  { spec, data, mayBeEmpty }: SecretInput & { readonly mayBeEmpty?: boolean },
): Change<string> {
  checkSecret(kind, spec, data, mayBeEmpty);
  const [taken] = view.named(tables[kind], spec.name);
  if (taken !== undefined) {
    throw new ShoalError('nameConflict', `${kind} name is taken`, {
      fields: { kind, name: spec.name, id: taken.id },
    });
  }
  return {
    reason: `${kind} create`,
    reads: [],
    claims: [take(`${kind}-name`, spec.name.toLowerCase(), id)],
    ops: [createOp({ kind, value: newSecret({ id, spec, content: newSecretContent({ data }) }) })],
    result: id,
  };
}

/**
 * Builds the change that updates the labels of a secret or config. Unchanged data is accepted,
 * because `docker stack deploy` resends it with every update.
 */
export function updateSecretChange(
  view: StoreView,
  kind: FileKind,
  ref: string,
  { version, spec, data }: SecretInput & { readonly version: number },
): Change<void> {
  const row = findSecret(view, kind, ref);
  if (spec.name !== row.spec.name || (data.length > 0 && !isSameData(data, row.content.data))) {
    throw new ShoalError('invalidSpec', 'only updates to Labels are allowed', {
      fields: { field: spec.name === row.spec.name ? 'Data' : 'Name' },
    });
  }
  if (spec.templating !== '' && spec.templating !== row.spec.templating) {
    throw new ShoalError('invalidSpec', 'only updates to Labels are allowed', {
      fields: { field: 'Templating' },
    });
  }
  if (row.specVersion !== version) throw new ShoalError('outOfSequence', 'update out of sequence');
  const value = { ...row.spec, labels: spec.labels };
  checkSecretSize(kind, value);
  const facet = { table: tables[kind], key: row.id, facet: Facet.spec };
  return {
    reason: labelsUpdateReason(kind, row.spec.labels, spec.labels),
    reads: [readOf(facet, version)],
    claims: [],
    ops: [putOp(facet, { kind: `${kind}Spec`, value })],
    result: undefined,
  };
}

/**
 * Builds the change that removes an unused secret or config. It reads the bucket of its users, so
 * the removal fails if a service starts using it concurrently.
 */
export function removeSecretChange(view: StoreView, kind: FileKind, ref: string): Change<void> {
  const row = findSecret(view, kind, ref);
  const { id, spec } = row;
  const bucket = buckets[kind](id);
  const users = view.servicesUsing(bucket).map(({ current }) => current.spec.name);
  if (users.length > 0) {
    const noun = users.length === 1 ? 'service' : 'services';
    throw new ShoalError(
      'invalidSpec',
      `${kind} '${spec.name}' is in use by the following ${noun}: ${users.toSorted().join(', ')}`,
    );
  }
  return {
    reason: reasonWith(`${kind} remove`, spec.name),
    reads: [existenceRead(kind, row), readBucket(bucket, view.bucketVersion(bucket))],
    claims: view.claimsOf(id).map(({ space, key }) => giveBack(space, key, id)),
    ops: [deleteOp(tables[kind], id)],
    result: undefined,
    // A stale view may treat `ref` as an id prefix when it is the name of a newer object.
    needsFreshView: ref !== id && ref.toLowerCase() !== spec.name.toLowerCase(),
  };
}

/**
 * Returns the preconditions that the secrets and configs referenced by `spec` still exist.
 *
 * @throws ShoalError `invalidSpec {field}` if one does not exist with the given id and name
 */
export function secretReads(view: StoreView, spec: ServiceSpec): Read[] {
  const references = fileReferences(spec.task?.container);
  const fileReads = fileKinds.flatMap((kind) => {
    const reads = new Map<string, Read>();
    const missing: string[] = [];
    for (const { id, name } of references.filter((reference) => reference.kind === kind)) {
      const row = view.row(tables[kind], id);
      if (row?.spec.name === name) reads.set(id, existenceRead(kind, row));
      else missing.push(name);
    }
    if (missing.length === 0) return [...reads.values()];
    const noun = missing.length === 1 ? kind : `${kind}s`;
    throw new ShoalError('invalidSpec', `${noun} not found: ${missing.join(', ')}`, {
      fields: { field: referenceField[kind] },
    });
  });
  return [...fileReads, ...routesOf(spec).flatMap((route) => routeSecretReads(view, route))];
}

function routeSecretReads(view: StoreView, route: HttpRoute): Read[] {
  const read = (label: string, id = '', name = ''): Read[] => {
    if (id === '') return [];
    const row = view.row(Table.secrets, id);
    if (row !== undefined) return [existenceRead('secret', row)];
    throw labelError(`label ${routeLabel(label, route.name)}: secret ${name} was removed`);
  };
  return [
    ...read(RouteLabel.tls, route.tlsSecretId, route.tlsSecret),
    ...read(GuardLabel.auth, route.guards?.authSecretId, route.guards?.authSecret),
  ];
}

/**
 * Precondition: the secret or config still exists. Its content is immutable, so that facet's
 * version changes only on deletion.
 */
function existenceRead(kind: FileKind, row: SecretRow): Read {
  return readOf({ table: tables[kind], key: row.id, facet: Facet.lifecycle }, row.lifecycleVersion);
}

/** Constant-time comparison of secret data. */
function isSameData(left: Uint8Array, right: Uint8Array): boolean {
  if (left.length !== right.length) return false;
  return left.reduce((bits, byte, index) => bits | (byte ^ (right[index] ?? 0)), 0) === 0;
}
