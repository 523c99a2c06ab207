import { featureLevel } from '../../../common/pure/cluster/feature-levels.ts';
import { volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';
import { Facet, newVolumeHome, type Volume } from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { TableDescription } from '../table-description.ts';
import type { VolumeRow } from './volumes.ts';

/**
 * The backups of one node's copy of a volume, indexed by the volume's name. The id is a `copyName`. The row has the form
 * of a volume's, so that the same code backs up both, but its `home` binds no task, and it never has an operation.
 */
export const nodeCopies: TableDescription<VolumeRow, Volume> = plainTable({
  kind: 'nodeCopy',
  level: featureLevel.copyBackups,
  facets: [
    {
      facet: Facet.placement,
      field: 'home',
      property: 'home',
      versionProperty: 'placementVersion',
      empty: newVolumeHome,
    },
    {
      facet: Facet.status,
      kind: 'nodeCopyBackups',
      field: 'backups',
      property: 'backups',
      versionProperty: 'statusVersion',
    },
  ],
  keys: ({ id }) => [volumeOfCopy(id)],
});
