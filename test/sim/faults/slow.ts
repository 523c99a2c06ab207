import type { Random } from '../../../common/pure/random.ts';
import type { SimNode } from '../machines/sim-node.ts';
import { oneOf, type slowFaults } from '../runner/options.ts';
import type { World } from '../world.ts';
import type { Begin, End } from './fault.ts';

/** A tenth of a core is 10 ms in each period of the kernel's scheduler, and a daemon needs about 0.5 ms for each wake-up. */
const quota = { periodMs: 100, wakeUps: 20 };
/** How much longer a starved engine may take for a call. */
const starvedEngineMs = 3000;

/** Faults of rented servers, which are slow but lose nothing. */
export function slowMachines(world: World): Readonly<Record<(typeof slowFaults)[number], Begin>> {
  return {
    hostPause: (node) => pauseHost(world, node),
    starved: (node, random) => starve(world, random.below(2) === 0 ? [node] : world.nodes),
    slowSyncs: (_, random) => slowSyncs(world, random),
    hungDisk: (node) => {
      node.storage.pause();
      return () => node.storage.resume();
    },
    hungEngine: (node) => {
      if (!node.isEngineUp) return undefined;
      node.engine.hang();
      return () => node.isEngineUp && node.engine.resume();
    },
  };
}

/** Stops everything on a machine, as a hypervisor does: the daemon, the engine, the containers and the network. */
function pauseHost(world: World, node: SimNode): End | undefined {
  const { daemon } = node;
  if (daemon === undefined || !(node.isEngineUp || node.isEngineBroken)) return undefined;
  daemon.pause();
  node.processes.pause();
  node.link.cut('both');
  return () => {
    node.link.heal();
    node.processes.resume();
    daemon.resume();
    world.ways.freed();
  };
}

function starve(world: World, all: readonly SimNode[]): End {
  const nodes = all.filter(({ wokeUp }) => wokeUp === undefined);
  for (const node of nodes) {
    let period = -1;
    let used = 0;
    node.wokeUp = (daemon) => {
      const nowMs = world.clock.nowMs();
      const current = Math.floor(nowMs / quota.periodMs);
      [period, used] = [current, current === period ? used + 1 : 1];
      if (used !== quota.wakeUps) return;
      daemon.pause();
      world.clock.schedule((current + 1) * quota.periodMs - nowMs + 0.001, () => daemon.resume());
    };
    node.engine.setFaults({ callMsMax: world.options.engineCallMs + starvedEngineMs });
  }
  return () => {
    for (const node of nodes) {
      node.wokeUp = undefined;
      node.engine.setFaults({ callMsMax: world.options.engineCallMs });
    }
  };
}

function slowSyncs(world: World, random: Random): End {
  const addedMs = oneOf(random, [300, 500, 1000, 1200, 3000]);
  const managers = world.nodes.filter((node) => world.isManager(node) && node.syncMs === 0);
  for (const node of managers) node.syncMs = addedMs;
  return () => {
    for (const node of managers) node.syncMs = 0;
  };
}
