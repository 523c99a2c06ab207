import type { Clock } from '../../common/ports/clock.ts';
import type { Commands } from '../../common/ports/commands.ts';
import type { Collector, Sample } from '../../common/ports/metrics.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { orUndefined } from '../../common/run/failures.ts';
import { SingleFlight } from '../../common/run/single-flight.ts';
import type { EndpointSet } from '../../proto/gen/dispatcher.ts';
import { portProtocolName } from '../../proto/gen/specs.ts';
import { connectionCountMs, portConnections } from '../dataplane/connection-metric.ts';
import { publishedKey } from '../dataplane/kernel/frontend-entries.ts';
import { hasBridges } from '../dataplane/kernel/node-plan.ts';
import type { KernelState } from './kernel-state.ts';
import { KernelTools } from './kernel-tools.ts';

export interface KernelConnectionsParts {
  readonly commands: Commands;
  readonly clock: Clock;
  /** The current endpoint sets, by service id. */
  readonly sets: ReadonlyMap<string, EndpointSet>;
  readonly kernel: Pick<KernelState, 'lastPlan'>;
}

/**
 * Reports the connections that nftables has counted on published ports. It lists one set and takes
 * no lock, so a change of the table never waits for a scrape.
 */
export function kernelConnections({
  commands,
  clock,
  sets,
  kernel,
}: KernelConnectionsParts): Collector {
  const tools = new KernelTools(commands);
  const listing = new SingleFlight<ReadonlyMap<string, number>>();
  return async () => {
    const hasTable = kernel.lastPlan !== undefined && hasBridges(kernel.lastPlan);
    if (!hasTable || !sets.values().some(({ ports }) => ports.length > 0)) return [];
    const deadline = { clock, durationMs: connectionCountMs, signal: new AbortController().signal };
    const counting = withDeadline(deadline, (inner) =>
      listing.run('', (shared) => tools.portConnections(shared), inner),
    );
    const counts = await orUndefined(counting);
    return counts === undefined ? [] : [...sets.values()].flatMap((set) => samplesOf(set, counts));
  };
}

function samplesOf(
  { serviceName, ports }: EndpointSet,
  counts: ReadonlyMap<string, number>,
): Sample[] {
  return ports.flatMap((config) => {
    const value = counts.get(publishedKey(config) ?? '') ?? 0;
    if (value === 0) return [];
    const port = String(config.publishedPort);
    const protocol = portProtocolName(config.protocol);
    const labels = { service: serviceName, port, protocol, path: 'kernel' };
    return [{ spec: portConnections, labels, value }];
  });
}
