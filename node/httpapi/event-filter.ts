import { hasLabel } from '../../common/pure/labels/label-filter.ts';
import { anyOf } from '../../manager/controlapi/filters.ts';
import type { ClusterEvent, Filters } from '../../proto/ports/cluster-api.ts';

/** Filters that name one object by id or name; each must match, whatever the type of the event (moby's `events.Filter`). */
const objectFilters = [
  'builder',
  'config',
  'container',
  'daemon',
  'image',
  'network',
  'node',
  'plugin',
  'secret',
  'service',
  'task',
  'volume',
] as const;

/** True if a cluster event matches the client's filters. */
export function eventPasses(event: ClusterEvent, filters: Filters): boolean {
  const name = event.attributes.get('name') ?? '';
  return (
    isOffered(event, filters) &&
    anyOf(filters, 'type', (value) => value === event.type) &&
    anyOf(filters, 'event', (value) => value === event.action) &&
    anyOf(filters, 'scope', (value) => value === 'swarm') &&
    objectFilters.every((key) =>
      anyOf(filters, key, (value) => event.id.startsWith(value) || name.startsWith(value)),
    ) &&
    (filters.get('label') ?? []).every((wanted) => hasLabel(event.attributes, wanted))
  );
}

/**
 * A client gets health and cluster events only if it names their type. The other task events need
 * no filter.
 */
function isOffered({ type, action }: ClusterEvent, filters: Filters): boolean {
  if (action !== 'health_status' && type !== 'cluster') return true;
  return filters.get('type')?.includes(type) === true || (filters.get(type) ?? []).length > 0;
}
