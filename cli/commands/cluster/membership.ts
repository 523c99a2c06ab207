import { defaultDataPathPort } from '../../../common/pure/data-plane.ts';
import { parseIpv4 } from '../../../common/pure/ipv4.ts';
import { type Json, listAt, numberAt, textAt } from '../../render/json-fields.ts';
import { type NodeView, readNode } from '../../render/views.ts';
import type { DaemonApi } from '../context.ts';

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
  readonly tokens: { readonly manager: string; readonly worker: string };
}

export async function readCluster(api: DaemonApi, signal: AbortSignal): Promise<RunningCluster> {
  const swarm = await api.call({ method: 'GET', path: '/swarm' }, signal);
  const nodes = await api.call({ method: 'GET', path: '/nodes' }, signal);
  const token = (role: string): string => textAt(swarm, 'JoinTokens', role);
  return {
    id: textAt(swarm, 'ID'),
    api,
    members: listAt(nodes).map(readMember),
    dataPathPort: numberAt(swarm, 'DataPathPort') || defaultDataPathPort,
    tokens: { manager: token('Manager'), worker: token('Worker') },
  };
}

function readMember(value: Json): Member {
  const node = readNode(value);
  const address = node.manager?.address.split(':')[0] ?? textAt(value, 'Status', 'Addr');
  return { ...node, address: parseIpv4(address) };
}
