import type { StandbyLinks } from '../proto/ports/standby-host.ts';
import { standbysClient } from '../proto/rpc/standby.ts';
import type { StreamServer } from './agent/stream-server.ts';
import { NodeStandbys, type NodeStandbysParts } from './standby/node-standbys.ts';
import type { NodeVolumes, VolumePorts } from './volumes/node-volumes.ts';

/** Connects the node's pairs to its session, its tunnels and its volumes. */
export function newStandbys(
  parts: VolumePorts & Pick<NodeStandbysParts, 'nodeId' | 'clock' | 'log'>,
  servers: { readonly streams: StreamServer; readonly volumes: NodeVolumes | undefined },
  links: StandbyLinks,
  reportChanged: () => void,
): NodeStandbys | undefined {
  const { standbyHost: host, volumeHost } = parts;
  const volumes = servers.volumes?.pairs;
  if (host === undefined || volumeHost === undefined || volumes === undefined) return undefined;
  return new NodeStandbys({
    ...parts,
    host,
    links,
    volumes,
    reportChanged,
    idMapping: async (signal) => (await volumeHost.storage(signal)).idMapping,
    session: () => {
      const { channel, signal } = servers.streams.session();
      return { client: standbysClient(channel), signal };
    },
  });
}
