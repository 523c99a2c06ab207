import type { Metrics, MetricSpec } from '../../common/ports/metrics.ts';

/** The kind of network state that a repair restored. */
export type RepairKind = 'bridge' | 'link' | 'sysctl' | 'route' | 'nft' | 'iptables';

export type CountRepairs = (kind: RepairKind, count: number) => void;

const repairs: MetricSpec = {
  name: 'shoal_network_repairs_total',
  help: 'Parts of the network state that something else changed or removed and the node restored.',
  label: 'kind',
};

export function repairCounter(metrics: Metrics): CountRepairs {
  const kinds: readonly RepairKind[] = ['bridge', 'link', 'sysctl', 'route', 'nft', 'iptables'];
  const counters = new Map(kinds.map((kind) => [kind, metrics.counter(repairs, kind)]));
  return (kind, count) => counters.get(kind)?.(count);
}
