import { asId } from '../../../common/pure/ids.ts';
import { networkIdLabel } from '../../../common/pure/net/network-kinds.ts';
import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';

interface RunningAddress {
  readonly node: SimNode;
  readonly containerId: string;
  readonly name: string;
  readonly networkId: string;
  readonly address: string;
}

/**
 * Checks invariant N1 when a container starts: no other running container has one of its addresses.
 * There are two exceptions: the node of either container has left or was removed, or the network of
 * either was removed and its subnet is in use again. A node that is only down or partitioned keeps
 * the addresses of its tasks, even of tasks that the manager has shut down.
 */
export function checkStartedAddresses(world: World, { id }: Readonly<FakeContainer>): void {
  const view = world.manager?.view;
  if (view === undefined) return;
  const isGivenUp = ({ node, networkId }: RunningAddress): boolean =>
    view.node(node.nodeId) === undefined || view.network(asId(networkId)) === undefined;
  const running = world.nodes.flatMap(runningAddresses);
  for (const own of running.filter(({ containerId }) => containerId === id)) {
    const other = running.find(
      (one) => one.address === own.address && one.containerId !== id && !isGivenUp(one),
    );
    if (other !== undefined && !isGivenUp(own))
      world.fail('N1', `${own.name} and ${other.name} both run at ${own.address}`);
  }
}

function runningAddresses(node: SimNode): RunningAddress[] {
  return node.engine.networks().flatMap(({ labels, endpoints }) => {
    const networkId = labels[networkIdLabel];
    if (networkId === undefined) return [];
    return [...endpoints.values()].map((endpoint) => ({ ...endpoint, node, networkId }));
  });
}
