import type { Random } from '../../../../common/pure/random.ts';
import type { VirtualClock } from '../virtual-clock.ts';
import type { ModelCopy } from './copy.ts';
import { finishResync, handshake } from './handshake.ts';
import { ModelHost } from './host.ts';

const tickMs = 250;

/** A model of machines with DRBD 8.4. Their kernels connect, resync and time out without any daemon. */
export class DrbdNetwork {
  readonly hosts = new Map<string, ModelHost>();
  /** Node ids and ports that no replication reaches. */
  readonly cuts = new Set<string | number>();
  /** Called at the last moment of a resync, when a cut does the most harm. */
  beforeResyncEnds: (source: ModelCopy) => void = () => undefined;
  /** A planted defect of the host's script. */
  flaw: 'no flush' | 'no handler' | undefined;
  readonly clock: VirtualClock;
  readonly random: Random;
  #lastId = 100;

  constructor(clock: VirtualClock, random: Random) {
    this.clock = clock;
    this.random = random;
    this.#tick();
  }

  /** The node's id is also its address. */
  addHost(nodeId: string): ModelHost {
    const host = new ModelHost(this, nodeId);
    this.hosts.set(nodeId, host);
    return host;
  }

  newId(): number {
    return (this.#lastId += 2);
  }

  get copies(): ModelCopy[] {
    return [...this.hosts.values()].flatMap((host) => [...host.stored.values()]);
  }

  meet(one: ModelCopy, other: ModelCopy): boolean {
    return handshake(one, other, this.random.below(4_000));
  }

  #isCut({ host, spec, kernel }: ModelCopy): boolean {
    return [host.nodeId, kernel.link?.peerAddress, spec.port].some((key) => this.cuts.has(key));
  }

  #tick(): void {
    for (const copy of this.copies) if (copy.kernel) this.#advance(copy);
    this.clock.schedule(tickMs, () => this.#tick());
  }

  #advance(copy: ModelCopy): void {
    const { kernel, nowMs } = copy;
    const { session } = kernel;
    if (kernel.hasHandler && kernel.hasPermit) {
      copy.set({ peerDisk: 'Outdated' });
      copy.release();
    }
    if (kernel.connection === 'SyncTarget' && copy.peer) copy.resync(4);
    // The handler after a resync is late, or has died.
    if (kernel.disk === 'UpToDate' && copy.isUnflushed && this.random.below(40) === 0) copy.flush();
    if (kernel.connection === 'SyncSource' && copy.peer && nowMs >= session.resyncedAtMs) {
      this.beforeResyncEnds(copy);
      finishResync(copy, !this.#isCut(copy));
    }
    if (session && this.#isCut(copy)) session.isAlive = false;
    if (session?.isAlive === false) {
      kernel.noticeAtMs ??= nowMs + 4_000 + this.random.below(1_000);
      if (nowMs >= kernel.noticeAtMs) copy.loseLink('Connecting');
    } else if (
      kernel.connection === 'Connecting' &&
      !this.#isCut(copy) &&
      this.random.below(4) === 0
    )
      this.#dial(copy);
  }

  /** DRBD knows its peer only by address and port. */
  #dial(copy: ModelCopy): void {
    const other = this.copies.find(
      ({ host, spec, kernel }) =>
        kernel?.connection === 'Connecting' &&
        spec.port === copy.spec.port &&
        host.nodeId === copy.kernel.link.peerAddress &&
        kernel.link.peerAddress === copy.host.nodeId,
    );
    if (other === undefined || this.meet(copy, other)) return;
    for (const end of [copy, other]) end.loseLink('StandAlone');
  }
}
