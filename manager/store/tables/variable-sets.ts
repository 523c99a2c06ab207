import {
  Facet,
  newVariableSetSpec,
  type VariableSet,
  type VariableSetSpec,
} from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** The stored variables of a stack, or of the previews that match a pattern. Its id is that name or pattern. */
export interface VariableSetRow extends BaseRow {
  readonly spec: VariableSetSpec;
  readonly specVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const variableSets: TableDescription<VariableSetRow, VariableSet> = plainTable({
  kind: 'variableSet',
  facets: [
    {
      facet: Facet.spec,
      kind: 'variableSetSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newVariableSetSpec,
    },
  ],
});
