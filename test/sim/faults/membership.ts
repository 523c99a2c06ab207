import type { Admin } from '../admin.ts';
import type { Owner } from '../owner.ts';
import type { SimNode } from '../sim-node.ts';
import type { World } from '../world.ts';
import type { Begin, End } from './fault.ts';
import { canSpare } from './managers.ts';

type MembershipFault = 'workerLeaves' | 'workerRemoved' | 'managerLeaves' | 'managerReplaced';

interface People {
  readonly world: World;
  readonly admin: Admin;
  readonly owner: Owner;
}

/** Machines go out of the cluster, and come back as other nodes, while everything else goes on. */
export function membershipFaults(people: People): Readonly<Record<MembershipFault, Begin>> {
  /** Machines of which somebody has not come back yet. */
  const moving = new Set<SimNode>();
  const once =
    (begin: (people: People, node: SimNode) => Steps | undefined): Begin =>
    (node) => {
      if (node.nodeId === '' || moving.has(node)) return undefined;
      const steps = begin(people, node);
      if (steps === undefined) return undefined;
      moving.add(node);
      return follow(people.world, steps, () => moving.delete(node));
    };
  return {
    workerLeaves: once(leaveWorker),
    workerRemoved: once(removeWorker),
    managerLeaves: once(leaveManager),
    managerReplaced: once(replaceManager),
  };
}

/** What people do at once, and when that is done and the fault is over. */
interface Steps {
  readonly first: () => Promise<void>;
  readonly later: () => Promise<void>;
}

function follow(world: World, { first, later }: Steps, done: () => void): End {
  const begun = first();
  world.spawn('membership', () => begun);
  return () => {
    world.spawn('membership', async () => {
      await begun;
      await later();
      done();
    });
  };
}

/** As `docker swarm leave` on a worker, whose row somebody removes when it has joined anew. */
function leaveWorker({ world, admin, owner }: People, node: SimNode): Steps | undefined {
  if (world.isManager(node)) return undefined;
  const { nodeId } = node;
  return {
    first: () => owner.leave(node),
    later: async () => {
      world.seen.add('worker left and joined anew');
      await owner.join(node, 'worker');
      await admin.remove(nodeId);
    },
  };
}

/** As `docker node rm --force` of a worker that runs: it is told, and goes on with what it has until its owner sees to it. */
function removeWorker({ world, admin, owner }: People, node: SimNode): Steps | undefined {
  if (world.isManager(node)) return undefined;
  const { nodeId } = node;
  return {
    first: () => admin.remove(nodeId),
    later: async () => {
      await owner.leave(node);
      await owner.join(node, 'worker');
      world.seen.add('worker removed while it ran');
    },
  };
}

/** As `docker swarm leave --force` on a manager: the others count it until somebody demotes and removes it. */
function leaveManager({ world, admin, owner }: People, node: SimNode): Steps | undefined {
  if (!canSpare(world, node)) return undefined;
  const { nodeId } = node;
  return {
    first: () => owner.leave(node),
    later: async () => {
      await admin.remove(nodeId);
      await owner.join(node, 'manager');
      world.seen.add('manager left by force and was replaced');
    },
  };
}

/** A manager is demoted, removed, and comes back as a new one. */
function replaceManager({ world, admin, owner }: People, node: SimNode): Steps | undefined {
  if (!canSpare(world, node)) return undefined;
  const { nodeId } = node;
  return {
    first: async () => {
      // No row shows the demotion before it has arrived.
      world.changingRole.add(node);
      await admin.remove(nodeId);
      world.changingRole.delete(node);
    },
    later: async () => {
      await owner.leave(node);
      await owner.join(node, 'manager');
      world.seen.add('manager demoted, removed and replaced');
    },
  };
}
