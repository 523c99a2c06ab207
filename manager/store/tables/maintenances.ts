import { Facet, type MaintainedStack } from '../../../proto/gen/objects.ts';
import { newMaintenance, type Maintenance } from '../../../proto/gen/specs.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** A stack whose routes are in maintenance. Its id is the stack's name. */
interface MaintenanceRow extends BaseRow {
  readonly spec: Maintenance;
  readonly specVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const maintenances: TableDescription<MaintenanceRow, MaintainedStack> = plainTable({
  kind: 'maintainedStack',
  facets: [
    {
      facet: Facet.spec,
      kind: 'maintenance',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newMaintenance,
    },
  ],
});
