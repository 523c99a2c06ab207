import { expect, test } from 'vitest';

import { planTraffic, testedNetworksMax } from '../../../../node/doctor/traffic-plan.ts';
import {
  newEndpointSet,
  newNetworkMember,
  newNodeNetwork,
  newPeer,
  newTopology,
} from '../../../../proto/gen/dispatcher.ts';
import type { Link } from '../../../../worker/dataplane/kernel/ip-listing.ts';
import {
  planKernelState,
  routedBridgeName,
} from '../../../../worker/dataplane/kernel/node-plan.ts';

const ring = Array.from({ length: 100 }, (_, index) => `id${index}`);

/** Plans for `id99`. Network 0 is ingress. @param holders for each network, the nodes that have a task on it */
function planOf(holders: readonly (readonly number[])[], token = 0) {
  const networks = holders.map((_, n) =>
    newNodeNetwork({
      id: `net${n}`,
      name: `net${n}`,
      subnet: `10.1.${n}.0/24`,
      gateway: `10.1.${n}.1`,
      ingress: n === 0,
    }),
  );
  const peers = ring.map((nodeId, n) =>
    newPeer({ nodeId, dataPathAddress: `10.0.0.${n + 1}`, tunnelAddress: `10.218.0.${n + 1}` }),
  );
  const topology = newTopology({ networks, peers });
  const links = networks.map(
    ({ id }) => ({ name: routedBridgeName(id), addresses: [] }) as unknown as Link,
  );
  const members = holders.flatMap((nodes, n) =>
    nodes.map((node) => {
      const addresses = [{ networkId: `net${n}`, address: `10.1.${n}.${node + 2}/24` }];
      return newNetworkMember({ nodeId: `id${node}`, addresses, serving: true });
    }),
  );
  const plan = planKernelState({ nodeId: 'id99', topology, bridged: [], links });
  const sets = new Map([['service', newEndpointSet({ members })]]);
  return planTraffic({ plan, topology, sets }, { ring, token });
}

test('a container probes its gateway and the next two nodes on its network, and the host probes ingress', () => {
  const { senders, fromHost } = planOf([
    [1, 50],
    [7, 30, 60, 99],
    [1, 2],
  ]);
  expect(senders.flatMap(({ probes }) => probes)).toMatchObject([
    { source: '10.1.1.101', destination: '10.1.1.1', nodeId: '' },
    { destination: '10.1.1.9', nodeId: 'id7' },
    { destination: '10.1.1.32', nodeId: 'id30' },
  ]);
  expect(fromHost).toMatchObject([{ source: '10.218.0.100', destination: '10.1.0.3' }]);
});

test('the probes stay few with 100 nodes on 50 networks, and runs cover different networks', () => {
  const everywhere = Array.from({ length: 50 }, () => [...ring.keys()]);
  const first = planOf(everywhere, 0);
  const second = planOf(everywhere, 20);
  expect(first.senders.flatMap(({ probes }) => probes)).toHaveLength(3 * testedNetworksMax);
  expect(first.isPartial).toBe(true);
  expect(second.senders[0]?.networkId).toBe('net21');
});
