import type { Admin } from '../clients/admin.ts';
import type { Owner } from '../clients/owner.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';
import type { Begin, End } from './fault.ts';
import { canSpare } from './managers.ts';

type MembershipFault = 'workerLeaves' | 'workerRemoved' | 'managerLeaves' | 'managerReplaced';

interface People {
  readonly world: World;
  readonly admin: Admin;
  readonly owner: Owner;
}

/**
 * Faults in which machines leave the cluster and join again as new nodes.
 * @param moving holds each machine until its operator has made the last step
 */
export function membershipFaults(
  people: People,
  moving: Set<SimNode>,
): Readonly<Record<MembershipFault, Begin>> {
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

/** The operator's steps of a fault: the immediate ones, and those that end the fault. */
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

/** Runs `docker swarm leave` on a worker. Its old node is removed after it has joined again. */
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

/**
 * Runs `docker node rm --force` on a live worker. The worker learns of it and keeps its containers
 * until its owner makes it leave.
 */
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

/**
 * Runs `docker swarm leave --force` on a manager. It counts towards the quorum until it is demoted
 * and removed.
 */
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

/** Demotes and removes a manager, then joins its machine again as a new manager. */
function replaceManager({ world, admin, owner }: People, node: SimNode): Steps | undefined {
  if (!canSpare(world, node)) return undefined;
  const { nodeId } = node;
  return {
    first: async () => {
      // Mark the node as changing its role now, because the store shows the demotion only once it
      // is applied.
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
