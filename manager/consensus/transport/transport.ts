import { ChannelCredentials } from '@grpc/grpc-js';
import {
  identityCheck,
  isManagerOf,
  secureContextOf,
  type NodeCredentials,
} from '../../../common/platform/tls/credentials.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { addressOfPlace, isNodePlace } from '../../../common/pure/node-address.ts';
import type { Random } from '../../../common/pure/random.ts';
import { newPeerHello, type PeerHello } from '../../../proto/gen/raft.ts';
import type { Message } from '../../raft/message.ts';
import type { Belonging, Envelope, Peers } from '../peers.ts';
import type { PeerAddress } from '../port.ts';
import { PeerAdmission } from '../peer-admission.ts';
import type { TransportConfig, TransportHandler } from './config.ts';
import { PeerSender, type PeerSenderParts } from './peer-sender.ts';
import { protocol } from './raft-service.ts';
import { RaftServer } from './raft-server.ts';
import { RefusalTally } from './refusal-tally.ts';
import { sendSnapshot } from './send-snapshot.ts';

/**
 * The way between members: each dials the others and sends on its own stream, over mutual TLS 1.3. Snapshots have connections of their
 * own.
 */
export class GrpcTransport implements Peers, AsyncDisposable {
  readonly #config: TransportConfig;
  #handler: TransportHandler | undefined;
  readonly #random: Random;
  readonly #admission: PeerAdmission;
  readonly #refusals: RefusalTally;
  readonly #server: RaftServer;
  readonly #senders = new Map<number, PeerSender>();
  /** To members of before a recovery: their hello is all that they have to say. */
  readonly #heralds = new Map<number, PeerSender>();
  /** Where members are: as main says, unless they said otherwise since. */
  readonly #addresses = new Map<number, string>();
  readonly #told = new Map<number, string>();
  /** Where this member says that it is. */
  #advertise: string;
  #credentials: NodeCredentials;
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
        this.#handler?.receive(message);
      },
      receiveSnapshot: async (message, content) => {
        if (this.#handler === undefined)
          throw new ShoalError('unavailable', 'this member has not begun');
        await this.#handler.receiveSnapshot(message, content);
      },
      heard: (hello) => {
        this.#heard(hello);
      },
      isOfMember: (address) =>
        this.#addresses.values().some((place) => addressOfPlace(place) === address),
      left: (raftId) => {
        this.#parted(raftId);
      },
    });
  }

  /** Whatever comes from now on goes to `handler`; before, it is lost. */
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
    // Main may know the group as it was long ago: who is new to it has said itself where it is.
    for (const id of this.#told.keys()) if (!ids.has(id)) this.#forget(id);
    for (const id of removed) this.#forget(id);
    this.#server.endRemoved();
    for (const { id, address } of peers) {
      if (this.#told.get(id) !== address) this.#addresses.set(id, address);
      this.#told.set(id, address);
      this.#sender(id);
    }
  }

  belong({ incarnation, former }: Belonging): void {
    this.#admission.belong(incarnation);
    const places = new Map(former.map(({ id, address }) => [id, address]));
    for (const [id, herald] of this.#heralds) {
      if (places.get(id) === herald.address) continue;
      herald.close();
      this.#heralds.delete(id);
    }
    for (const [id, address] of places) if (!this.#heralds.has(id)) this.#tell(id, address);
  }

  renew(credentials: NodeCredentials): void {
    this.#credentials = credentials;
    this.#renewedAtMs = performance.now();
    this.#server.update(credentials);
    // The other members end a stream when the certificate that opened it expires.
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
      throw new ShoalError('unavailable', 'it is not known where the member is', {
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
    for (const sender of [...this.#senders.values(), ...this.#heralds.values()]) sender.close();
    this.#senders.clear();
    this.#heralds.clear();
  }

  #fallSilent(): void {
    this.#closeSenders();
    this.#server.endAll();
  }

  /** A member that has moved is found without a quorum: it dials, and proves who it is. */
  #heard({ raftId, address }: PeerHello): void {
    if (!isNodePlace(address) || this.#addresses.get(raftId) === address) return;
    this.#addresses.set(raftId, address);
    this.#sender(raftId);
  }

  /** One of the two ways between this member and `id` has ended. If neither is open soon after, its process is gone: connections alone are dialled anew. */
  #parted(id: number): void {
    if (!this.#isParted(id)) return;
    setTimeout(() => {
      if (!this.#isClosed && this.#isParted(id)) this.#handler?.gone(id);
    }, limits.peerPartedMs);
  }

  #isParted(id: number): boolean {
    if (performance.now() - this.#renewedAtMs < limits.peerRenewalMs) return false;
    return !this.#server.hears(id) && this.#senders.get(id)?.isOpen !== true;
  }

  /** Everybody is told on a new stream; those of before went out from an address that may be gone. */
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

  /** The way to `id` where it is now, if that is known. */
  #sender(id: number): PeerSender | undefined {
    const address = this.#addresses.get(id);
    const known = this.#senders.get(id);
    if (known !== undefined && known.address === address) return known;
    known?.close();
    this.#senders.delete(id);
    const isOut = this.#admission.isLeftBehind || this.#admission.isRemoved(id);
    if (address === undefined || isOut) return undefined;
    const sender = new PeerSender({
      ...this.#way(id, address),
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

  /** Tells a member of before that the cluster was recovered without it, as often as it takes. It may know of a later recovery. */
  #tell(id: number, address: string): void {
    if (this.#admission.isLeftBehind) return;
    const herald = new PeerSender({
      ...this.#way(id, address),
      redialMs: limits.peerFormerMs,
      unreachable: () => undefined,
      lost: () => undefined,
      refused: (refusal) => {
        this.#admission.refused(refusal);
      },
    });
    this.#heralds.set(id, herald);
  }

  #way(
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
    const { raftId, nodeId, protocol: range = protocol } = this.#config;
    const { incarnation } = this.#admission;
    const speaks = { protocolMin: range.min, protocolMax: range.max };
    return newPeerHello({ raftId, nodeId, address: this.#advertise, incarnation, ...speaks });
  }
}

/** The DNS name in the certificate of the member. */
function peerName(raftId: number): string {
  return `raft-${raftId.toString(16).padStart(12, '0')}`;
}
