import { asId, type ServiceId } from '../../../common/pure/ids.ts';
import type { TaskRow } from '../../store/rows.ts';
import { slotIdOf, type SlotId } from './slot.ts';

/** A parsed work-queue key of the orchestrators: a service or one of its slots. */
export type ScopeKey =
  | { readonly kind: 'service'; readonly serviceId: ServiceId }
  | { readonly kind: 'slot'; readonly serviceId: ServiceId; readonly slot: SlotId };

/** Returns the work-queue key for a whole service. */
export function serviceKey(serviceId: string): string {
  return `service/${serviceId}`;
}

/**
 * Returns the work-queue key for the task's slot. The cost of reconciling a slot does not depend on
 * the size of the service.
 */
export function slotKeyOf(task: TaskRow): string {
  const { number, nodeId } = slotIdOf(task);
  const key = `slot/${task.serviceId}/${number}`;
  return number === 0 ? `${key}/${nodeId}` : key;
}

/** Reads a key that `serviceKey` or `slotKeyOf` made; undefined for any other. */
export function parseKey(key: string): ScopeKey | undefined {
  const [kind, id, number, nodeId = ''] = key.split('/');
  if (id === undefined) return undefined;
  if (kind === 'service') return { kind, serviceId: asId<'service'>(id) };
  if (kind !== 'slot' || number === undefined) return undefined;
  const slot = { number: Number(number), nodeId: asId<'node'>(nodeId) };
  return { kind, serviceId: asId<'service'>(id), slot };
}

/** Returns the distinct work-queue keys of the tasks' slots. */
export function slotKeysOf(tasks: readonly TaskRow[]): readonly string[] {
  return [...new Set(tasks.map(slotKeyOf))];
}
