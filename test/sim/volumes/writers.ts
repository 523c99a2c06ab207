import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';
import { volumesOf } from './services.ts';

/** The pause between two writes of a running container, in virtual milliseconds. */
const writeMs = 400;

/**
 * Makes every container append numbered writes to its node's copies: as it starts, while it runs
 * and as it ends. The volume checks see each start, write and loss. Never returns.
 */
export async function runWriters(world: World): Promise<never> {
  const watch = world.volumeWatch;
  const counts = new Map<string, number>();
  const write = (node: SimNode, container: Readonly<FakeContainer>): void => {
    for (const volume of volumesOf(container)) {
      const number = (counts.get(volume) ?? 0) + 1;
      counts.set(volume, number);
      watch.writes(node, container, volume, number);
      node.volumes.append(volume, number);
    }
  };
  for (const node of world.nodes) {
    node.volumes.erased = watch.erased.bind(watch, node);
    node.volumes.destroyed = watch.release.bind(watch);
    node.volumes.restored = watch.restored.bind(watch, node);
    node.engine.observe(({ kind, container }) => {
      if (kind === 'started') watch.started(node, container);
      if (node.isOn) write(node, container);
    });
  }
  for (; ; await world.sleep(writeMs)) {
    for (const node of world.nodes) {
      for (const container of node.engine.containers())
        if (container.status === 'running') write(node, container);
    }
  }
}
