import { asId } from '../../../common/pure/ids.ts';
import { Capability } from '../../../common/pure/cluster/capabilities.ts';
import { isEncrypted, isOverlay } from '../../../common/pure/net/network-kinds.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { sendsEncrypted } from '../../specs/nodes/mesh.ts';
import { isPublished } from '../../specs/nodes/paths.ts';
import type { StoreView } from '../../store/view.ts';
import { countNodes, type Filter, type TaskCapability } from './filter.ts';

const features = {
  [Capability.overlay]: { name: 'overlay networks', errorField: 'overlayError' },
  [Capability.encryption]: { name: 'encrypted networks', errorField: 'encryptionError' },
} as const;

/** The capabilities that a node needs to run a task of `spec`. */
export function neededCapabilities(view: StoreView, spec: ServiceSpec): readonly TaskCapability[] {
  const overlays = (spec.task?.networks ?? [])
    .flatMap(({ target }) => view.network(asId<'network'>(target))?.spec ?? [])
    .filter(isOverlay);
  const needed: TaskCapability[] = overlays.length > 0 ? [Capability.overlay] : [];
  const crossesNodes = overlays.length > 0 || isPublished(spec);
  if (overlays.some(isEncrypted) || (crossesNodes && sendsEncrypted(view)))
    needed.push(Capability.encryption);
  return needed;
}

/** Filter that accepts nodes that advertise `capability`. A node without a description advertises none. */
export function capabilityFilter(capability: TaskCapability): Filter {
  const { name, errorField } = features[capability];
  /** The first error reported by a rejected node. */
  let reason = '';
  return {
    kind: 'capability',
    isDynamic: false,
    check: (_demand, { row }) => {
      const { description } = row.status;
      if (description?.capabilities.includes(capability) === true) return true;
      reason ||= description?.[errorField] ?? '';
      return false;
    },
    explain: (nodes) => `${name} not supported on ${countNodes(nodes)}${reason && `: ${reason}`}`,
  };
}
