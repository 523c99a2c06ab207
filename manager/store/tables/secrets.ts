import type { SecretId } from '../../../common/pure/ids.ts';
import {
  Facet,
  newSecretContent,
  type Secret,
  type SecretContent,
} from '../../../proto/gen/objects.ts';
import { newSecretSpec, type SecretSpec } from '../../../proto/gen/specs.ts';
import { nameKey } from '../buckets.ts';
import { plainTable } from '../plain-table.ts';
import type { TableDescription } from '../table-description.ts';

/** A secret or a config. */
export interface SecretRow {
  readonly id: SecretId;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly spec: SecretSpec;
  /** The lifecycle facet. Only the create writes it. */
  readonly content: SecretContent;
  readonly specVersion: number;
  readonly lifecycleVersion: number;
  readonly rowVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const secrets: TableDescription<SecretRow, Secret> = describe('secret');
export const configs: TableDescription<SecretRow, Secret> = describe('config');

function describe(kind: 'secret' | 'config'): TableDescription<SecretRow, Secret> {
  return plainTable({
    kind,
    facets: [
      {
        facet: Facet.spec,
        kind: `${kind}Spec`,
        field: 'spec',
        property: 'spec',
        versionProperty: 'specVersion',
        empty: newSecretSpec,
      },
      {
        facet: Facet.lifecycle,
        field: 'content',
        property: 'content',
        versionProperty: 'lifecycleVersion',
        empty: newSecretContent,
      },
    ],
    keys: (row) => [nameKey(row.spec.name)],
  });
}
