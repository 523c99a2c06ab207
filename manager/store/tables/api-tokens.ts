import { Facet, type ApiToken } from '../../../proto/gen/objects.ts';
import { newApiTokenSpec, type ApiTokenSpec } from '../../../proto/gen/specs.ts';
import { nameKey } from '../buckets.ts';
import { plainTable } from '../plain-table.ts';
import type { TableDescription } from '../table-description.ts';

/** A credential of the remote API. */
export interface ApiTokenRow {
  readonly id: string;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** Only the create writes it. */
  readonly spec: ApiTokenSpec;
  readonly specVersion: number;
  readonly rowVersion: number;
  readonly unknown: Uint8Array | undefined;
}

/** The index key of the token whose credential has the SHA-256 `digest`. */
export function digestKey(digest: string): string {
  return `digest/${digest}`;
}

export const apiTokens: TableDescription<ApiTokenRow, ApiToken> = plainTable({
  kind: 'apiToken',
  facets: [
    {
      facet: Facet.spec,
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newApiTokenSpec,
    },
  ],
  keys: ({ spec }) => [nameKey(spec.name), digestKey(spec.digest)],
});
