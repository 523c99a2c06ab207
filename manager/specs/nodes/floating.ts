// Which nodes take part in the election for a floating address.
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import {
  newFloatingGroup,
  newFloatingMember,
  type FloatingGroup,
} from '../../../proto/gen/dispatcher.ts';
import type { FloatingReport } from '../../../proto/gen/objects.ts';
import { PublishMode, type FloatingAddress, type PortConfig } from '../../../proto/gen/specs.ts';
import { isDown } from '../../store/node-status.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

export function floatingAddresses(view: StoreView): readonly FloatingAddress[] {
  return view.cluster()?.spec.floatingAddresses ?? [];
}

export function isFloating(view: StoreView, address: string): boolean {
  return floatingAddresses(view).some((one) => one.address === address);
}

export const hostModeRefusal =
  'a host-mode port cannot follow a floating address: publish it in ingress mode, or without an address';

/** The addresses that the engine binds, once, when it starts a task. */
export function hostModeAddresses(ports: readonly PortConfig[] = []): readonly string[] {
  return ports.flatMap((port) => (port.publishMode === PublishMode.host ? port.addresses : []));
}

export function floatingReport({ status }: NodeRow, address: string): FloatingReport | undefined {
  return status.description?.floating.find((one) => one.address === address);
}

export function mayHold({ onlyNodeIds }: FloatingAddress, { id }: NodeRow): boolean {
  return onlyNodeIds.length === 0 || onlyNodeIds.includes(id);
}

/** A node that is down stays a member: its keepalived may still run, and must hear the holder. */
export function floatingGroups(view: StoreView): FloatingGroup[] {
  return floatingAddresses(view).map((spec) => {
    const { address, routerId, provider } = spec;
    const members = view.nodes().flatMap((node) => {
      const report = floatingReport(node, address);
      // A node writes its own report, and its peers put the source into their configuration.
      if (!report || parseIpv4(report.source) === undefined || !mayHold(spec, node)) return [];
      return newFloatingMember({
        nodeId: node.id,
        source: report.source,
        holds: holds(node, report),
        down: isDown(node),
      });
    });
    members.sort((left, right) => compareText(left.nodeId, right.nodeId));
    return newFloatingGroup({ address, routerId, provider, members });
  });
}

/** True if both versions of a node's row yield the same members. */
export function isSameMember(before: NodeRow | undefined, after: NodeRow | undefined): boolean {
  const keyOf = (node: NodeRow | undefined): string =>
    node?.status.description?.floating
      .map((one) => `${one.address} ${one.source} ${holds(node, one)} ${isDown(node)}`)
      .join() ?? '';
  return keyOf(before) === keyOf(after);
}

function holds(node: NodeRow, { heldSinceMs }: FloatingReport): boolean {
  return heldSinceMs > 0 && !isDown(node);
}
