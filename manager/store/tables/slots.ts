import {
  Facet,
  newSlotIdentity,
  type SlotIdentity,
  type StoredSlot,
} from '../../../proto/gen/objects.ts';
import { mountsKey, nameKey } from '../buckets.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';
import { stackKey } from './stacks.ts';

/** What a slot of a stack's service passes from task to task. It outlives the service, as a volume does. */
export interface SlotRow extends BaseRow {
  readonly identity: SlotIdentity;
  readonly statusVersion: number;
  readonly unknown: Uint8Array | undefined;
}

/** The index key of a service's slots that have or had an image's volume. */
export function mountingKey(service: string): string {
  return `${mountsKey}/${service}`;
}

/** The index key of the slots that have or had this volume. */
export function volumeKey(name: string): string {
  return `volume/${name}`;
}

export const slots: TableDescription<SlotRow, StoredSlot> = plainTable({
  kind: 'slot',
  facets: [
    {
      facet: Facet.status,
      kind: 'slotIdentity',
      field: 'identity',
      property: 'identity',
      versionProperty: 'statusVersion',
      empty: newSlotIdentity,
    },
  ],
  keys: ({ identity: { stack, service, volumes } }) => [
    stackKey(stack),
    nameKey(service),
    ...(volumes.length > 0 ? [mountsKey, mountingKey(service)] : []),
    ...volumes.map(({ name }) => volumeKey(name)),
  ],
});
