import { has, type StruckFault } from '../../walk/faults.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';
import { filledMs } from './lasting.ts';

type Reach = Pick<StruckFault, 'nodes' | 'services' | 'hasHitManager'>;

const everywhere = /^(?:partition|partitionOneWay|peerNoise|peerCut|imageWithdrawn)$/;
/** A fault has hit its container after this time. */
const hitMs = 150;

/** Call this just before a fault begins, and its result just after, to learn what the fault has hit. */
export function watchReach(world: World, node: SimNode, kind: string): () => Reach {
  const well = () =>
    node.engine
      .containers()
      .filter((one) => one.status === 'running' && one.health !== 'unhealthy');
  const before = well();
  return () => {
    const services: string[] = [];
    const noteHits = (): void => {
      const hit = before.filter((one) => !well().includes(one));
      services.push(...hit.map(({ name }) => name.split('.')[0]));
    };
    if (world.programs !== undefined && has({ kind } as StruckFault, 'crash')) {
      noteHits();
      world.clock.schedule(hitMs, noteHits);
    }
    const nodes = world.nodes.filter((one) => {
      if (kind === 'starved') return one.wokeUp !== undefined;
      return kind === 'slowSyncs' ? one.syncMs > 0 : one === node || everywhere.test(kind);
    });
    const hasHitManager = nodes.some(({ isManager }) => isManager);
    const names = kind === 'diskFills' ? [] : nodes.map(({ name }) => name);
    // A disk that has room left excuses nothing.
    if (kind === 'diskFills')
      world.clock.schedule(filledMs, () => node.space.usedPercent > 98 && names.push(node.name));
    return { nodes: names, services, hasHitManager };
  };
}
