// Simulates standalone ("plain") containers, which users run on attachable networks beside the
// service tasks.
import { isShoalError } from '../../../common/pure/errors.ts';
import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import type { Daemon } from '../machines/daemon.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';

const namePrefix = 'plain-';
const never = new AbortController().signal;

export function isPlain({ name }: Readonly<FakeContainer>): boolean {
  return name.startsWith(namePrefix);
}

/** The names of the node's standalone containers that are not running. */
export function stoppedPlainNames({ engine }: SimNode): string[] {
  return engine
    .containers()
    .filter((container) => isPlain(container) && container.status !== 'running')
    .map(({ name }) => name);
}

/** Does what the API does for `docker run --network`, in the background. A failure is only traced. */
export function attachContainer(world: World, node: SimNode, network: string, id: string): void {
  const { daemon } = node;
  if (daemon === undefined) return;
  const name = `${namePrefix}${id}`;
  world.spawn('docker run', async () => {
    try {
      await daemon.life.pass();
      if (await run(daemon, network, name)) world.seen.add('a plain container ran on a network');
    } catch (error) {
      if (!isShoalError(error)) throw error;
      world.trace.add(node.name, `${name} does not run: ${error.message}`);
    }
  });
}

/**
 * Simulates `docker rm -f` of all standalone containers directly at the engine, so the daemon has
 * to notice by itself.
 */
export function removeContainers({ engine, isEngineUp }: SimNode): void {
  if (isEngineUp)
    for (const { id } of engine.containers().filter(isPlain)) engine.dropContainer(id);
}

async function run({ agent, engine }: Daemon, ref: string, name: string): Promise<boolean> {
  const attachments = agent?.attachments;
  const found = await attachments?.findNetwork(ref, never);
  if (attachments === undefined || found === undefined) return false;
  const endpoints = [{ ...found, address: '', aliases: [] }];
  await attachments.attach(
    { containerName: name, nameservers: [], endpoints },
    async (addresses) => {
      const endpoint = { IPAMConfig: { IPv4Address: addresses.get(found.network.id) ?? '' } };
      const body = {
        Image: 'web:1',
        HostConfig: { NetworkMode: found.engineName },
        NetworkingConfig: { EndpointsConfig: { [found.engineName]: endpoint } },
      };
      const { Id: containerId } = await engine.createContainer(name, body, never);
      return { result: undefined, containerId };
    },
    never,
  );
  await engine.startContainer(name, never);
  return true;
}
