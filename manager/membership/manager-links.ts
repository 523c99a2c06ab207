import type { DialedChannel, RpcDialer } from '../../common/ports/rpc.ts';
import type { ManagerAddress } from '../../proto/gen/dispatcher.ts';

/** An RPC channel to another manager, with that manager's identity. */
export interface ManagerLink {
  readonly nodeId: string;
  readonly raftId: number;
  readonly address: string;
  readonly channel: DialedChannel;
  /** Aborts when the manager leaves the cluster or changes its address. */
  readonly signal: AbortSignal;
}

interface OpenLink extends ManagerLink {
  readonly ended: AbortController;
}

/** Maintains an RPC channel to every other manager as the list of managers changes. */
export class ManagerLinks implements AsyncDisposable {
  readonly #dialer: RpcDialer;
  readonly #selfNodeId: string;
  readonly #opened: (link: ManagerLink) => void;
  readonly #links = new Map<string, OpenLink>();
  #closing: Promise<void> = Promise.resolve();
  #isDisposed = false;

  /** @param opened called once for each new link; it must not throw. */
  constructor(
    dialer: RpcDialer,
    { selfNodeId, opened }: { selfNodeId: string; opened: (link: ManagerLink) => void },
  ) {
    this.#dialer = dialer;
    this.#selfNodeId = selfNodeId;
    this.#opened = opened;
  }

  /** Returns the link to the other manager with this Raft id, if there is one. */
  byRaftId(raftId: number): ManagerLink | undefined {
    return [...this.#links.values()].find((link) => link.raftId === raftId);
  }

  /** Returns the link to the other manager with this node id, if there is one. */
  byNodeId(nodeId: string): ManagerLink | undefined {
    return [...this.#links.values()].find((link) => link.nodeId === nodeId);
  }

  /**
   * Opens and closes channels to match the full list of `managers`. Does nothing after disposal.
   */
  update(managers: readonly ManagerAddress[]): void {
    if (this.#isDisposed) return;
    const others = managers.filter(
      ({ nodeId, address }) => nodeId !== this.#selfNodeId && address !== '',
    );
    const names = new Set(others.map(nameOf));
    for (const [name, link] of this.#links) if (!names.has(name)) this.#close(name, link);
    for (const manager of others) if (!this.#links.has(nameOf(manager))) this.#open(manager);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    for (const [name, link] of this.#links) this.#close(name, link);
    await this.#closing;
  }

  #open({ nodeId, raftId, address }: ManagerAddress): void {
    const ended = new AbortController();
    const channel = this.#dialer.dial({ nodeId, address });
    const link = { nodeId, raftId, address, channel, ended, signal: ended.signal };
    this.#links.set(nameOf(link), link);
    this.#opened(link);
  }

  #close(name: string, { ended, channel }: OpenLink): void {
    this.#links.delete(name);
    ended.abort(new Error('the manager was removed or has moved'));
    const closed = channel[Symbol.asyncDispose]();
    this.#closing = Promise.allSettled([this.#closing, closed]).then(() => undefined);
  }
}

function nameOf(manager: Pick<ManagerAddress, 'nodeId' | 'raftId' | 'address'>): string {
  return `${manager.nodeId} ${manager.raftId} ${manager.address}`;
}
