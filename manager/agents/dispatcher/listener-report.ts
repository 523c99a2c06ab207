import { limits } from '../../../common/pure/limits.ts';
import {
  newHostListeners,
  type HostListeners,
  type NodeStatus,
} from '../../../proto/gen/objects.ts';
import { hostListeners } from '../../specs/services/host-sharing.ts';
import { compareText } from '../../store/order.ts';
import type { StoreView } from '../../store/view.ts';

/** Merges a node's report into the stored one. The order is fixed, so that the same ports cause no write. */
export function storedListeners(
  view: StoreView,
  status: NodeStatus,
  report: HostListeners | undefined,
): HostListeners | undefined {
  if (report === undefined) return status.description?.listeners;
  const ports = hostListeners(view, { status }, report.ports)
    .toSorted(
      (left, right) =>
        left.port - right.port ||
        left.protocol - right.protocol ||
        compareText(left.serviceId, right.serviceId),
    )
    .slice(0, limits.hostListeners);
  return newHostListeners({ ports });
}
