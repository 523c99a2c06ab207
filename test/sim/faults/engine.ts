import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import type { Random } from '../../../common/pure/random.ts';
import { simImages } from '../machines/images.ts';
import { noEnd, type Begin, type End } from './fault.ts';
import { oneOf } from '../runner/options.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';

/** The maximum latency of an engine call during the `engineSlow` fault, in virtual milliseconds. */
const slowCallMs = 8000;

type EngineFault =
  | 'containerExit'
  | 'containerRemoved'
  | 'unhealthy'
  | 'engineRestart'
  | 'engineLiveRestart'
  | 'engineHang'
  | 'engineSlow'
  | 'eventGap'
  | 'registryDown'
  | 'imageDropped';

/**
 * The faults of Docker Engines, containers and the image registry that the simulator can inject, by
 * kind.
 */
export function engineFaults(world: World): Readonly<Record<EngineFault, Begin>> {
  return {
    containerExit: (node, random) =>
      toContainer(node, random, ({ id }) => {
        node.engine.exitContainer(id, random.below(3), random.below(4) === 0);
      }),
    containerRemoved: (node, random) =>
      toContainer(node, random, ({ id }) => {
        node.engine.dropContainer(id);
      }),
    unhealthy: (node, random) =>
      toContainer(
        node,
        random,
        ({ id }) => {
          node.engine.setHealth(id, 'unhealthy');
        },
        ({ health }) => health === 'healthy',
      ),
    engineRestart: (node) => stopEngine(node, false),
    engineLiveRestart: (node) => stopEngine(node, true),
    engineHang: hangEngine,
    engineSlow: (node) => {
      node.engine.setFaults({ callMsMax: slowCallMs });
      return () => {
        node.engine.setFaults({ callMsMax: world.options.engineCallMs });
      };
    },
    eventGap: (node) => {
      node.engine.breakEvents();
      return noEnd;
    },
    registryDown: (node) => {
      node.engine.failPulls({ statusCode: 500, message: 'dial tcp: i/o timeout' });
      return () => {
        node.engine.failPulls(undefined);
      };
    },
    imageDropped: (node, random) => {
      node.engine.dropImage(oneOf(random, simImages).reference);
      world.shipping?.on(node).images.prune();
      return noEnd;
    },
  };
}

/** Applies a fault to a random running container that passes the `suits` filter. */
function toContainer(
  node: SimNode,
  random: Random,
  act: (container: Readonly<FakeContainer>) => void,
  suits: (container: Readonly<FakeContainer>) => boolean = () => true,
): End | undefined {
  const running = node.engine
    .containers()
    .filter((container) => container.status === 'running' && suits(container));
  if (running.length === 0) return undefined;
  act(oneOf(random, running));
  return noEnd;
}

function stopEngine(node: SimNode, containersSurvive: boolean): End | undefined {
  if (!node.isEngineUp) return undefined;
  node.isEngineUp = false;
  node.engine.stop(containersSurvive);
  return () => {
    node.startEngine();
  };
}

function hangEngine(node: SimNode): End | undefined {
  if (!node.isEngineUp) return undefined;
  node.isEngineUp = false;
  node.engine.hang();
  return () => {
    node.startEngine();
  };
}
