import type { Disk } from '../../../common/ports/disk.ts';
import { isWireGuardKey, standbyPorts } from '../../../common/pure/net/data-plane.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { readUtf8 } from '../../../common/pure/text/utf8.ts';
import { replaceFile } from '../../../common/run/replace-file.ts';
import type { PairLink, StandbyLinks } from '../../../proto/ports/standby-host.ts';
import type { NodePlan } from '../../dataplane/kernel/node-plan.ts';
import { Serial } from '../serial.ts';

interface WireGuardLinksParts {
  readonly disk: Disk;
  /** The worker's directory under the data root. */
  readonly directory: string;
  readonly error: () => string;
  /** The plan for which both the packet filter and WireGuard are set up; undefined while there is none. */
  readonly applied: () => NodePlan | undefined;
  /** Brings the kernel to `peers`. */
  readonly sync: (signal: AbortSignal) => Promise<void>;
}

/**
 * The standby links, as an input of the node's network plan. They are kept in a file, so that a new daemon leaves them in the kernel although no
 * manager has named its pairs yet.
 */
export class WireGuardLinks implements StandbyLinks {
  readonly #parts: WireGuardLinksParts;
  readonly #path: string;
  readonly #serial = new Serial();
  #peers: ReadonlyMap<number, string> | undefined;

  constructor(parts: WireGuardLinksParts) {
    this.#parts = parts;
    this.#path = `${parts.directory}/standby-links`;
  }

  /** The id of each port's peer. */
  get peers(): ReadonlyMap<number, string> {
    return this.#peers ?? new Map();
  }

  /** Reads the file, once. Call it before the first plan is made. */
  async load(): Promise<void> {
    if (this.#peers !== undefined) return;
    const { disk } = this.#parts;
    const stored = (await disk.exists(this.#path)) ? await disk.readFile(this.#path) : undefined;
    const lines = ((stored && readUtf8(stored)) ?? '').matchAll(/^(\d+) (\S+)$/gm);
    const links = lines.map(([, port, nodeId = '']) => [Number(port), nodeId] as const);
    this.#peers ??= new Map(links.filter(([port]) => isStandbyPort(port)));
  }

  error(): string {
    return this.#parts.error();
  }

  async open(peerNodeId: string, port: number, signal: AbortSignal): Promise<PairLink> {
    const { applied, sync } = this.#parts;
    if (!isStandbyPort(port)) {
      const message = `port ${port} is not among the ports of standbys, ${standbyPorts.first} to ${standbyPorts.last}`;
      throw new ShoalError('invalidArgument', message);
    }
    if (this.error() !== '') throw new ShoalError('failedPrecondition', this.error());
    const isApplied = (): boolean => applied()?.standbyLinks.get(port) === peerNodeId;
    return await this.#serial.run(async () => {
      if (this.peers.get(port) !== peerNodeId)
        await this.#store(new Map(this.peers).set(port, peerNodeId));
      if (!isApplied()) await sync(signal);
      return linkTo(peerNodeId, isApplied() ? applied() : undefined);
    }, signal);
  }

  async retain(ports: readonly number[], signal: AbortSignal): Promise<void> {
    await this.#serial.run(async () => {
      const kept = new Map([...this.peers].filter(([port]) => ports.includes(port)));
      if (kept.size === this.peers.size) return;
      await this.#store(kept);
      await this.#parts.sync(signal);
    }, signal);
  }

  async #store(peers: ReadonlyMap<number, string>): Promise<void> {
    const text = [...peers].map(([port, nodeId]) => `${port} ${nodeId}\n`).join('');
    await replaceFile(this.#parts.disk, { path: this.#path }, (file) =>
      file.writeDurably(0, new TextEncoder().encode(text)),
    );
    this.#peers = peers;
  }
}

function isStandbyPort(port: number): boolean {
  return port >= standbyPorts.first && port <= standbyPorts.last;
}

function linkTo(nodeId: string, plan: NodePlan | undefined): PairLink {
  if (plan?.tunnel === undefined)
    throw new ShoalError('unavailable', 'this node has no tunnel address yet');
  const peer = plan.peers.get(nodeId);
  if (peer === undefined || !isWireGuardKey(peer.wireguardKey))
    throw new ShoalError('unavailable', 'the other node has no tunnel address or WireGuard key');
  return { address: plan.tunnel.address, peerAddress: peer.tunnelAddress };
}
