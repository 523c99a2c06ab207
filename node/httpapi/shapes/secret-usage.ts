import type { ServiceView } from '../../../proto/ports/cluster-api.ts';
import type { SecretView } from '../../../proto/ports/secret-api.ts';
import {
  type FileKind,
  fileKinds,
  fileReferences,
} from '../../../common/pure/docker/file-references.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { SecretUsage } from '../../../proto/http/secret-usage.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';

/** Lists the secrets and then the configs, each with the services whose current spec refers to it. */
export function secretUsage(
  files: Readonly<Record<FileKind, Iterable<SecretView>>>,
  services: Iterable<ServiceView>,
): SecretUsage[] {
  const users = new Map<string, Set<string>>();
  for (const { meta, spec } of services) {
    const keys = [
      ...fileReferences(spec.task?.container).map(({ kind, id }) => `${kind} ${id}`),
      ...routesOf(spec).map(({ tlsSecretId }) => `secret ${tlsSecretId}`),
      ...routesOf(spec).map(({ guards }) => `secret ${guards?.authSecretId ?? ''}`),
    ];
    for (const key of keys) users.set(key, (users.get(key) ?? new Set<string>()).add(meta.id));
  }
  return fileKinds.flatMap((Kind) =>
    Array.from(files[Kind], ({ meta, spec }) => ({
      Kind,
      ID: meta.id,
      Name: spec.name,
      CreatedAt: formatRfc3339(meta.createdAtMs),
      Stack: spec.labels.get(stackNamespaceLabel) ?? '',
      ServiceIDs: [...(users.get(`${Kind} ${meta.id}`) ?? [])],
    })),
  );
}
