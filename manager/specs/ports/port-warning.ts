import { NodeState } from '../../../proto/gen/objects.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { asId } from '../../../common/pure/ids.ts';

/** Says that a running task of the service takes no connections, by its node's last report; undefined if none is known. */
export function portWarning(view: StoreView, service: ServiceRow): string | undefined {
  const { name } = service.current.spec;
  const isOwn = (id: string): boolean => view.task(asId(id))?.serviceId === service.id;
  const [first, ...others] = view
    .nodes()
    .filter(({ status }) => status.state === NodeState.nodeReady)
    .flatMap(({ status }) => [...(status.description?.taskWarnings ?? [])])
    .flatMap(([id, text]) => (isOwn(id) ? text : []));
  if (first === undefined) return undefined;
  const more = others.length > 0 ? ` (and ${others.length} more)` : '';
  return `${first}${more}. "shoal service update --force ${name}" replaces the containers, and keeps only their volumes`;
}
