import { Facet, newAuthorityKeys, type Authority } from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { AuthorityRow } from '../rows.ts';
import type { TableDescription } from '../table-description.ts';

export const authorities: TableDescription<AuthorityRow, Authority> = plainTable({
  kind: 'authority',
  isInRowObject: true,
  isSingle: true,
  facets: [
    {
      facet: Facet.lifecycle,
      kind: 'authorityKeys',
      field: 'keys',
      property: 'keys',
      versionProperty: 'lifecycleVersion',
      empty: newAuthorityKeys,
    },
  ],
});
