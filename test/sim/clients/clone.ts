import { isShoalError } from '../../../common/pure/errors.ts';
import { machineRefusalOf } from '../../../common/pure/cluster/machine-verdict.ts';
import type { Random } from '../../../common/pure/random.ts';
import { newReadyRequest } from '../../../proto/gen/dispatcher.ts';
import { newMachine } from '../../../proto/gen/objects.ts';
import { dispatcherClient } from '../../../proto/rpc/dispatcher.ts';
import { clusterId } from '../machines/bootstrap.ts';
import type { SimNode } from '../machines/sim-node.ts';
import { oneOf } from '../runner/options.ts';
import type { World } from '../world.ts';

const request = newReadyRequest({ machine: newMachine({ id: 'clone', boot: 'clone' }) });
const options = { signal: new AbortController().signal };

/**
 * A copy of a node's disk boots, and asks for the node for a minute. It may replace a node that is
 * down, and is then switched off. Once refused, it must stay refused through every fault. `Daemon`
 * fails the run if the original is ever displaced.
 */
export async function bootClone(world: World, { nodeId }: SimNode, random: Random): Promise<void> {
  let refusedIn: number | undefined;
  for (let round = 0; round < 30; round += 1) {
    await world.sleep(2000);
    const daemon = world.serving.length > 0 ? oneOf(random, world.serving).daemon : undefined;
    if (daemon?.server === undefined) continue;
    const incarnation = daemon.manager?.incarnation;
    const channel = daemon.server.channel({ nodeId, clusterId, role: 'worker', host: '192.0.2.9' });
    try {
      await dispatcherClient(channel).ready(request, options);
      if (refusedIn === incarnation) world.fail('T9', 'a refused clone has taken its node over');
      return;
    } catch (error) {
      if (!isShoalError(error)) throw error;
      if (machineRefusalOf(error) !== 'refused') continue;
      refusedIn = incarnation;
      world.seen.add('a clone was refused');
    } finally {
      channel.disconnect();
    }
  }
}
