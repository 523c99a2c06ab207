import type { Random } from '../../../common/pure/random.ts';
import type { Admin } from '../clients/admin.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';
import type { Begin, End } from './fault.ts';

/**
 * The range of the pauses of a starved consensus thread, which runs only briefly between them, in
 * virtual milliseconds.
 */
const lateMsMin = 60;
const lateMsMax = 400;
const awakeMs = 1;

type ManagerFault =
  | 'managerPause'
  | 'mainStall'
  | 'consensusStall'
  | 'consensusLate'
  | 'gracefulStop'
  | 'logLost'
  | 'partition'
  | 'partitionOneWay'
  | 'peerCut'
  | 'peerNoise'
  | 'demote'
  | 'promote';

/** Faults of managers and of the links between them, and operator actions on managers. */
export function managerFaults(world: World, admin: Admin): Readonly<Record<ManagerFault, Begin>> {
  return {
    managerPause: pause,
    mainStall: stall,
    consensusStall: stallConsensus,
    consensusLate: (node, random) => delayConsensus(world, node, random),
    gracefulStop: (node) => stopGracefully(world, node),
    logLost: (node) => loseLog(world, node),
    partition: (_, random) => part(world, random, true),
    partitionOneWay: (_, random) => part(world, random, false),
    peerCut: (node, random) => cutPair(world, node, random),
    peerNoise: () => disturb(world),
    demote: (node) => demote(world, admin, node),
    promote: (node) => promote(world, admin, node),
  };
}

function pause({ daemon }: SimNode): End | undefined {
  if (daemon === undefined || daemon.life.isPaused) return undefined;
  daemon.pause();
  return () => {
    daemon.resume();
  };
}

/** Pauses the main thread while the consensus thread keeps running. */
function stall({ daemon }: SimNode): End | undefined {
  if (daemon?.consensus === undefined || daemon.life.isPaused) return undefined;
  daemon.life.pause();
  return () => {
    daemon.life.resume();
  };
}

/** Pauses the consensus thread. The main thread, the worker and the network keep running. */
function stallConsensus({ daemon }: SimNode): End | undefined {
  if (daemon?.consensus === undefined || daemon.thread.isPaused) return undefined;
  daemon.thread.pause();
  return () => {
    daemon.thread.resume();
  };
}

/**
 * Starves the consensus thread: pauses it repeatedly, and lets it run for only a moment in between.
 */
function delayConsensus(world: World, { daemon }: SimNode, random: Random): End | undefined {
  if (daemon?.consensus === undefined || daemon.thread.isPaused) return undefined;
  const { thread } = daemon;
  const lateMs = lateMsMin + random.below(lateMsMax - lateMsMin);
  thread.isLate = true;
  world.spawn('late thread', async () => {
    while (thread.isLate) {
      thread.pause();
      await world.sleep(lateMs);
      thread.resume();
      await world.sleep(awakeMs);
    }
  });
  return () => {
    thread.isLate = false;
  };
}

function stopGracefully(world: World, node: SimNode): End | undefined {
  const { daemon } = node;
  if (daemon === undefined || daemon.life.isPaused) return undefined;
  if (daemon.consensus?.leadership.self === true) world.seen.add('leader stopped gracefully');
  world.spawn('graceful stop', () => world.stop(node));
  return () => {
    if (node.daemon === daemon) world.kill(node);
    world.ensureUp(node);
  };
}

/**
 * Deletes a manager's Raft log, but only if the others are healthy and up to date: losing a
 * majority of the logs loses the cluster.
 */
function loseLog(world: World, node: SimNode): End | undefined {
  if (node.daemon === undefined || !canSpare(world, node)) return undefined;
  // Just after a join, the founder's address book may not list the others yet. Without a log it then refuses to start, as it should.
  const { managers = [], nodeId } = node.daemon.identity ?? {};
  if (managers.every((manager) => manager.nodeId === nodeId)) return undefined;
  world.kill(node);
  const { disk } = node;
  const erased = (async (): Promise<void> => {
    await disk.removeTree('/raft');
    await disk.syncDirectory('/');
  })();
  world.seen.add('log lost');
  return () => {
    world.spawn('boot without a log', async () => {
      await erased;
      world.ensureUp(node);
    });
  };
}

/** True if all managers except `node` serve and vote, and no membership change is pending. */
export function canSpare(world: World, node: SimNode): boolean {
  const managers = world.nodes.filter((one) => world.isManager(one));
  const others = managers.filter((one) => one !== node);
  // A manager that is about to leave still serves, but must not be counted on for the quorum.
  if (managers.some(isLeaving) || world.changingRole.size > 0) return false;
  const ids = managers.flatMap(({ daemon }) => daemon?.identity?.raftId ?? []);
  const confState = world.leader?.daemon?.consensus?.confState;
  if (others.length < 2 || confState === undefined || ids.length < managers.length) return false;
  const rows = world.manager?.view.nodes() ?? [];
  if (rows.some(({ spec, lifecycle }) => spec.role !== lifecycle.role)) return false;
  const { voters, learners, votersOutgoing } = confState;
  const isPlain = learners.length === 0 && votersOutgoing.length === 0;
  if (!isPlain || voters.length !== ids.length || !voters.every((id) => ids.includes(id)))
    return false;
  return others.every(
    ({ daemon }) =>
      daemon?.isServing === true &&
      !daemon.life.isPaused &&
      !daemon.thread.isPaused &&
      daemon.consensus?.confState.voters.length === ids.length,
  );
}

function isLeaving({ nodeId }: SimNode): boolean {
  return nodeId === '';
}

/** Partitions the machines into two random groups, each with at least one manager. */
function part(world: World, random: Random, isBothWays: boolean): End | undefined {
  const managers = world.nodes.filter((node) => world.isManager(node));
  if (managers.length < 2) return undefined;
  const sides = world.nodes.map(() => random.below(2) === 0);
  const here = world.nodes.filter((_, at) => sides[at] === true);
  const there = world.nodes.filter((_, at) => sides[at] !== true);
  const isParted = [here, there].every((side) => side.some((node) => managers.includes(node)));
  if (!isParted) return undefined;
  const ends = [world.ways.block(here, there)];
  if (isBothWays) ends.push(world.ways.block(there, here));
  return () => {
    for (const end of ends) end();
  };
}

/**
 * Cuts the link between two managers, in one or both directions. Both still reach all other nodes.
 */
function cutPair(world: World, node: SimNode, random: Random): End | undefined {
  const others = world.nodes.filter((one) => one !== node && world.isManager(one));
  const other = others[random.below(Math.max(1, others.length))];
  if (other === undefined) return undefined;
  const ends = [world.ways.block([node], [other])];
  if (random.below(2) === 0) ends.push(world.ways.block([other], [node]));
  return () => {
    for (const end of ends) end();
  };
}

function disturb(world: World): End {
  const { peers } = world;
  const before = peers.noise;
  peers.noise = { lost: 0.3, twice: 0.2, overtaken: 0.3 };
  return () => {
    peers.noise = before;
  };
}

function demote(world: World, admin: Admin, node: SimNode): End | undefined {
  const managers = world.nodes.filter((one) => world.isManager(one));
  if (managers.length < 3 || managers.some(isLeaving)) return undefined;
  world.spawn('demote', async () => {
    if (await admin.change(node, { Role: 'worker' })) world.seen.add('manager demoted');
  });
  return changeBack(world, admin, { node, role: 'manager' });
}

function promote(world: World, admin: Admin, node: SimNode): End | undefined {
  if (world.isManager(node) || world.options.managers === 1) return undefined;
  world.spawn('promote', async () => {
    if (await admin.change(node, { Role: 'manager' })) world.seen.add('worker promoted');
  });
  return changeBack(world, admin, { node, role: 'worker' });
}

/** Reverts a role change. Until then no manager may be force-removed, or two would be missing. */
function changeBack(
  world: World,
  admin: Admin,
  { node, role }: { readonly node: SimNode; readonly role: 'manager' | 'worker' },
): End {
  world.changingRole.add(node);
  return () => {
    world.spawn('change the role back', async () => {
      await admin.insist(node, { Role: role });
      world.changingRole.delete(node);
    });
  };
}
