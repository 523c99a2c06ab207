import type { ServiceSpec } from '../../proto/gen/specs.ts';

/*
 * A bucket is a set of rows with a version, so that a decision can rely on "no other row came or went". Its version is the revision of the
 * last set that added or removed a row, or 0. A change set that deletes an object reads its bucket.
 *
 * Each table has a bucket of its rows under the table's name (`nodes`, `secrets`), except clusters, authorities and tasks. Each of those
 * rows has a bucket `<kind>/<id>` of the rows that refer to it. Its version is forgotten when the object is gone.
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

/** As `secretBucket`, of a config. */
export function configBucket(id: string): string {
  return `config/${id}`;
}

/** The buckets of the networks, secrets and configs that `spec` names. */
export function referencesOf({ task }: ServiceSpec): readonly string[] {
  return [
    ...(task?.networks ?? []).map(({ target }) => networkBucket(target)),
    ...(task?.container?.secrets ?? []).map(({ id }) => secretBucket(id)),
    ...(task?.container?.configs ?? []).map(({ id }) => configBucket(id)),
  ];
}

/** Index key of the networks, secrets or configs with a name, in any case. It is not a bucket. */
export function nameKey(name: string): string {
  return `name/${name.toLowerCase()}`;
}

/** Index key of the services that publish ports. It is not a bucket. */
export const portsKey = 'ports';
