import type { Clock } from '../../../common/ports/clock.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { seededRandom, type Random } from '../../../common/pure/random.ts';
import type { CommittedEntry } from '../../../manager/consensus/port.ts';
import type { Peers } from '../../../manager/consensus/peers.ts';
import type { DriverOptions } from '../../../manager/consensus/options.ts';
import type { ChangeType } from '../../../manager/raft/confchange/change.ts';
import type { ConfState } from '../../../manager/raft/snapshot.ts';
import type { Message } from '../../../manager/raft/message.ts';
import { ConsensusProbe, fixedEntropy, testCipher } from './consensus.ts';
import { MemoryDisk } from '../fakes/memory-disk.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';

/** The clock of one process run. Pending sleeps never resolve after the process ends. */
class LifeClock implements Clock {
  readonly #clock: VirtualClock;
  readonly #end = Promise.withResolvers<void>();
  #isOver = false;
  /** Extra milliseconds added to every sleep on this clock. */
  lateMs = 0;

  constructor(clock: VirtualClock) {
    this.#clock = clock;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Resolves when the simulated process ends. */
  get over(): Promise<void> {
    return this.#end.promise;
  }

  end(): void {
    this.#isOver = true;
    this.#end.resolve();
  }

  nowMs(): number {
    return this.#clock.nowMs();
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  async sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    await this.#clock.sleep(durationMs + this.lateMs, signal);
    if (this.#isOver) await new Promise<never>(() => undefined);
  }
}

/** A copy of a disk: file contents by path. */
type DiskCopy = ReadonlyMap<string, Uint8Array>;

interface Life {
  readonly probe: ConsensusProbe;
  readonly clock: LifeClock;
  readonly disk: MemoryDisk;
}

export interface GroupOptions {
  readonly members?: number;
  readonly seed?: number;
  readonly changes?: Partial<DriverOptions>;
  /** Exclusive upper bound on the latency of a disk call, in milliseconds; default 4. */
  readonly diskMs?: number;
}

/**
 * A Raft group of consensus drivers with in-memory disks, a virtual clock and a network that can be
 * partitioned.
 */
export class ConsensusGroup {
  readonly clock = new VirtualClock();
  ids: readonly number[];
  /** The initial voters of the group. */
  readonly #voters: readonly number[];
  readonly random: Random;
  readonly #changes: Partial<DriverOptions>;
  readonly #diskMs: number;
  readonly #lives = new Map<number, Life>();
  readonly #disks = new Map<number, MemoryDisk>();
  /** Network links that drop all messages, written as `from>to` with Raft member ids. */
  readonly #cuts = new Set<string>();
  /** Milliseconds added to each sync of a member's disk. */
  readonly syncMs = new Map<number, number>();
  /** The number of Raft messages sent so far. */
  sent = 0;
  #starts = 0;

  constructor({ members = 3, seed = 1, changes = {}, diskMs = 4 }: GroupOptions = {}) {
    this.ids = Array.from({ length: members }, (_, index) => index + 1);
    this.#voters = this.ids;
    this.random = seededRandom(seed);
    this.#changes = changes;
    this.#diskMs = diskMs;
    for (const id of this.ids) this.start(id);
  }

  get living(): readonly number[] {
    return this.ids.filter((id) => this.#lives.has(id));
  }

  probe(id: number): ConsensusProbe {
    const life = this.#lives.get(id);
    if (life === undefined) throw new Error(`member ${id} is down`);
    return life.probe;
  }

  /**
   * Starts a member from its durable state. The fake main thread applies committed entries at once.
   */
  start(id: number, extra: Partial<DriverOptions> = {}): void {
    this.#starts += 1;
    const random = this.random.fork(`life ${this.#starts}`);
    const latency = random.fork('latency');
    const disk =
      this.#disks.get(id) ??
      new MemoryDisk({
        random,
        clock: this.clock,
        latencyMs: (operation) =>
          latency.below(this.#diskMs) +
          (operation.startsWith('sync') ? (this.syncMs.get(id) ?? 0) : 0),
      });
    const clock = new LifeClock(this.clock);
    const peers: Peers = {
      send: (message) => {
        if (!clock.isOver) this.#carry(message);
      },
      update: () => undefined,
      belong: () => undefined,
      renew: () => undefined,
      sendSnapshot: async (message, content, signal) => {
        await this.#carrySnapshot({ message, content, signal }, clock);
      },
    };
    const entropy = fixedEntropy(random.u32());
    const ports = { disk, clock, peers, cipher: testCipher(), entropy };
    const changes = { ...this.#changes, memberId: id, voters: this.#voters, ...extra };
    const probe = new ConsensusProbe(disk, changes, 0, ports);
    probe.appliesAll = true;
    probe.credit(1_000_000, 1_000_000_000);
    this.#lives.set(id, { probe, clock, disk });
  }

  /** Adds a process that is not yet in the Raft configuration. */
  addProcess(id: number): void {
    this.ids = [...this.ids, id];
    this.start(id);
  }

  /** Proposes one membership change to the leader and returns its outcome. */
  async change(type: ChangeType, nodeId: number): Promise<string | undefined> {
    const leader = await this.untilLeader();
    const request = this.probe(leader).changeMembers(type, nodeId);
    await this.clock.advance(1000);
    return this.probe(leader).outcomeOf(request);
  }

  /** The Raft configuration that a member last reported. */
  members(id: number): ConfState | undefined {
    return this.probe(id).all('members').at(-1)?.confState;
  }

  /** Cuts a Raft member's power. Writes that were not synced may be lost. */
  crash(id: number): void {
    const life = this.#lives.get(id);
    if (life === undefined) return;
    life.clock.end();
    this.#disks.set(id, life.disk.crash());
    this.#lives.delete(id);
  }

  /** Delays every timer of a running member by `lateMs`. */
  delay(id: number, lateMs: number): void {
    const life = this.#lives.get(id);
    if (life !== undefined) life.clock.lateMs = lateMs;
  }

  /** Sets the disk capacity of a running Raft member, in bytes. */
  limitDisk(id: number, bytes: number): void {
    this.#lives.get(id)?.disk.setCapacity(bytes);
  }

  /** Flips one bit in a file of a running member. */
  damage(id: number, path: string, offset: number): void {
    this.#lives.get(id)?.disk.corrupt(path, offset);
  }

  /** Makes all disk calls of a running member hang until `resumeDisk`. */
  hangDisk(id: number): void {
    this.#lives.get(id)?.disk.hang();
  }

  resumeDisk(id: number): void {
    this.#lives.get(id)?.disk.resume();
  }

  /** Copies all Raft files from a stopped member's disk. */
  async copyDisk(id: number): Promise<DiskCopy> {
    const copy = new Map<string, Uint8Array>();
    await this.#atDisk(id, async (disk) => {
      await readTree(disk, '/raft', copy);
    });
    return copy;
  }

  /** Restores a stopped member's disk from a copy. */
  async putBack(id: number, copy: DiskCopy): Promise<void> {
    await this.#atDisk(id, async (disk) => {
      await disk.removeTree('/raft');
      for (const folder of ['/raft', '/raft/wal', '/raft/snap']) await disk.makeDirectory(folder);
      for (const [path, bytes] of copy) {
        const file = await disk.open(path, 'create');
        await file.write(0, bytes);
        await file.sync();
        await file.close();
      }
      for (const folder of ['/raft/wal', '/raft/snap', '/raft', '/'])
        await disk.syncDirectory(folder);
    });
  }

  async #atDisk(id: number, work: (disk: MemoryDisk) => Promise<void>): Promise<void> {
    const disk = this.#disks.get(id);
    if (disk === undefined || this.#lives.has(id)) throw new Error(`member ${id} is not down`);
    let isDone = false;
    const working = work(disk).finally(() => {
      isDone = true;
    });
    await this.clock.advanceUntil(() => isDone, 60_000);
    await working;
  }

  cut(from: number, to: number): void {
    this.#cuts.add(`${from}>${to}`);
  }

  /** Cuts Raft member `id` off from all other members, in both directions. */
  isolate(id: number): void {
    for (const other of this.ids) {
      this.cut(id, other);
      this.cut(other, id);
    }
  }

  heal(): void {
    this.#cuts.clear();
  }

  /**
   * The id of the member that reports itself as leader and that a majority of its voters follow.
   */
  get leader(): number | undefined {
    return this.living.find((id) => {
      const told = this.probe(id).all('leadership').at(-1);
      const voters = this.members(id)?.voters ?? [];
      const isFollowed = (other: number): boolean => {
        if (!this.living.includes(other)) return false;
        const heard = this.probe(other).all('leadership').at(-1);
        return heard?.leader === id && heard.term === told?.term;
      };
      return told?.self === true && voters.filter(isFollowed).length * 2 > voters.length;
    });
  }

  async untilLeader(limitMs = 10_000): Promise<number> {
    await this.clock.advanceUntil(() => this.leader !== undefined, limitMs);
    return this.leader ?? 0;
  }

  /** The committed entries that a member has delivered since its last start. */
  entries(id: number): readonly CommittedEntry[] {
    return this.probe(id)
      .all('committed')
      .flatMap(({ entries }) => entries);
  }

  /** Lists the file names in a member's snapshot directory. */
  async files(id: number): Promise<readonly string[]> {
    const listed = this.#lives.get(id)?.disk.list('/raft/snap');
    await this.clock.advance(100);
    return ((await listed) ?? []).map(({ name }) => name);
  }

  texts(id: number): readonly string[] {
    return this.probe(id).texts.filter((text) => text !== '');
  }

  /**
   * Transfers a Raft snapshot between members in chunks. Each chunk takes time, and fails if the
   * link is cut.
   */
  async #carrySnapshot(
    {
      message,
      content,
      signal,
    }: { message: Message; content: AsyncIterable<Uint8Array>; signal: AbortSignal },
    clock: LifeClock,
  ): Promise<void> {
    const { from, to } = message;
    const pass = async (): Promise<void> => {
      const sleep = clock.sleep(this.random.below(5), signal);
      await unlessOver(clock, sleep);
      const isCut = this.#cuts.has(`${from}>${to}`) || !this.#lives.has(to);
      if (isCut) throw new ShoalError('unavailable', 'the link is cut');
    };
    async function* chunks(): AsyncGenerator<Uint8Array> {
      const iterator = content[Symbol.asyncIterator]();
      for (;;) {
        const next = await unlessOver(clock, iterator.next());
        if (next.done === true) return;
        await pass();
        yield next.value;
      }
    }
    await pass();
    const life = this.#lives.get(to);
    if (life === undefined) return;
    await unlessOver(life.clock, life.probe.port.deliverSnapshot(message, chunks()));
  }

  #carry(message: Message): void {
    this.sent += 1;
    if (this.#cuts.has(`${message.from}>${message.to}`)) return;
    this.clock.schedule(this.random.below(5), () => {
      if (this.#cuts.has(`${message.from}>${message.to}`)) return;
      this.#lives.get(message.to)?.probe.port.deliver(message);
    });
  }
}

async function readTree(
  disk: MemoryDisk,
  folder: string,
  copy: Map<string, Uint8Array>,
): Promise<void> {
  for (const { name, kind } of await disk.list(folder)) {
    const path = `${folder}/${name}`;
    if (kind === 'directory') await readTree(disk, path, copy);
    else copy.set(path, await disk.readFile(path));
  }
}

/**
 * Waits for `work`, but rejects like a broken connection if the process that owns `clock` ends
 * first.
 */
async function unlessOver<T>(clock: LifeClock, work: Promise<T>): Promise<T> {
  const end = clock.over.then((): never => {
    throw new ShoalError('unavailable', 'the other end is gone');
  });
  return await Promise.race([work, end]);
}
