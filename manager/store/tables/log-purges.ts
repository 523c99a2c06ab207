import {
  Facet,
  newLogPurgeSpec,
  type LogPurge,
  type LogPurgeSpec,
} from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** The deletion of a stack's kept logs. Its id is the stack's name, and it outlasts the stack's row. */
interface LogPurgeRow extends BaseRow {
  readonly spec: LogPurgeSpec;
  readonly specVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const logPurges: TableDescription<LogPurgeRow, LogPurge> = plainTable({
  kind: 'logPurge',
  facets: [
    {
      facet: Facet.spec,
      kind: 'logPurgeSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newLogPurgeSpec,
    },
  ],
});
