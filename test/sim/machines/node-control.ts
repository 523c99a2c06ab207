import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import type { NodeControl, NodeFacts } from '../../../proto/ports/node-control.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { Identity } from '../../../node/roles/identity.ts';
import { notFaked } from '../../lib/fakes/not-faked.ts';

interface Membership {
  readonly identity: Identity | undefined;
  /** The cluster API of this node's manager; undefined unless the manager is serving. */
  readonly api: ClusterApi | undefined;
}

/**
 * The `NodeControl` behind a simulated node's API. It always reports that the node is in a swarm.
 */
export class SimNodeControl implements NodeControl {
  readonly #membership: () => Membership;

  constructor(membership: () => Membership) {
    this.#membership = membership;
  }

  facts(): NodeFacts {
    const { identity, api } = this.#membership();
    return {
      swarmState: 'active',
      controlAvailable: api !== undefined,
      nodeId: identity?.nodeId ?? '',
      nodeAddress: identity?.advertiseAddress.replace(/:\d+$/, '') ?? '',
      error: '',
      managers: identity?.managers ?? [],
      warnings: [],
    };
  }

  cluster(): ClusterApi {
    const { api } = this.#membership();
    if (api !== undefined) return api;
    throw new ShoalError('notSwarmManager', 'this node is not a swarm manager', {
      fields: { reason: 'starting' },
    });
  }

  /** Yields no cluster events, because nothing in the simulation reads them. */
  async *events(): AsyncGenerator<never> {}

  init(): Promise<string> {
    return Promise.reject(new ShoalError('alreadyInSwarm', 'this node is part of a swarm'));
  }

  join(): Promise<void> {
    return Promise.reject(new ShoalError('alreadyInSwarm', 'this node is part of a swarm'));
  }

  readonly restore = notFaked('restore');

  unlock(): Promise<void> {
    return Promise.reject(new ShoalError('conflict', 'swarm is not locked'));
  }

  leave(): Promise<void> {
    return Promise.reject(new ShoalError('failedPrecondition', 'this node stays'));
  }
}
