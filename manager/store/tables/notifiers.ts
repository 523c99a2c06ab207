import {
  Facet,
  newNotifierSpec,
  newNotifierState,
  type Notifier,
  type NotifierSpec,
  type NotifierState,
} from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** A webhook or mail server with what it has been told. Its id is its name. */
export interface NotifierRow extends BaseRow {
  readonly spec: NotifierSpec;
  readonly state: NotifierState;
  readonly specVersion: number;
  readonly statusVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const notifiers: TableDescription<NotifierRow, Notifier> = plainTable({
  kind: 'notifier',
  facets: [
    {
      facet: Facet.spec,
      kind: 'notifierSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newNotifierSpec,
    },
    {
      facet: Facet.status,
      kind: 'notifierState',
      field: 'state',
      property: 'state',
      versionProperty: 'statusVersion',
      empty: newNotifierState,
    },
  ],
});
