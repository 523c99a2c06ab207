import { countNodes, type Filter } from './filter.ts';

/** Filter that rejects nodes on which another task binds one of the task's host-mode ports. */
export const hostPortsFilter: Filter = {
  kind: 'hostPorts',
  isDynamic: true,
  check: ({ hostPorts }, offer) => !hostPorts.some((port) => offer.usesHostPort(port)),
  explain: (nodes) => `host-mode port already in use on ${countNodes(nodes)}`,
};
