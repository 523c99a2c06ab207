import type { ServiceSpec } from '../../proto/gen/specs.ts';

export const drainLabel = 'shoal.drain';
export const rebalanceLabel = 'shoal.rebalance';

/** Reads a label, ignoring case and the spaces or carriage return that a label file may leave. */
export function moveLabelValue({ labels }: ServiceSpec, name: string): string | undefined {
  return labels.get(name)?.trim().toLowerCase();
}

/** True when the service's tasks must stop before their replacement starts on another node. */
export function asksToStopFirst(spec: ServiceSpec): boolean {
  return moveLabelValue(spec, drainLabel) === 'stop-first';
}

/** True when the service is rebalanced whenever a node returns. */
export function asksToRebalance(spec: ServiceSpec): boolean {
  return moveLabelValue(spec, rebalanceLabel) === 'auto';
}
