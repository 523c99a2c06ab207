import { isOverlay } from '../../common/pure/net/network-kinds.ts';
import { PublishMode, type ServiceSpec } from '../../proto/gen/specs.ts';
import type { NetworkRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { networkWithId } from './predefined-networks.ts';

/** Swarm mode's exact error text for a missing ingress network. */
export const noIngress = 'service needs ingress network, but no ingress network is present';

/** The overlay networks that a service's tasks attach to, or an error if one is missing. */
export type Attachments =
  | { readonly kind: 'networks'; readonly networks: readonly NetworkRow[] }
  | { readonly kind: 'missing'; readonly error: string };

/** True when a port of the service is published on every node. */
export function publishesIngress(spec: ServiceSpec): boolean {
  return spec.endpoint?.ports.some((port) => port.publishMode === PublishMode.ingress) ?? false;
}

/** True when the service's tasks need an address on the ingress network. */
export function needsIngress(spec: ServiceSpec): boolean {
  return spec.route !== undefined || publishesIngress(spec);
}

export function ingressNetwork(view: StoreView): NetworkRow | undefined {
  return view.networks().find((network) => network.spec.ingress);
}

/** Networks in which each task needs an address: the overlays that the spec names, and `ingress` for published ports and routes. */
export function attachmentsOf(view: StoreView, spec: ServiceSpec): Attachments {
  const networks = new Map<string, NetworkRow>();
  if (needsIngress(spec)) {
    const ingress = ingressNetwork(view);
    if (ingress === undefined) return { kind: 'missing', error: noIngress };
    networks.set(ingress.id, ingress);
  }
  for (const { target } of spec.task?.networks ?? []) {
    const network = networkWithId(view, target);
    if (network === undefined) return { kind: 'missing', error: `network ${target} not found` };
    if (isOverlay(network.spec)) networks.set(network.id, network);
  }
  return { kind: 'networks', networks: [...networks.values()] };
}

/** Returns the spec's node-local networks, on which the node's engine assigns the addresses. */
export function nodeLocalNetworks(view: StoreView, spec: ServiceSpec): readonly NetworkRow[] {
  return (spec.task?.networks ?? [])
    .flatMap(({ target }) => networkWithId(view, target) ?? [])
    .filter((network) => !isOverlay(network.spec));
}
