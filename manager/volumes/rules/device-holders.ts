import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** The only node that has a volume of the spec which binds a local path, as after the service was removed and created again. */
export function deviceHolders(view: StoreView, spec: ServiceSpec): readonly NodeRow[] {
  const names = new Set(spec.task?.container?.mounts.map(({ source }) => source));
  const holders = view
    .nodes()
    .filter(({ status }) =>
      status.description?.volumes?.hostPathVolumes.some((one) => names.has(one)),
    );
  return holders.length === 1 ? holders : [];
}
