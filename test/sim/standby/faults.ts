// Faults, each of which returns its repair, and what the leader and admins do to a pair.
import { putHome } from '../../../manager/volumes/rules/changes.ts';
import { forcePromotion, replaceStandby } from '../../../manager/standby/rules/transitions.ts';
import { disconnectPolitely, failDisk } from '../../lib/fakes/drbd/steps.ts';
import type { SimNode } from './node.ts';
import type { World } from './world.ts';

type Fault = (world: World, node: SimNode) => () => void;

const nothing = () => undefined;

function cut({ network }: World, key: string | number) {
  network.cuts.add(key);
  return () => void network.cuts.delete(key);
}

export const faults: Record<string, Fault> = {
  power(_, node) {
    node.powerOff();
    return () => node.start();
  },
  daemon(_, node) {
    node.kill();
    return () => node.start();
  },
  link: (world, node) => cut(world, node.id),
  oneLink: (world) => cut(world, world.row.port),
  session(_, node) {
    node.isCutOff = true;
    return () => (node.isCutOff = false);
  },
  isolation(world, node) {
    const repairs = [faults.link(world, node), faults.session(world, node)];
    return () => repairs.forEach((repair) => repair());
  },
  disk(world, node) {
    const copy = world.copyOn(node);
    if (copy === undefined) return nothing;
    failDisk(copy);
    return () => (copy.isBroken = false);
  },
  quorum({ managers }) {
    managers.hasQuorum = false;
    managers.changeLeader();
    return () => (managers.hasQuorum = true);
  },
  politeDisconnect(world, node) {
    if (world.copyOn(node)) disconnectPolitely(world.copyOn(node));
    return nothing;
  },
  deadHandler(world, node) {
    const kill = () => Object.assign(world.copyOn(world.home)?.kernel ?? {}, { hasHandler: false });
    for (let atMs = 0; atMs < 8_000; atMs += 125) world.clock.schedule(atMs, kill);
    return cut(world, node.id);
  },
};

export const operations: Record<string, Fault> = {
  idle(world) {
    world.isIdle = true;
    return () => (world.isIdle = false);
  },
  handOver(world) {
    world.managers.setPairs({ isHandingOver: true });
    return () => world.managers.setPairs({ isHandingOver: false });
  },
  grow({ managers, row }) {
    managers.setPairs({ sizeBytes: row.sizeBytes + 2 ** 30 });
    return nothing;
  },
  doubt({ managers }) {
    managers.setPairs({ isDoubted: true, isHandingOver: false });
    managers.changeLeader();
    return nothing;
  },
};

export function replace({ managers, nodes, home, standby, network, clock }: World): void {
  const third = managers.rig.view.node(nodes.find((node) => node !== home && node !== standby).id);
  managers.write((row) =>
    putHome(
      row.id,
      replaceStandby(row, { node: third, copyId: `c${network.newId()}` }, clock.wallMs()),
    ),
  );
}

/** The admin accepts the loss of what the node's copies lack. */
export function force({ managers, network, checks, clock }: World, node: SimNode): void {
  managers.write((row) => {
    const { homeCopyId, standbyCopyId } = row.home.standby;
    for (const { spec, host, data } of network.copies) {
      if (![homeCopyId, standbyCopyId].includes(spec.copyId)) continue;
      if (host === node.host) checks.writes.set(row.id, [...data]);
      else checks.givenUp.set(spec.copyId, [...data]);
    }
    const choice = { nodeId: node.id, copyId: `c${network.newId()}` };
    return forcePromotion(managers.rig.view, row, choice, clock.wallMs());
  });
}

/** Overlapping faults, with late messages, and leader changes and killed daemons at any step. Then all heals. */
export async function storm(world: World): Promise<void> {
  const { random, clock, managers, network } = world;
  const pick = (list) => list[random.below(list.length)];
  const inject = (name, node, durationMs) => {
    world.note(`FAULT ${name} ${node.id} for ${durationMs}`);
    clock.schedule(durationMs, (faults[name] ?? operations[name])(world, node));
  };
  const risk = pick([0, 0.03, 0.1]);
  managers.trouble = pick([0, 0.05, 0.2]);
  world.atStep = (node) => {
    if (random.unit() < risk) managers.changeLeader();
    if (random.unit() >= risk) return;
    const name = pick(['daemon', 'daemon', 'daemon', 'power', 'link', 'session']);
    clock.schedule(0, () => inject(name, node, random.below(4_000)));
  };
  network.beforeResyncEnds = () => {
    if (random.below(5) === 0)
      inject(pick(['link', 'isolation']), world.home, random.below(20_000));
    if (random.below(5) !== 0) return;
    inject('idle', world.home, 10_000);
    const node = pick([world.home, world.standby, world.standby]);
    clock.schedule(random.below(3_000), () => inject('power', node, random.below(20_000)));
  };
  const names = [
    ...Object.keys({ ...faults, ...operations }),
    'power',
    'isolation',
    'disk',
    'handOver',
    'idle',
  ];
  for (let round = 0; round < 10; round += 1) {
    inject(
      pick(names),
      pick([world.home, world.standby]),
      random.below(pick([2_000, 20_000, 40_000])),
    );
    await clock.advance(random.below(pick([1_000, 10_000, 30_000])));
  }
  managers.trouble = 0;
  world.atStep = network.beforeResyncEnds = nothing;
  await clock.advance(40_000);
  await world.untilHealthy();
  world.checks.atRest();
  world.verify();
}
