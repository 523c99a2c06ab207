import {
  Facet,
  IncidentKind,
  newIncidentRecord,
  type Incident,
  type IncidentRecord,
} from '../../../proto/gen/objects.ts';
import { levelNeeded } from '../levels.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** A crash, a restart, a kill, a problem or a loss of data. See `manager/reports/timeline/incident-bounds.ts` for how long it stays. */
export interface IncidentRow extends BaseRow {
  readonly record: IncidentRecord;
  readonly statusVersion: number;
  readonly unknown: Uint8Array | undefined;
}

/** The index keys of incidents. */
export const incidentKeys = {
  ofKind: (kind: IncidentKind): string => `kind/${kind}`,
  ofTask: (taskId: string): string => `task/${taskId}`,
  ofServiceOnNode: (serviceId: string, nodeId: string): string => `place/${serviceId}/${nodeId}`,
} as const;

export const incidents: TableDescription<IncidentRow, Incident> = plainTable({
  kind: 'incident',
  facets: [
    {
      facet: Facet.status,
      kind: 'incidentRecord',
      field: 'record',
      property: 'record',
      versionProperty: 'statusVersion',
      empty: newIncidentRecord,
      levelOf: ({ kind, sinceMs }: IncidentRecord) =>
        levelNeeded({ announcedLosses: kind === IncidentKind.incidentLoss || sinceMs > 0 }),
    },
  ],
  keys: ({ record: { kind, serviceId, nodeId, sources } }: IncidentRow) => [
    incidentKeys.ofKind(kind),
    ...(kind === IncidentKind.incidentProblem
      ? []
      : [incidentKeys.ofServiceOnNode(serviceId, nodeId)]),
    ...sources.map(({ taskId }) => incidentKeys.ofTask(taskId)),
  ],
});
