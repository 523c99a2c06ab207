import {
  Facet,
  newPulledImageStatus,
  type PulledImage,
  type PulledImageStatus,
} from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** The nodes that have an image which a failover may need. See `manager/lifecycle/image-holders.ts`. */
export interface PulledImageRow extends BaseRow {
  readonly status: PulledImageStatus;
  readonly statusVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const pulledImages: TableDescription<PulledImageRow, PulledImage> = plainTable({
  kind: 'pulledImage',
  facets: [
    {
      facet: Facet.status,
      kind: 'pulledImageStatus',
      field: 'status',
      property: 'status',
      versionProperty: 'statusVersion',
      empty: newPulledImageStatus,
    },
  ],
});
