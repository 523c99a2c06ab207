import { createHash } from 'node:crypto';

import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { Disk } from '../../../common/ports/disk.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { RpcChannel, RpcDialer } from '../../../common/ports/rpc.ts';
import type { Random } from '../../../common/pure/random.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { MemoryRpcServer } from '../../../common/run/rpc/memory-channel.ts';
import type { Leadership } from '../../../manager/consensus/port.ts';
import { Manager } from '../../../manager/manager.ts';
import type { ManagerParts } from '../../../manager/parts.ts';
import { TreeArchives } from '../../../manager/stacks/files/tree-archives.ts';
import type { LocalManager, ManagerLaunch } from '../../../node/roles/port.ts';
import { fixedEntropy, testCipher } from '../../lib/manager/consensus.ts';
import { noSigner } from '../../lib/fakes/no-signer.ts';
import type { RaftWatch } from '../checks/raft-watch.ts';
import { SimConsensus } from './consensus.ts';
import { ProcessClock, type Incarnation } from './incarnation.ts';
import type { NodeWarnings } from './node-warnings.ts';
import type { Machine } from './machine.ts';
import type { SimOptions } from '../runner/options.ts';
import type { PeerMember, PeerNetwork } from '../network/peer-network.ts';
import type { PlantedParts } from '../planted/planted-parts.ts';
import type { SimClock } from '../runner/sim-clock.ts';
import { minuteCalendar } from './calendar.ts';
import { leaderHandOverMs } from '../../../node/daemon/manager-role.ts';

export interface SimManagerParts extends ManagerLaunch {
  readonly node: Machine;
  readonly options: SimOptions;
  /** The simulated main thread (`life`) and consensus thread (`thread`) of the daemon's process. */
  readonly life: Incarnation;
  readonly thread: Incarnation;
  readonly clock: Clock;
  readonly world: SimClock;
  readonly threadDisk: Disk;
  /** Where the manager keeps project files, in runs that have them. */
  readonly trees: { readonly disk: Disk; readonly directory: string } | undefined;
  readonly random: Random;
  readonly log: Log;
  readonly dialer: RpcDialer;
  readonly peers: PeerNetwork;
  /**
   * Returns the Raft invariant checker for a cluster incarnation. A forced recovery starts a new
   * incarnation.
   */
  readonly raftWatch: (incarnation: number) => RaftWatch;
  readonly nodeWarnings: NodeWarnings | undefined;
  readonly planted: PlantedParts;
  readonly led: (leadership: Leadership) => void;
  /** Called when the manager role begins to shut down. */
  readonly ending: () => void;
}

/** The manager role of one daemon, composed as `node/daemon/manager-role.ts` does, with the thread and the network of the simulation. */
export class SimManagerRole implements LocalManager {
  readonly manager: Manager;
  readonly consensus: SimConsensus;
  readonly server: MemoryRpcServer;
  isServing = false;
  readonly #parts: SimManagerParts;
  readonly #member: PeerMember;
  readonly #starting = new AbortController();
  readonly #failure = Promise.withResolvers<never>();
  #started: Promise<void> = Promise.resolve();

  constructor(parts: SimManagerParts) {
    this.#parts = parts;
    const { node, identity, thread, random, world } = parts;
    const entropy = fixedEntropy(random.fork('entropy').u32());
    const peers = parts.peers.peersOf(() => this.#member);
    this.consensus = newConsensus(parts, peers, random.fork('consensus').u32());
    this.#member = {
      node,
      thread,
      raftId: identity.raftId,
      incarnation: identity.recoversAs ?? identity.incarnation,
      consensus: this.consensus,
    };
    parts.peers.enter(this.#member);
    this.#failure.promise.catch(() => undefined);
    const failed = (error: unknown): void => {
      this.#failure.reject(error);
      parts.failed(error);
    };
    this.manager = newManager({ ...parts, failed }, this.consensus, entropy);
    this.server = new MemoryRpcServer(this.manager.handlers, world, this.manager.streams);
  }

  async start(): Promise<void> {
    const started = this.manager.start(this.#starting.signal);
    this.#started = started.catch(() => undefined);
    await Promise.race([started, this.#failure.promise]);
    await this.#parts.saveIncarnation(this.manager.incarnation);
    this.#starting.signal.throwIfAborted();
    this.isServing = true;
  }

  get api(): ClusterApi {
    return this.manager.api;
  }

  get servesNodes(): boolean {
    return this.isServing && this.manager.servesNodes;
  }

  /** Opens an in-process RPC channel to this manager for the agent on the same node. */
  channel(): RpcChannel {
    const { nodeId, clusterId, raftId } = this.#parts.identity;
    return this.server.channel({ nodeId, clusterId, role: 'manager', raftId });
  }

  /**
   * Handles the death of the manager's process. If `isHeard`, the machine stays up and resets the
   * connections to the other Raft members.
   */
  killed(isHeard: boolean): void {
    this.isServing = false;
    this.#parts.peers.leave(this.#member, isHeard);
  }

  /**
   * Shuts the manager down cleanly, after transferring the leadership if there is another member.
   * Idempotent.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const { clock, peers, ending } = this.#parts;
    ending();
    if (this.isServing) {
      const deadline = {
        clock,
        durationMs: leaderHandOverMs,
        signal: this.#starting.signal,
      };
      await withDeadline(deadline, (inner) => this.manager.handOver(inner));
    }
    this.isServing = false;
    this.#starting.abort(new Error('the manager role is stopping'));
    await this.#started;
    await this.server.close();
    await this.manager[Symbol.asyncDispose]();
    this.consensus.post({ kind: 'stop' });
    await this.consensus.done;
    peers.leave(this.#member, true);
  }
}

function newConsensus(
  parts: SimManagerParts,
  peers: ReturnType<PeerNetwork['peersOf']>,
  entropySeed: number,
): SimConsensus {
  const { options, identity, life, thread, world, node, threadDisk, led, planted } = parts;
  const { snapshotEntries, trailingEntries, segmentBytes } = options;
  return new SimConsensus({
    memberId: identity.raftId,
    founderRaftId: identity.founderRaftId,
    recover: identity.recoversAs !== undefined,
    disk: threadDisk,
    clock: new ProcessClock(world, thread, () => node.skewMs),
    world,
    entropy: fixedEntropy(entropySeed),
    peers,
    watch: parts.raftWatch(identity.recoversAs ?? identity.incarnation),
    main: life,
    thread,
    handOverMs: options.handOverMs,
    changes: { snapshotEntries, trailingEntries, segmentBytes, groupBytes: segmentBytes / 16 },
    led,
    planted: (port) => planted.consensus(port, node.index),
  });
}

function newManager(
  parts: SimManagerParts,
  consensus: SimConsensus,
  entropy: ManagerParts['entropy'],
): Manager {
  const { identity, options, clock, random, log, dialer, bootstrap, removed, failed } = parts;
  const sessions = random.fork('sessions');
  return new Manager({
    nodeId: identity.nodeId,
    raftId: identity.raftId,
    consensus,
    dialer,
    entropy,
    recoversAs: identity.recoversAs,
    signer: options.composeSteps > 0 ? { ...noSigner, sha256 } : noSigner,
    archives: parts.trees && new TreeArchives({ ...parts.trees, cipher: testCipher(), entropy }),
    calendar: minuteCalendar,
    keyFile: parts.keyFile,
    knownManagers: identity.managers,
    managerAddress: identity.advertiseAddress,
    removedFromCluster: removed,
    clock,
    random: random.fork('manager'),
    log,
    bootstrap,
    newSessionId: () => sessions.u32().toString(16) + sessions.u32().toString(16),
    turn: (signal) => clock.sleep(0, signal),
    loopOptions: { fixedBudgetRows: options.budgetRows },
    failed,
    impairment: parts.impairment,
    ...parts.nodeWarnings?.managerParts,
    ...parts.planted.managerParts,
  });
}

function sha256(bytes: Uint8Array): Uint8Array {
  return createHash('sha256').update(bytes).digest();
}
