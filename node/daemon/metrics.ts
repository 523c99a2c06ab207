import type { PublishedPorts } from '../../worker/proxy/port.ts';
import type { MetricSource } from '../metrics/server.ts';
import type { DiskWatch } from './disk-watch.ts';
import type { Node } from './node.ts';

/**
 * The daemon's Prometheus gauges, in addition to the process metrics. Listed in docs/reference/metrics.md.
 */
export function daemonMetrics(
  node: Node,
  proxy: PublishedPorts,
  room: DiskWatch,
): readonly MetricSource[] {
  return [
    {
      name: 'shoal_node_manager',
      help: '1 while this node is a manager that serves, 0 otherwise.',
      read: () => (node.facts().controlAvailable ? 1 : 0),
    },
    {
      name: 'shoal_node_swarm_error',
      help: '1 while the swarm state of this node is error, 0 otherwise.',
      read: () => (node.facts().swarmState === 'error' ? 1 : 0),
    },
    {
      name: 'shoal_proxy_running',
      help: '1 while a proxy process serves the published ports or the service names of this node, 0 otherwise.',
      read: () => (proxy.status().running ? 1 : 0),
    },
    {
      name: 'shoal_proxy_error',
      help: '1 while this node needs a proxy process and cannot start one, 0 otherwise.',
      read: () => {
        const { running, error } = proxy.status();
        return running || error === undefined ? 0 : 1;
      },
    },
    {
      name: 'shoal_proxy_failed_ports',
      help: 'Published ports that could not be bound on this node.',
      read: () => (node.agent?.portFailures ?? proxy.status().failures).length,
    },
    {
      name: 'shoal_node_disk_free_bytes',
      help: 'Bytes that are free on the device that holds the data root.',
      read: () => room.freeBytes,
    },
    {
      name: 'shoal_node_disk_short',
      help: '1 while changes are refused because the disk is nearly full, 0 otherwise.',
      read: () => (room.shortage === undefined ? 0 : 1),
    },
  ];
}
