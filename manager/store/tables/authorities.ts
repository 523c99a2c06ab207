import {
  Facet,
  newAuthorityKeys,
  type Authority,
  type AuthorityKeys,
} from '../../../proto/gen/objects.ts';
import { featureLevel, levelNeeded } from '../levels.ts';
import { plainTable } from '../plain-table.ts';
import type { AuthorityRow } from '../rows.ts';
import type { TableDescription } from '../table-description.ts';

export const authorities: TableDescription<AuthorityRow, Authority> = plainTable({
  kind: 'authority',
  level: featureLevel.base,
  isSingle: true,
  facets: [
    {
      facet: Facet.lifecycle,
      kind: 'authorityKeys',
      field: 'keys',
      property: 'keys',
      versionProperty: 'lifecycleVersion',
      empty: newAuthorityKeys,
      levelOf: (keys: AuthorityKeys) =>
        levelNeeded({
          certificateRotation: keys.rotation !== undefined || keys.crossSignedDer.length > 0,
          autolock: keys.unlockKey !== '',
        }),
    },
  ],
});
