import { isShoalError } from '../../../common/pure/errors.ts';
import { parseCidr, subnetsOverlap } from '../../../common/pure/net/ipv4.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import type { HostNetwork } from '../../../proto/gen/objects.ts';
import type { ManagerInfo, ManagerList } from '../../../proto/http/managers.ts';
import type { RequestContext } from '../../../proto/ports/cluster-api.ts';
import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { shoalRoute } from '../shoal-route.ts';
import { deadlines } from '../../deadlines.ts';
import { deviceWith } from '../../../common/pure/host/host-formats.ts';

const unroutedBlocks = [
  '10.0.0.0/8',
  '100.64.0.0/10',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.168.0.0/16',
].flatMap((text) => parseCidr(text) ?? []);

/** `/shoal/managers`, which responds in every state of the node. */
export function managersRoute(parts: ApiParts): Route {
  return shoalRoute('GET /shoal/managers', async ({ context }): Promise<ManagerList> => {
    const { clusterId = '', nodeId, swarmState, controlAvailable } = parts.control.facts();
    const node = { ClusterID: clusterId, ClusterName: '', NodeID: nodeId, Managers: [] };
    if (!controlAvailable)
      return { ...node, State: swarmState === 'active' ? 'worker' : swarmState };
    try {
      const deadline = {
        clock: parts.clock,
        durationMs: deadlines.quorumMs,
        signal: context.signal,
      };
      const [Managers, { spec }] = await withStallLimit(deadline, (signal) =>
        Promise.all([
          listManagers(parts, { ...context, signal }),
          parts.control.cluster().getCluster({ ...context, signal }),
        ]),
      );
      return { ...node, ClusterName: spec.clusterName, State: 'ready', Managers };
    } catch (error) {
      if (!isShoalError(error)) throw error;
      return { ...node, State: 'no-quorum' };
    }
  });
}

async function listManagers(
  { control }: ApiParts,
  context: RequestContext,
): Promise<readonly ManagerInfo[]> {
  const nodes = await control.cluster().listNodes(context, new Map([['role', ['manager']]]));
  return [...nodes].flatMap(({ meta, manager, status: { description } }) =>
    manager === undefined
      ? []
      : {
          ID: meta.id,
          Hostname: description?.hostname ?? '',
          Addr: manager.address.replace(/:\d+$/, ''),
          PublicAddrs: (description?.hostNetworks ?? [])
            .filter(isPublicAddress)
            .map(({ subnet }) => subnet.replace('/32', '')),
          Reachable: manager.reachable,
        },
  );
}

function isPublicAddress(network: HostNetwork): boolean {
  const device = deviceWith([network], network.subnet.replace('/32', ''));
  const address = device === undefined ? undefined : parseCidr(network.subnet);
  return address !== undefined && !unroutedBlocks.some((block) => subnetsOverlap(block, address));
}
