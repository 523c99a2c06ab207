import { NodeHealth } from '../proto/gen/node.ts';
import type { Agent } from './agent/agent.ts';
import type { IngressPorts } from './agent/ingress-ports.ts';
import { healthTexts } from './dataplane/node-health.ts';
import type { KeeperParts } from './floating/address-keeper.ts';
import { FloatingAddresses } from './floating/floating-addresses.ts';
import type { FloatingHost } from './floating/port.ts';
import type { Journal } from './journal/journal.ts';
import type { PublishedPorts } from './proxy/port.ts';

interface WiringParts extends Pick<KeeperParts, 'nodeId' | 'commands' | 'clock' | 'log'> {
  readonly floatingHost?: FloatingHost | undefined;
  readonly publishedPorts: PublishedPorts;
}

/** Connects the floating addresses to the node's health. @param agent is constructed later */
export function newFloating(
  parts: WiringParts,
  journal: Journal,
  ports: IngressPorts,
  agent: () => Agent,
): FloatingAddresses | undefined {
  if (parts.floatingHost === undefined) return undefined;
  return new FloatingAddresses({
    ...parts,
    host: parts.floatingHost,
    topology: () => journal.content.topology,
    fault: () => {
      const { running, error } = parts.publishedPorts.status();
      if (!running && (error !== undefined || ports.openPorts.length > 0))
        return 'the proxy does not run';
      const { health } = ports;
      return health === NodeHealth.serving || health === NodeHealth.drained
        ? ''
        : healthTexts[health];
    },
    udpPorts: () =>
      ports.openPorts.flatMap(({ port, protocol, address }) =>
        protocol === 'udp' && address === '' ? port : [],
      ),
    routePorts: () => ports.routePorts,
    hasManager: () => agent().hasSession && !agent().lacksManager,
    reportChanged: () => {
      agent().describeAgain();
    },
  });
}
