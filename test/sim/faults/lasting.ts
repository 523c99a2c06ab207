import type { Random } from '../../../common/pure/random.ts';
import { engineFailure } from '../../lib/fakes/engine/failure.ts';
import type { EngineVeto } from '../../lib/fakes/engine/fake-engine.ts';
import type { Process } from '../compose/programs.ts';
import { usualPercent } from '../machines/node-space.ts';
import type { SimNode } from '../machines/sim-node.ts';
import { oneOf, type lastingFaults } from '../runner/options.ts';
import type { World } from '../world.ts';
import type { Begin, End } from './fault.ts';

const filling = { steps: 12, stepMs: 15_000, percents: [85, 88, 91, 95, 99, 100, 100] };
export const filledMs: number = filling.steps * filling.stepMs;

/** Faults that last until a person repairs them. A reboot ends none of them. */
export function brokenMachines(
  world: World,
): Readonly<Record<(typeof lastingFaults)[number], Begin>> {
  return {
    engineStopped: stopEngine,
    startRefused: (node, random) => refuseStarts(world, node, random),
    unpauseHangs: (node) => node.engine.hangUnpauses(() => note(world, node, 'an unpause hung')),
    imageWithdrawn: (node, random) => withdrawImage(world, node, random),
    diskFills: (node, random) => fillDisk(world, node, random),
  };

  function stopEngine(node: SimNode): End | undefined {
    if (!node.isOn || node.isEngineBroken) return undefined;
    if (candidates(world, (one) => one.node === node).length > 0)
      note(world, node, 'an engine stopped with its containers');
    node.isEngineBroken = true;
    node.isEngineUp = false;
    node.engine.stop();
    return () => {
      node.isEngineBroken = false;
      node.startEngine();
    };
  }
}

function refuseStarts(world: World, node: SimNode, random: Random): End | undefined {
  const running = candidates(world, (one) => one.node === node);
  if (running.length === 0) return undefined;
  const { container } = oneOf(random, running);
  node.engine.exitContainer(container.id, 255);
  return addVeto([node], (call, id) => {
    if (call !== 'start' || id !== container.id) return undefined;
    note(world, node, 'a start was refused');
    return engineFailure(500, `failed to create task for container: task ${id}: already exists`);
  });
}

/** Prefers an image that runs on `node`. */
function withdrawImage(world: World, node: SimNode, random: Random): End | undefined {
  const all = candidates(
    world,
    ({ container }) => world.registry.find(container.body.Image) !== undefined,
  );
  if (all.length === 0) return undefined;
  const here = all.filter((one) => one.node === node);
  const { tag } = world.registry.find(
    oneOf(random, here.length > 0 ? here : all).container.body.Image,
  );
  world.trace.add('registry', `withdraws ${tag}`);
  return addVeto(world.nodes, (call, image) => {
    if ((call !== 'pull' && call !== 'lookup') || world.registry.find(image)?.tag !== tag)
      return undefined;
    note(world, { name: 'registry' }, `a ${call} was refused`);
    return engineFailure(404, `manifest for ${image} not found: manifest unknown`);
  });
}

function fillDisk(world: World, node: SimNode, random: Random): End | undefined {
  const { space } = node;
  if (space.refused !== undefined) return undefined;
  space.refused = (what) => {
    world.seen.add('a filling disk refused something');
    note(world, node, `a filling disk refused ${what}`);
  };
  const stepPercent = (oneOf(random, filling.percents) - usualPercent) / filling.steps;
  const cancels = Array.from({ length: filling.steps }, (_, index) =>
    world.clock.schedule((index + 1) * filling.stepMs, () => {
      space.fillTo(usualPercent + (index + 1) * stepPercent);
      world.trace.add(node.name, `the disk is ${Math.round(space.usedPercent)} % full`);
    }),
  );
  return () => {
    for (const cancel of cancels) cancel();
    space.refused = undefined;
    space.clear();
  };
}

/** The running sites and databases that suit, or else the other programs that do. */
function candidates(world: World, suits: (process: Process) => boolean): readonly Process[] {
  const all = world.programs?.running.filter(suits) ?? [];
  const servers = all.filter(({ role }) => role === 'web' || role === 'db');
  return servers.length > 0 ? servers : all;
}

function addVeto(nodes: readonly SimNode[], veto: EngineVeto): End {
  for (const { engine } of nodes) engine.vetoes.add(veto);
  return () => {
    for (const { engine } of nodes) engine.vetoes.delete(veto);
  };
}

function note(world: World, { name }: { readonly name: string }, event: string): void {
  world.seen.add(event);
  world.trace.add(name, event);
}
