import type { MetricSpec } from '../../common/ports/metrics.ts';
import type { PeerState } from '../dataplane/liveness/peer-detector.ts';

export const peersMetric: MetricSpec = {
  name: 'shoal_network_peers',
  help: 'Number of other nodes, by probe state as seen from this node.',
  label: 'state',
};

export const peerStates: readonly PeerState[] = [
  'answering',
  'silent',
  'neverAnswered',
  'unprobed',
];

export const peerLossesMetric: MetricSpec = {
  name: 'shoal_network_peer_losses_total',
  help: 'How often another node stopped answering the probes of this node.',
};

export const deadContainersMetric: MetricSpec = {
  name: 'shoal_network_dead_containers',
  help: 'Containers that this node excludes from load balancing because they are stopped or unhealthy.',
};
