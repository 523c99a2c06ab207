import { ChannelCredentials } from '@grpc/grpc-js';
import {
  identityCheck,
  isManagerOf,
  secureContextOf,
  type NodeCredentials,
} from '../../../common/platform/tls/credentials.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { addressOfPlace, isNodePlace } from '../../../common/pure/net/node-address.ts';
import type { Random } from '../../../common/pure/random.ts';
import { newPeerHello, type PeerHello } from '../../../proto/gen/raft.ts';
import type { Message } from '../../raft/message.ts';
import type { Belonging, Envelope, Peers } from '../peers.ts';
import type { PeerAddress } from '../port.ts';
import { PeerAdmission } from '../peer-admission.ts';
import type { ProtocolRange, TransportConfig, TransportHandler } from './config.ts';
import { PeerSender, type PeerSenderParts } from './peer-sender.ts';
import { protocol } from './raft-service.ts';
import { RaftServer } from './raft-server.ts';
import { RefusalTally } from './refusal-tally.ts';
import { sendSnapshot } from './send-snapshot.ts';

/** A peer counts as crashed if all its connections close and none is back within this time. */
const peerPartedMs = 20;
/** How long `peerPartedMs` is suspended after a certificate renewal, when peers reconnect. */
const peerRenewalMs = 1000;
/** Interval at which managers removed by a forced recovery are dialled, to notify them. */
export const peerFormerMs = 5000;

/**
 * The Raft transport: gRPC over mutual TLS 1.3. Each member dials every peer and sends on its own
 * stream. Snapshots use separate connections.
 */
export class GrpcTransport implements Peers, AsyncDisposable {
  readonly #config: TransportConfig;
  #handler: TransportHandler | undefined;
  readonly #random: Random;
  readonly #admission: PeerAdmission;
  readonly #refusals: RefusalTally;
  readonly #server: RaftServer;
  readonly #senders = new Map<number, PeerSender>();
  /**
   * Connections to managers from before a forced recovery. They carry only the hello message, which
   * announces the new incarnation.
   */
  readonly #formerMembers = new Map<number, PeerSender>();
  /** Peer addresses, from the main thread or from the peer's own hello message if that is newer. */
  readonly #addresses = new Map<number, string>();
  readonly #told = new Map<number, string>();
  /** The address that this member advertises to its peers. */
  #advertise: string;
  #credentials: NodeCredentials;
  #protocol: ProtocolRange = { ...protocol, min: protocol.max };
  #renewedAtMs = -Infinity;
  #isClosed = false;

  constructor(config: TransportConfig, random: Random) {
    this.#config = config;
    this.#random = random;
    this.#advertise = config.advertise;
    this.#credentials = config;
    this.#admission = new PeerAdmission(config.incarnation, (incarnation) => {
      if (incarnation > 0) this.#fallSilent();
      this.#handler?.removed(incarnation);
    });
    this.#refusals = new RefusalTally((refused) => {
      this.#handler?.refused(refused);
    });
    this.#server = new RaftServer(config, this.#admission, {
      refused: (reason) => {
        this.#refusals.note('self', reason);
      },
      receive: (message) => {
        this.#senders.get(message.from)?.heard();
        this.#handler?.receive(message);
      },
      receiveSnapshot: async (message, content) => {
        if (this.#handler === undefined)
          throw new ShoalError('unavailable', 'this Raft member has not started');
        await this.#handler.receiveSnapshot(message, content);
      },
      heard: (hello) => {
        this.#heard(hello);
      },
      protocol: () => this.#protocol,
      isOfMember: (address) =>
        this.#addresses.values().some((place) => addressOfPlace(place) === address),
      left: (raftId) => {
        this.#parted(raftId);
      },
    });
  }

  /** Sets the handler for incoming messages and events. Earlier ones are dropped. */
  attach(handler: TransportHandler): void {
    this.#handler = handler;
  }

  /** @throws ShoalError `unavailable` when the address cannot be bound */
  async listen(): Promise<void> {
    await this.#server.listen();
  }

  update(peers: readonly PeerAddress[], removed: readonly number[], self?: string): void {
    if (self !== undefined && self !== this.#advertise) this.#moved(self);
    this.#admission.remove(removed);
    const ids = new Set(peers.map(({ id }) => id));
    // The main thread's list may be stale, so keep peers known only from their own hello message.
    for (const id of this.#told.keys()) if (!ids.has(id)) this.#forget(id);
    for (const id of removed) this.#forget(id);
    this.#server.endRemoved();
    this.#server.refuseClones(peers);
    for (const { id, address } of peers) {
      if (this.#told.get(id) !== address) this.#addresses.set(id, address);
      this.#told.set(id, address);
      this.#sender(id);
    }
  }

  belong({ incarnation, former }: Belonging): void {
    this.#admission.belong(incarnation);
    const places = new Map(former.map(({ id, address }) => [id, address]));
    for (const [id, sender] of this.#formerMembers) {
      if (places.get(id) === sender.address) continue;
      sender.close();
      this.#formerMembers.delete(id);
    }
    for (const [id, address] of places)
      if (!this.#formerMembers.has(id)) this.#announceRecovery(id, address);
  }

  admitLastRelease(): void {
    this.#protocol = protocol;
  }

  renew(credentials: NodeCredentials): void {
    this.#credentials = credentials;
    this.#renewedAtMs = performance.now();
    this.#server.update(credentials);
    // Reconnect, because peers close a stream when the certificate that opened it expires.
    this.#redial();
  }

  send(message: Envelope): void {
    const sender = this.#sender(message.to);
    if (sender === undefined) this.#handler?.unreachable(message.to);
    else sender.send(message);
  }

  async sendSnapshot(
    message: Message,
    content: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const { to } = message;
    const address = this.#addresses.get(to);
    if (address === undefined)
      throw new ShoalError('unavailable', 'the address of the member is unknown', {
        fields: { raftId: to },
      });
    const credentials = this.#channelCredentials(to);
    const route = { address, credentials, peerName: peerName(to), hello: this.#hello() };
    await sendSnapshot(route, message, content, signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.#closeSenders();
    this.#refusals[Symbol.dispose]();
    await this.#server[Symbol.asyncDispose]();
  }

  #closeSenders(): void {
    for (const sender of [...this.#senders.values(), ...this.#formerMembers.values()])
      sender.close();
    this.#senders.clear();
    this.#formerMembers.clear();
  }

  #fallSilent(): void {
    this.#closeSenders();
    this.#server.endAll();
  }

  /**
   * Learns a peer's address from its authenticated hello message, so a member that has moved is
   * found even without a quorum.
   */
  #heard({ raftId, address }: PeerHello): void {
    if (!isNodePlace(address) || this.#addresses.get(raftId) === address) return;
    this.#addresses.set(raftId, address);
    this.#sender(raftId);
  }

  /**
   * Called when the stream to or from member `id` closes. Dropped connections are redialled
   * quickly, so if neither stream is open shortly after, the peer's process has exited.
   */
  #parted(id: number): void {
    if (!this.#isParted(id)) return;
    setTimeout(() => {
      if (!this.#isClosed && this.#isParted(id)) this.#handler?.gone(id);
    }, peerPartedMs);
  }

  #isParted(id: number): boolean {
    if (performance.now() - this.#renewedAtMs < peerRenewalMs) return false;
    return !this.#server.hasStream(id) && this.#senders.get(id)?.isOpen !== true;
  }

  /**
   * Reconnects to all peers to advertise a new address. The old streams may use a source address
   * that no longer exists.
   */
  #moved(self: string): void {
    this.#advertise = self;
    this.#redial();
  }

  #redial(): void {
    const ids = this.#senders.keys().toArray();
    for (const sender of this.#senders.values()) sender.close();
    this.#senders.clear();
    for (const id of ids) this.#sender(id);
  }

  #forget(id: number): void {
    this.#senders.get(id)?.close();
    this.#senders.delete(id);
    this.#addresses.delete(id);
    this.#told.delete(id);
  }

  /**
   * Returns the sender for the current address of member `id`; undefined if it has none or must not
   * be contacted.
   */
  #sender(id: number): PeerSender | undefined {
    const address = this.#addresses.get(id);
    const known = this.#senders.get(id);
    if (known !== undefined && known.address === address && !known.isUnanswered) return known;
    known?.close();
    this.#senders.delete(id);
    const isOut = this.#admission.isLeftBehind || this.#admission.isRemoved(id);
    if (address === undefined || isOut) return undefined;
    const sender = new PeerSender({
      ...this.#senderParts(id, address),
      unreachable: () => {
        this.#handler?.unreachable(id);
      },
      lost: () => {
        this.#parted(id);
      },
      refused: (refusal) => {
        const { reason } = refusal;
        if (reason === 'older' || reason === 'newer') this.#refusals.note('other', reason);
        this.#admission.refused(refusal);
      },
    });
    this.#senders.set(id, sender);
    return sender;
  }

  /**
   * Keeps dialling a former member to announce that the cluster was force-recovered without it. Its
   * response may reveal a later recovery.
   */
  #announceRecovery(id: number, address: string): void {
    if (this.#admission.isLeftBehind) return;
    const sender = new PeerSender({
      ...this.#senderParts(id, address),
      redialMs: peerFormerMs,
      unreachable: () => undefined,
      lost: () => undefined,
      refused: (refusal) => {
        this.#admission.refused(refusal);
      },
    });
    this.#formerMembers.set(id, sender);
  }

  #senderParts(
    id: number,
    address: string,
  ): Omit<PeerSenderParts, 'unreachable' | 'lost' | 'refused' | 'redialMs'> {
    return {
      raftId: id,
      address,
      hello: () => this.#hello(),
      credentials: () => this.#channelCredentials(id),
      peerName: peerName(id),
      random: this.#random.fork(`peer ${id}`),
    };
  }

  #channelCredentials(id: number): ChannelCredentials {
    const { clusterId } = this.#config;
    return ChannelCredentials.createFromSecureContext(secureContextOf(this.#credentials), {
      checkServerIdentity: identityCheck(
        (peer) => isManagerOf(peer, clusterId, undefined) && peer.raftId === id,
      ),
    });
  }

  #hello(): PeerHello {
    const { raftId, nodeId, machine } = this.#config;
    const { incarnation } = this.#admission;
    const speaks = { protocolMin: this.#protocol.min, protocolMax: this.#protocol.max };
    const place = {
      address: this.#advertise,
      machineId: machine?.id ?? '',
      machineBoot: machine?.boot ?? '',
    };
    return newPeerHello({ raftId, nodeId, incarnation, ...place, ...speaks });
  }
}

/** The DNS name in a Raft member's certificate. */
function peerName(raftId: number): string {
  return `raft-${raftId.toString(16).padStart(12, '0')}`;
}
