// What a task runner reads from its assignment.
import type { Assignment, NodeNetwork } from '../../proto/gen/dispatcher.ts';
import type { ContainerView } from '../executor/contract.ts';
import { deadlines } from '../deadlines.ts';

export function lostAddresses(
  { addresses }: Assignment,
  container: ContainerView | undefined,
): readonly string[] {
  if (container?.state !== 'running') return [];
  return addresses
    .map(({ address }) => address.split('/')[0] ?? '')
    .filter((address) => !container.addresses.includes(address));
}

/** True when the task is on an overlay network other than ingress. */
export function isOnOverlay({ networks }: Assignment): boolean {
  return networks.some((network) => isRouted(network) && !network.ingress);
}

/** True when published ports or VIPs can lead to a task on the network. */
export function isRouted({ localDriver }: NodeNetwork): boolean {
  return localDriver === '';
}

export function loginOf({ spec }: Assignment): string {
  return spec?.container?.registryAuth ?? '';
}

export function stopGraceMs(assignment: Assignment): number {
  const graceNs = assignment.spec?.container?.stopGracePeriodNs;
  return graceNs === undefined ? deadlines.stopGraceMs : Math.ceil(graceNs / 1e6);
}

/** See `LogKeeping.boundsVersion`. */
export function withNewestKeeping(assignment: Assignment, known?: Assignment): Assignment {
  const was = known?.keepsLogs;
  const is = assignment.keepsLogs;
  return was && is && was.boundsVersion > is.boundsVersion
    ? { ...assignment, keepsLogs: was }
    : assignment;
}
