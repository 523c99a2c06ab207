import type { Clock } from '../../../common/ports/clock.ts';
import type { EngineApi } from '../../../common/ports/engine-api.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { NodeNetworks, type NodeNetworksParts } from '../../../worker/network/node-networks.ts';
import { FakeKernel } from '../fakes/kernel/fake-kernel.ts';
import { KeptLog } from '../fakes/kept-log.ts';
import { MemoryDisk } from '../fakes/memory-disk.ts';

/**
 * Creates the network manager of node `node1` over a fake kernel. Until it probes the host, it uses
 * only the engine's networking, without overlay support.
 */
export function plainNetworks(
  engine: EngineApi,
  clock: Clock,
  parts: Partial<NodeNetworksParts> = {},
): NodeNetworks {
  return new NodeNetworks({
    nodeId: 'node1',
    engine,
    commands: new FakeKernel(),
    disk: new MemoryDisk({ random: seededRandom(1) }),
    directory: '/worker',
    clock,
    log: new KeptLog(),
    guard: { refusal: () => undefined, warnings: [] },
    statusChanged: () => undefined,
    ...parts,
  });
}
