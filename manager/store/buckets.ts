import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { routesOf } from '../../common/pure/routes/service-routes.ts';

/*
 * A bucket is a versioned set of rows. Reading its version lets a change set require that no row
 * was added or removed (phantom protection). The version is the revision of the last such change,
 * or 0. A change set that deletes an object reads the object's bucket.
 *
 * Each table except clusters, authorities and tasks has a bucket of its rows, named after the table
 * (`nodes`, `secrets`). Each of those rows has a bucket `<kind>/<id>` of the rows that refer to it,
 * which is dropped with the row.
 */

/** Bucket of all nodes. */
export const nodesBucket = 'nodes';
/** Bucket of all services. */
export const servicesBucket = 'services';
/** Bucket of all networks. */
export const networksBucket = 'networks';

/** Bucket of the tasks of a service. */
export function serviceBucket(id: string): string {
  return `service/${id}`;
}

/** Bucket of the tasks and attachments on a node. */
export function nodeBucket(id: string): string {
  return `node/${id}`;
}

/** Bucket of the services and attachments on a network. A new task whose spec names the network changes it too. */
export function networkBucket(id: string): string {
  return `network/${id}`;
}

/** Bucket of the services that use a secret. A new task whose spec names the secret changes it too. */
export function secretBucket(id: string): string {
  return `secret/${id}`;
}

/**
 * Bucket of the services that use a config. A new task whose spec names the config changes it too.
 */
export function configBucket(id: string): string {
  return `config/${id}`;
}

/** The buckets of the networks, secrets and configs that `spec` names. */
export function referencesOf(spec: ServiceSpec): readonly string[] {
  const { task } = spec;
  return [
    ...(task?.networks ?? []).map(({ target }) => networkBucket(target)),
    ...(task?.container?.secrets ?? []).map(({ id }) => secretBucket(id)),
    ...(task?.container?.configs ?? []).map(({ id }) => configBucket(id)),
    ...routeSecretIds(spec).map((id) => secretBucket(id)),
  ];
}

/** The ids of the secrets that hold the certificates and the users of a service's routes. */
export function routeSecretIds(spec: ServiceSpec | undefined): string[] {
  const ids = routesOf(spec).flatMap((one) => [one.tlsSecretId, one.guards?.authSecretId ?? '']);
  return ids.filter((id) => id !== '');
}

/**
 * Case-insensitive index key for finding services, networks, secrets or configs by name. It is not a bucket.
 */
export function nameKey(name: string): string {
  return `name/${name.toLowerCase()}`;
}

/** Index key of the services that publish ports. It is not a bucket. */
export const portsKey = 'ports';

/** Index key of the services that have an HTTP route. It is not a bucket. */
export const routesKey = 'routes';

/** Index key of the services that have a mount. It is not a bucket. */
export const mountsKey = 'mounts';

/** Index key of the services that have a mount with a template in its source. It is not a bucket. */
export const templatedSourceKey = 'templated-source';

/** Index key of the services that have a mount with this source. It is not a bucket. */
export function mountSourceKey(source: string): string {
  return source.includes('{{') ? templatedSourceKey : `source/${source}`;
}

/** Index key of the services that have a link of a placement group. It is not a bucket. */
export const groupsKey = 'groups';

/** Index key of the services that are a hub of this link. It is not a bucket. */
export function hubKey(key: string): string {
  return `hub/${key}`;
}

/** Index key of the services that have this link. It is not a bucket. */
export function linkKey(key: string): string {
  return `link/${key}`;
}
