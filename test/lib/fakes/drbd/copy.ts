import type { CopySpec } from '../../../../proto/ports/standby-host.ts';

export const justCreated = 4;
/** How long a replicated write may lie in the secondary's disk cache. */
const cacheMs = 300;

/**
 * One copy under DRBD 8.4 with protocol C, `fencing resource-and-stonith` and `on-no-data-accessible suspend-io`.
 * Its content is a set of numbered writes. `kernel` is what a power cut clears.
 */
export class ModelCopy {
  data = new Set<number>();
  /** The writes in which the peer may differ. A resync copies only these, and clears them at once. */
  readonly bitmap = new Set<number>();
  /** What a resync has written and no flush has made durable: for each write, whether the disk had it before. */
  readonly volatile = new Map<number, boolean>();
  /** The file that the handler creates before a resync. */
  isUnflushed = false;
  /** `ids` are the current generation, the bitmap's and two former ones. */
  meta = {
    disk: 'Inconsistent',
    isPeerOutdated: false,
    wasPrimary: false,
    wasLinked: false,
    needsFullSync: false,
    ids: [justCreated, 0, 0, 0],
  };
  isFormatted = false;
  fileSystemBytes = 0;
  isBroken = false;
  deviceBytes: number;
  spec: CopySpec;
  kernel;
  readonly host;

  constructor(host, spec: CopySpec) {
    this.host = host;
    this.spec = spec;
    this.deviceBytes = spec.sizeBytes;
  }

  get nowMs(): number {
    return this.host.network.clock.nowMs();
  }

  get hasDisk(): boolean {
    return this.kernel !== undefined && this.kernel.disk !== 'Diskless';
  }

  /** The other end, while packets reach it. `kernel.session` lasts until this end notices otherwise. */
  get peer(): ModelCopy | undefined {
    const session = this.kernel?.session;
    return session?.isAlive ? session.ends.find((end) => end !== this) : undefined;
  }

  /** What a reader of the device finds. */
  get content(): ReadonlySet<number> | undefined {
    return [this, this.peer].find((end) => end?.kernel?.disk === 'UpToDate')?.data;
  }

  start(): void {
    this.kernel ??= {
      isPrimary: false,
      isPeerPrimary: false,
      connection: 'StandAlone',
      disk: 'Diskless',
      peerDisk: 'DUnknown',
      isSuspended: false,
      hasPermit: false,
      held: [],
      cached: [],
      writers: new Set(),
    };
  }

  stop(): void {
    if (this.kernel?.session) this.kernel.session.isAlive = false;
    this.kernel?.writers.clear();
    this.kernel = undefined;
  }

  powerOff(): void {
    for (const { id, atMs } of this.kernel?.cached ?? [])
      if (this.nowMs - atMs < cacheMs) this.data.delete(id);
    this.loseVolatile();
    this.stop();
  }

  loseVolatile(): void {
    for (const [id, had] of this.volatile) this.data[had ? 'add' : 'delete'](id);
    this.volatile.clear();
  }

  /** `flush_image` of the host's script. */
  flush(): void {
    if (this.host.network.flaw !== 'no flush') this.volatile.clear();
    this.isUnflushed = false;
    this.host.notify();
  }

  /** Copies the marked writes from the source, or `count` of them. */
  resync(count = Infinity): void {
    const source = this.peer;
    for (const id of [...this.bitmap.union(source.bitmap)].slice(0, count)) {
      if (!this.volatile.has(id)) this.volatile.set(id, this.data.has(id));
      this.data[source.data.has(id) ? 'add' : 'delete'](id);
      for (const end of [this, source]) end.bitmap.delete(id);
    }
  }

  /** The write ends an epoch, which flushes the disk. It stays marked until the next one is on both disks. */
  #store(id: number): void {
    this.volatile.clear();
    this.data.add(id);
    this.bitmap.add(id);
  }

  /** Changes the state, writes the metadata, and tells the peer. */
  set(fields): void {
    const kernel = Object.assign(this.kernel, fields);
    if (this.hasDisk) {
      this.meta.wasLinked = kernel.session !== undefined;
      this.meta.disk = kernel.disk === 'UpToDate' ? 'Consistent' : kernel.disk;
      this.meta.isPeerOutdated = ['Outdated', 'Inconsistent'].includes(kernel.peerDisk);
      this.meta.wasPrimary = kernel.isPrimary || kernel.hasCrashed === true;
    }
    if (this.peer) this.peer.kernel.isPeerPrimary = kernel.isPrimary;
    this.host.notify();
    this.peer?.host.notify();
  }

  /** Begins a generation that the peer lacks, unless one has begun. */
  diverge(isForced = false): void {
    const [current, bitmap, ...former] = this.meta.ids;
    if (!this.hasDisk || (bitmap !== 0 && !isForced)) return;
    this.meta.ids = [this.host.network.newId(), current, ...former];
    this.kernel.exposedId = this.meta.ids[0];
    if (this.peer && !this.peer.hasDisk) this.peer.kernel.exposedId = this.meta.ids[0];
  }

  /** A disk error or a forced detach. It fences nobody, and writes go on with the other disk. */
  detach(): void {
    if (!this.hasDisk) return;
    const { kernel, peer } = this;
    kernel.exposedId = this.meta.ids[0];
    this.set({ disk: 'Diskless', connection: kernel.session ? 'Connected' : kernel.connection });
    peer?.set({ peerDisk: 'Diskless', connection: 'Connected', cached: [] });
    for (const end of [this, peer]) {
      const { isPrimary, disk, peerDisk } = end?.kernel ?? {};
      if (isPrimary && disk !== 'UpToDate' && peerDisk !== 'UpToDate')
        end.set({ isSuspended: true, hasHandler: false });
    }
    if (peer?.kernel.disk === 'UpToDate' && (kernel.isPrimary || peer.kernel.isPrimary))
      peer.diverge();
  }

  /** This end notices that the link is gone. A peer that is known to be old needs no fencing. */
  loseLink(connection: 'Connecting' | 'StandAlone'): void {
    const { kernel } = this;
    if (kernel.session === undefined) return this.set({ connection });
    kernel.session.isAlive = false;
    const isPeerOld = ['Outdated', 'Inconsistent'].includes(kernel.peerDisk);
    const isCurrent = kernel.disk === 'UpToDate';
    const isSuspended = kernel.isPrimary && !(isCurrent && isPeerOld);
    this.set({
      connection,
      session: undefined,
      noticeAtMs: undefined,
      isPeerPrimary: false,
      peerDisk: isPeerOld ? kernel.peerDisk : 'DUnknown',
      isSuspended,
      hasHandler: isSuspended && isCurrent,
    });
    if (!isSuspended) this.release();
  }

  /** Completes the held writes. One that has reached the local disk succeeds, even if that was detached since. */
  release(): void {
    const { kernel } = this;
    if (kernel.isPrimary && kernel.disk === 'UpToDate' && !this.peer?.hasDisk) this.diverge();
    this.set({ isSuspended: false, hasHandler: false });
    for (const write of kernel.held.splice(0)) this.write(write);
  }

  /** `done` is called once the write is acknowledged, if its writer is still alive. */
  write(write: { id: number; writer: object; done: () => void; isLocal?: boolean }): void {
    const { kernel, peer } = this;
    if (!kernel.isSuspended && kernel.disk === 'UpToDate') {
      this.#store(write.id);
      write.isLocal = true;
    }
    if (kernel.isSuspended || (kernel.session && !peer)) return void kernel.held.push(write);
    if (peer?.hasDisk) {
      peer.#store(write.id);
      for (const { id } of write.isLocal ? peer.kernel.cached : [])
        if (id !== write.id) for (const end of [this, peer]) end.bitmap.delete(id);
      if (write.isLocal) peer.kernel.cached = [{ id: write.id, atMs: this.nowMs }];
    }
    if (write.isLocal || peer?.kernel.disk === 'UpToDate') {
      if (kernel.writers.has(write.writer)) write.done();
    } else if (kernel.mount) kernel.mount.isReadOnly = true;
  }
}
