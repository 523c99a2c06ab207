import type { Clock } from '../../../common/ports/clock.ts';
import { systemCalendar } from '../../../common/platform/calendar.ts';
import type { Entropy } from '../../../common/ports/entropy.ts';
import type { DialedChannel, RpcDialer } from '../../../common/ports/rpc.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { asId, newId } from '../../../common/pure/ids.ts';
import { seededRandom, type Random } from '../../../common/pure/random.ts';
import { MemoryRpcServer, type MemoryRpcChannel } from '../../../common/run/rpc/memory-channel.ts';
import { LocalConsensusPort } from '../../../manager/consensus/local-port.ts';
import { driverOptions, type DriverOptions } from '../../../manager/consensus/options.ts';
import type { Leadership } from '../../../manager/consensus/port.ts';
import type { Peers } from '../../../manager/consensus/peers.ts';
import type { Bootstrap } from '../../../manager/bootstrap/bootstrap.ts';
import { PeerAdmission } from '../../../manager/consensus/peer-admission.ts';
import { TreeArchives } from '../../../manager/stacks/files/tree-archives.ts';
import { Manager } from '../../../manager/manager.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { consensusAddress } from '../../../manager/membership/addresses.ts';
import { managersOf } from '../../../manager/rpc/peer-managers.ts';
import { laterIncarnation } from '../../../manager/bootstrap/recovery.ts';
import { OwnAddress } from '../../../node/daemon/own-address.ts';
import { IdentityFile } from '../../../node/identity/identity.ts';
import { PersistedIdentity } from '../../../node/identity/persisted-identity.ts';
import { newestLevel } from '../../../manager/store/levels.ts';
import type { ManagerAddress } from '../../../proto/gen/dispatcher.ts';
import { newJoinRequest } from '../../../proto/gen/managers.ts';
import { joiningClient } from '../../../proto/rpc/managers.ts';
import { clusterId, simBootstrap } from '../../sim/machines/bootstrap.ts';
import { calmOptions } from '../../sim/runner/options.ts';
import { fixedEntropy, testCipher } from './consensus.ts';
import { KeptLog } from '../fakes/kept-log.ts';
import { MemoryDisk } from '../fakes/memory-disk.ts';
import { noSigner } from '../fakes/no-signer.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';
import { peerFormerMs } from '../../../manager/consensus/transport/transport.ts';

/**
 * The time limit for each step of a manager group, such as a start or a join, in virtual
 * milliseconds.
 */
const runLimitMs = 60_000;
const managerToken = 'SWMTKN-1-manager';
/**
 * The hex DER prefix of a P-256 SubjectPublicKeyInfo, which the curve point's coordinates follow.
 */
const keyHead = '3059301306072a8648ce3d020106082a8648ce3d03010703420004';

/** The state of a manager that survives a restart. */
interface Member {
  readonly number: number;
  readonly nodeId: string;
  readonly raftId: number;
  readonly known: readonly ManagerAddress[];
  /**
   * The cluster incarnation that the node has persisted. It grows when a cluster is recovered by
   * force.
   */
  incarnation: number;
  /** The IP address of the manager's machine. */
  host: string;
  disk: MemoryDisk;
  life: Life | undefined;
}

/** The in-memory state of one run of a manager's process. */
interface Life {
  readonly admission: PeerAdmission;
  readonly manager: Manager;
  readonly consensus: LocalConsensusPort;
  readonly server: MemoryRpcServer;
  readonly channels: Set<MemoryRpcChannel>;
  readonly ended: AbortController;
  /** The addresses to which this manager sends Raft messages, by the peer's Raft id. */
  readonly places: Map<number, string>;
  /** The leadership that consensus last reported to the main thread. */
  leadership: Leadership;
  /** The incarnation of a cluster that was recovered without this manager, once reported. */
  leftBehindBy: number | undefined;
}

interface BeginOptions {
  readonly bootstrap?: Bootstrap;
  /** If true, the manager starts as the only member of a recovered cluster. */
  readonly recovers?: boolean;
}

export interface ManagerGroupOptions {
  readonly seed?: number;
  readonly changes?: Partial<DriverOptions>;
}

/**
 * Real managers in one process, with in-memory disks, a virtual clock and a network that can be
 * partitioned.
 */
export class ManagerGroup {
  readonly clock = new VirtualClock();
  readonly members: Member[] = [];
  /** The fatal errors that the managers have reported. */
  readonly failures: unknown[] = [];
  /** The member numbers of the managers that reported a fatal error. */
  readonly failed = new Set<number>();
  readonly #random: Random;
  readonly #changes: Partial<DriverOptions>;
  /** The member numbers of the managers that are cut off from the network. */
  readonly #isolated = new Set<number>();
  readonly #latency: Random;
  readonly #treeDisks = new Map<number, MemoryDisk>();
  #lives = 0;

  constructor({ seed = 1, changes = {} }: ManagerGroupOptions = {}) {
    this.#random = seededRandom(seed);
    this.#latency = this.#random.fork('latency');
    this.#changes = changes;
  }

  /** Creates a running cluster of `size` voting managers. */
  static async of(size: number, options: ManagerGroupOptions = {}): Promise<ManagerGroup> {
    const group = new ManagerGroup(options);
    await group.found();
    while (group.members.length < size) await group.join();
    return group;
  }

  manager(number: number): Manager {
    const manager = this.members[number - 1]?.life?.manager;
    if (manager === undefined) throw new Error(`manager ${number} is down`);
    return manager;
  }

  /** The disk of a manager's file trees. A kill does not crash it. */
  treeDisk(number: number): MemoryDisk {
    const disk = this.#treeDisks.get(number) ?? new MemoryDisk({ random: seededRandom(number) });
    this.#treeDisks.set(number, disk);
    return disk;
  }

  get living(): readonly number[] {
    return this.members.flatMap(({ number, life }) => (life === undefined ? [] : [number]));
  }

  async found(): Promise<void> {
    const nodeId = newId<'node'>(this.#random);
    const bootstrap: Bootstrap = {
      ...simBootstrap(nodeId, this.#random.fork('founding'), calmOptions(1)),
      raftId: 1,
      managerAddress: addressOf(hostOf(1)),
    };
    const member = {
      number: 1,
      nodeId,
      raftId: 1,
      known: [],
      incarnation: 1,
      host: hostOf(1),
      disk: this.#newDisk(),
      life: undefined,
    };
    this.members.push(member);
    await this.#begin(member, { bootstrap });
  }

  /** Adds a manager that joins through the first running manager, and returns its member number. */
  async join(): Promise<number> {
    const number = this.members.length + 1;
    const [via = 1] = this.living;
    const channel = this.#dial(number, () => via, 'anyone');
    const publicKey = Buffer.concat([Buffer.from(keyHead, 'hex'), Buffer.alloc(64, number)]);
    const request = newJoinRequest({
      levelMax: newestLevel,
      token: managerToken,
      publicKey,
      address: hostOf(number),
    });
    const joined = joiningClient(channel).join(request, { signal: new AbortController().signal });
    const { nodeId, raftId, managers, incarnation } = await this.run(joined);
    const member = {
      number,
      nodeId,
      raftId,
      known: managers,
      incarnation,
      host: hostOf(number),
      disk: this.#newDisk(),
      life: undefined,
    };
    this.members.push(member);
    await this.#begin(member);
    return number;
  }

  /** Kills the manager's process. Some unsynced writes are lost. */
  async kill(number: number): Promise<void> {
    const member = this.members[number - 1];
    const life = member?.life;
    if (member === undefined || life === undefined) return;
    member.life = undefined;
    life.ended.abort(new Error('killed'));
    for (const other of this.members) {
      if (other.life !== undefined) other.life.consensus.gone(member.raftId);
    }
    for (const channel of life.channels) channel.disconnect();
    member.disk = member.disk.crash();
    await this.run(life.server.close());
    await this.run(life.manager[Symbol.asyncDispose]());
  }

  async restart(number: number, options: BeginOptions = {}): Promise<void> {
    const member = this.members[number - 1];
    if (member !== undefined) await this.#begin(member, options);
  }

  /**
   * The incarnation of a cluster that was recovered without manager `number`; undefined if that
   * manager has not learned of one.
   */
  leftBehindBy(number: number): number | undefined {
    return this.members[number - 1]?.life?.leftBehindBy;
  }

  /**
   * Gives a manager's host a new address, which the other managers do not know. The daemon notices
   * the change while running or after a restart.
   * @param at the new address
   * @param managersAt the manager addresses that the daemon is configured with
   */
  async move(
    number: number,
    at: { readonly host: string; readonly isRestarted: boolean; readonly managersAt?: string[] },
  ): Promise<void> {
    const member = this.members[number - 1];
    if (member === undefined) throw new Error(`there is no manager ${number}`);
    const clock = this.clock;
    const identity = this.#identityOf(member);
    const own = new OwnAddress({
      identity,
      moved: () => undefined,
      advertise: '',
      managersAt: at.managersAt ?? [],
      interfaces: () => ({ eth0: [{ ...ethernet, address: member.host }] }),
      dialer: this.#dialer(number),
      ownManager: () =>
        member.life?.server.channel({ nodeId: asId(member.nodeId), clusterId, role: 'manager' }),
      clock,
      log: new KeptLog(),
    });
    if (at.isRestarted) await this.kill(number);
    member.host = at.host;
    if (at.isRestarted) await this.#begin(member);
    own.run(member.life?.ended.signal ?? never).catch((error: unknown) => {
      if (member.life?.ended.signal.aborted === false) this.failures.push(error);
    });
  }

  /** Cuts a member off from all others, both ways. */
  isolate(number: number): void {
    this.#isolated.add(number);
  }

  heal(): void {
    this.#isolated.clear();
  }

  /**
   * Waits until all running, connected managers agree on a leader, and returns its member number.
   */
  async untilLeader(limitMs = 10_000): Promise<number> {
    let leader: number | undefined;
    await this.clock.advanceUntil(() => {
      const leaders = this.living
        .filter((number) => !this.#isolated.has(number))
        .map((number) => this.members[number - 1]?.life?.leadership.leader);
      const [first] = leaders;
      const isAgreed = first !== undefined && leaders.every((id) => id === first);
      leader = this.members.find(({ raftId }) => isAgreed && raftId === first)?.number;
      return leader !== undefined && this.living.includes(leader);
    }, limitMs);
    if (leader === undefined) throw new Error('nobody leads');
    return leader;
  }

  async end(): Promise<void> {
    for (const number of this.living) await this.kill(number);
  }

  /** Advances virtual time until `work` settles. */
  async run<Result>(work: Promise<Result>): Promise<Result> {
    let isDone = false;
    const noted = work.finally(() => {
      isDone = true;
    });
    noted.catch(() => undefined);
    await this.clock.advanceUntil(() => isDone, runLimitMs);
    return await noted;
  }

  #newDisk(): MemoryDisk {
    const random = this.#random.fork(`disk ${this.members.length}`);
    const latency = random.fork('latency');
    return new MemoryDisk({ random, clock: this.clock, latencyMs: () => latency.below(3) });
  }

  async #begin(member: Member, options: BeginOptions = {}): Promise<void> {
    const { bootstrap, recovers = false } = options;
    this.#lives += 1;
    const random = this.#random.fork(`life ${this.#lives}`);
    const ended = new AbortController();
    const clock = new LifeClock(this.clock, ended.signal);
    const entropy = fixedEntropy(random.u32());
    const places = new Map<number, string>();
    const recoversAs = recovers ? laterIncarnation(member.incarnation, clock.wallMs()) : undefined;
    const consensus = this.#newConsensus(member, { recovers, clock, entropy, places });
    const manager = new Manager({
      nodeId: asId(member.nodeId),
      raftId: member.raftId,
      consensus: {
        post: (message) => {
          consensus.post(message);
        },
        receive: (handler) => {
          consensus.receive((message) => {
            if (message.kind === 'leadership') life.leadership = message;
            handler(message);
          });
        },
      },
      dialer: this.#dialer(member.number),
      entropy,
      signer: noSigner,
      archives: new TreeArchives({
        disk: this.treeDisk(member.number),
        directory: '/trees',
        cipher: testCipher(),
        entropy,
      }),
      calendar: systemCalendar,
      knownManagers: member.known,
      managerAddress: addressOf(member.host),
      removedFromCluster: (incarnation) => {
        if (incarnation > 0) life.leftBehindBy = incarnation;
      },
      clock,
      random: random.fork('manager'),
      log: new KeptLog(),
      bootstrap,
      recoversAs,
      newSessionId: () => random.u32().toString(16),
      turn: (signal) => clock.sleep(0, signal),
      loopOptions: { fixedBudgetRows: 64 },
      failed: (error) => {
        if (ended.signal.aborted) return;
        this.failures.push(error);
        this.failed.add(member.number);
      },
    });
    const server = new MemoryRpcServer(manager.handlers, this.clock, manager.streams);
    const life: Life = {
      admission: new PeerAdmission(recoversAs ?? member.incarnation, (incarnation) => {
        consensus.removed(incarnation);
      }),
      manager,
      consensus,
      server,
      channels: new Set(),
      ended,
      places,
      leadership: { term: 0, leader: undefined, self: false },
      leftBehindBy: undefined,
    };
    member.life = life;
    await this.run(manager.start(ended.signal));
  }

  #newConsensus(
    member: Member,
    parts: {
      readonly recovers: boolean;
      readonly clock: Clock;
      readonly entropy: Entropy;
      readonly places: Map<number, string>;
    },
  ): LocalConsensusPort {
    const { recovers, places, ...ports } = parts;
    return new LocalConsensusPort(
      driverOptions(
        { directory: '/raft', clusterId, memberId: member.raftId },
        {
          voters: [1],
          segmentBytes: 1_048_576,
          groupBytes: 262_144,
          recover: recovers,
          ...this.#changes,
        },
      ),
      { ...ports, disk: member.disk, cipher: testCipher(), peers: this.#peers(member, places) },
    );
  }

  /**
   * Builds a manager's in-memory Raft transport. Like the real one, it dials the address from the
   * main thread, unless the peer has announced a newer one.
   */
  #peers(member: Member, places: Map<number, string>): Peers {
    const told = new Map<number, string>();
    let self = consensusAddress(addressOf(member.host));
    const find = (raftId: number): Member | undefined =>
      this.members.find((one) => {
        const place = consensusAddress(addressOf(one.host));
        return one.raftId === raftId && places.get(raftId) === place && this.#carries(member, one);
      });
    return {
      send: (message) => {
        if (find(message.to) === undefined) return;
        this.clock.schedule(1 + this.#latency.below(4), () => {
          const to = find(message.to);
          if (to === undefined || !this.#isHeard(member, to)) return;
          to.life?.places.set(member.raftId, self);
          to.life?.consensus.deliver(message);
        });
      },
      update: (peers, removed, address = self) => {
        member.life?.admission.remove(removed);
        self = address;
        for (const { id, address: place } of peers) {
          if (told.get(id) !== place) places.set(id, place);
          told.set(id, place);
        }
      },
      belong: ({ incarnation, former }) => {
        member.incarnation = incarnation;
        member.life?.admission.belong(incarnation);
        for (const { id } of former) this.#tell(member, id, member.life);
      },
      renew: () => undefined,
      sendSnapshot: async (message, content) => {
        const to = find(message.to);
        if (to?.life === undefined) throw new ShoalError('unavailable', 'gone');
        // If either process ends during the transfer, the other side sees a broken connection.
        const gone = AbortSignal.any([to.life.ended.signal, member.life?.ended.signal ?? never]);
        await awaitSignal(
          to.life.consensus.deliverSnapshot(message, cutShort(content, gone)),
          gone,
        );
      },
    };
  }

  /**
   * True if manager `to` accepts Raft messages from manager `from`. If it rejects the peer, `from`
   * receives the refusal.
   */
  #isHeard(from: Member, to: Member): boolean {
    if (!this.#carries(from, to)) return false;
    const own = from.life?.admission;
    const other = to.life?.admission;
    if (own === undefined || other === undefined || own.isLeftBehind) return false;
    const reason = other.judge({ raftId: from.raftId, incarnation: own.incarnation });
    if (reason === undefined) return true;
    const { incarnation } = other;
    this.clock.schedule(1, () => {
      own.refused({ reason, incarnation });
    });
    return false;
  }

  /** Repeatedly sends a hello to a member from before a recovery, while this process runs. */
  #tell(from: Member, raftId: number, life: Life | undefined): void {
    this.clock.schedule(peerFormerMs, () => {
      if (life === undefined || from.life !== life) return;
      const to = this.members.find((member) => member.raftId === raftId);
      if (to !== undefined) this.#isHeard(from, to);
      this.#tell(from, raftId, life);
    });
  }

  #identityOf({ nodeId, raftId, host, disk, life }: Member): PersistedIdentity {
    const managers = life === undefined ? [] : managersOf(life.manager.view);
    const identity = {
      nodeId: asId<'node'>(nodeId),
      clusterId,
      role: 'manager',
      raftId,
      founderRaftId: 1,
      incarnation: 1,
      hasLog: true,
      certificatePem: '',
      privateKeyPem: '',
      trustRootPem: '',
      dataKey: new Uint8Array(32),
      advertiseAddress: addressOf(host),
      advertiseInterface: 'eth0',
      listenAddress: '0.0.0.0:2377',
      managers: managers.map((one) => ({ ...one, nodeId: asId<'node'>(one.nodeId) })),
    } as const;
    return new PersistedIdentity(new IdentityFile(disk, '/node'), identity, false);
  }

  #carries(from: Member, to: Member): boolean {
    const isCut = this.#isolated.has(from.number) || this.#isolated.has(to.number);
    return !isCut && from.life !== undefined && to.life !== undefined;
  }

  #dialer(from: number): RpcDialer {
    return {
      // A joining manager is in the store before it is in this group's member list.
      dial: ({ nodeId, address }) =>
        this.#dial(
          from,
          () =>
            this.members.find((one) => one.nodeId === nodeId && addressOf(one.host) === address)
              ?.number ?? 0,
          'manager',
        ),
    };
  }

  /**
   * Opens an RPC channel that looks up the peer's current process for each call, like a channel
   * that reconnects.
   */
  #dial(from: number, toNow: () => number, role: 'manager' | 'anyone'): DialedChannel {
    const connect = (): MemoryRpcChannel => {
      const to = toNow();
      const caller = this.members[from - 1];
      const callee = this.members[to - 1];
      const isCut = this.#isolated.has(from) || this.#isolated.has(to);
      if (callee?.life === undefined || isCut) {
        const fields = isCut ? {} : { refused: true };
        throw new ShoalError('unavailable', 'connection refused', { fields });
      }
      const peer = {
        nodeId: asId<'node'>(caller?.nodeId ?? ''),
        clusterId,
        role,
        host: caller?.host ?? hostOf(from),
      };
      const link = { deliver: () => this.clock.sleep(1, callee.life?.ended.signal ?? never) };
      const channel = callee.life.server.channel(peer, link);
      callee.life.channels.add(channel);
      return channel;
    };
    return {
      unary: async (method, request, options) => await connect().unary(method, request, options),
      serverStream: async function* (method, request, options) {
        yield* connect().serverStream(method, request, options);
      },
      connect: async (signal) => await connect().connect(signal),
      [Symbol.asyncDispose]: () => Promise.resolve(),
    };
  }
}

const never = new AbortController().signal;

/** Yields a snapshot's chunks, but fails as soon as the sending or receiving process ends. */
async function* cutShort(
  content: AsyncIterable<Uint8Array>,
  gone: AbortSignal,
): AsyncIterable<Uint8Array> {
  const chunks = content[Symbol.asyncIterator]();
  for (;;) {
    const next = await awaitSignal(chunks.next(), gone);
    if (next.done === true) return;
    yield next.value;
  }
}

const ethernet = {
  netmask: '255.0.0.0',
  family: 'IPv4',
  mac: '00:00:00:00:00:00',
  internal: false,
  cidr: null,
} as const;

function addressOf(host: string): string {
  return `${host}:2377`;
}

function hostOf(number: number): string {
  return `10.0.0.${number}`;
}

/** The clock of one process run. Pending sleeps never resolve after the process ends. */
class LifeClock implements Clock {
  readonly #clock: VirtualClock;
  readonly #ended: AbortSignal;

  constructor(clock: VirtualClock, ended: AbortSignal) {
    this.#clock = clock;
    this.#ended = ended;
  }

  nowMs(): number {
    return this.#clock.nowMs();
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  async sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    await this.#clock.sleep(durationMs, signal);
    if (this.#ended.aborted && !signal.aborted) throw new Error('the process has ended');
  }
}
