import { defaultDataPathPort } from '../../../common/pure/net/data-plane.ts';
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import type { Node } from '../../../proto/http/docker-objects.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { type NodeView, readNode } from '../../render/views.ts';
import type { DaemonApi } from '../context.ts';
import { getDocker } from '../resources.ts';
import { apiLabel } from '../../../common/pure/labels/labels.ts';

export interface Member extends NodeView {
  /** Undefined unless the node uses IPv4. */
  readonly address: number | undefined;
}

/** A running cluster, as one of its managers describes it. */
export interface RunningCluster {
  readonly id: string;
  readonly api: DaemonApi;
  readonly members: readonly Member[];
  readonly dataPathPort: number;
  readonly hasApi: boolean;
  /** True if the remote API is on, or has been turned off. */
  readonly hadApi: boolean;
  readonly tokens: { readonly manager: string; readonly worker: string };
}

export async function readCluster(api: DaemonApi, signal: AbortSignal): Promise<RunningCluster> {
  const swarm = await getDocker(api, '/swarm', signal);
  const nodes = await getDocker(api, '/nodes', signal);

  return {
    id: swarm?.ID ?? '',
    api,
    members: (nodes ?? []).map(readMember),
    dataPathPort: swarm?.DataPathPort || defaultDataPathPort,
    hasApi: swarm?.Spec?.Labels?.[apiLabel] === 'on',
    hadApi: swarm?.Spec?.Labels?.[apiLabel] !== undefined,
    tokens: { manager: swarm?.JoinTokens?.Manager ?? '', worker: swarm?.JoinTokens?.Worker ?? '' },
  };
}

function readMember(value: Sparse<Node>): Member {
  const node = readNode(value);
  const address = node.manager?.address.split(':')[0] ?? value?.Status?.Addr ?? '';
  return { ...node, address: parseIpv4(address) };
}
