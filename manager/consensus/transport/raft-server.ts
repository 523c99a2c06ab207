import {
  Metadata,
  Server,
  status,
  type ConnectionInjector,
  type sendUnaryData,
  type ServerReadableStream,
} from '@grpc/grpc-js';
import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import {
  isManagerOf,
  ReloadableServerCredentials,
  type NodeCredentials,
} from '../../../common/platform/tls/credentials.ts';
import { readPeerIdentity, readValidity } from '../../../common/platform/tls/peer-identity.ts';
import { dropsRoot, isSignedByRoot } from '../../../common/platform/tls/roots.ts';
import { newPeerAnswer } from '../../../proto/gen/raft.ts';
import type { PeerAnswer, PeerFrame, PeerHello, SnapshotFrame } from '../../../proto/gen/raft.ts';
import type { Message } from '../../raft/message.ts';
import { fromWire } from '../peer-codec.ts';
import type { PeerRefusal, PeerAdmission } from '../peer-admission.ts';
import type { TransportConfig, TransportHandler } from './config.ts';
import { PeerAcceptor } from './peer-acceptor.ts';
import { protocol, raftChannelOptions, raftService } from './raft-service.ts';
import { refusalStatus, type StreamRefusal } from './refusal.ts';

export interface RaftServerEvents extends Pick<TransportHandler, 'receive' | 'receiveSnapshot'> {
  /** Somebody is not listened to. */
  refused(reason: PeerRefusal): void;
  /** Another member says where it is. */
  heard(hello: PeerHello): void;
  /** True where another member is as far as this one knows. */
  isOfMember(address: string): boolean;
  /** The stream of another member ended by itself, and it has no other one. */
  left(raftId: number): void;
}

type Authenticated = Pick<ServerReadableStream<unknown, unknown>, 'getAuthContext'>;

/** The longest that a timer can wait, milliseconds. */
const longestMs = 2 ** 31 - 1;

/** Takes what other members send, from those only that prove to be managers of this cluster, and each under its own raft id. */
export class RaftServer implements AsyncDisposable {
  readonly #config: TransportConfig;
  readonly #admission: PeerAdmission;
  readonly #events: RaftServerEvents;
  readonly #credentials: ReloadableServerCredentials;
  readonly #server: Server;
  readonly #acceptor: PeerAcceptor;
  /** What ends the stream of each member: it has one, the newest. */
  readonly #streams = new Map<number, (reason: StreamRefusal) => void>();
  /** The certificate that each member opened its newest stream with. */
  readonly #certificates = new Map<number, Uint8Array>();
  #injector: ConnectionInjector;
  #trustRootPem: string;

  constructor(config: TransportConfig, admission: PeerAdmission, events: RaftServerEvents) {
    this.#config = config;
    this.#admission = admission;
    this.#events = events;
    this.#trustRootPem = config.trustRootPem;
    this.#credentials = new ReloadableServerCredentials(config);
    this.#server = new Server({
      ...raftChannelOptions,
      'grpc.max_connection_idle_ms': limits.peerHelloMs,
    });
    this.#server.addService(raftService, {
      Messages: (
        call: ServerReadableStream<PeerFrame, PeerAnswer>,
        answer: sendUnaryData<PeerAnswer>,
      ) => {
        this.#takeMessages(call, answer);
      },
      Snapshot: (
        call: ServerReadableStream<SnapshotFrame, PeerAnswer>,
        answer: sendUnaryData<PeerAnswer>,
      ) => {
        void this.#takeSnapshot(call, answer);
      },
    });
    this.#injector = this.#server.createConnectionInjector(this.#credentials);
    this.#acceptor = new PeerAcceptor({
      accepted: (socket) => {
        this.#injector.injectConnection(socket);
      },
      refused: (reason) => {
        events.refused(reason);
      },
      isOfMember: (address) => events.isOfMember(address),
    });
  }

  /** @throws ShoalError `unavailable` when the address cannot be bound */
  async listen(): Promise<void> {
    await this.#acceptor.listen(this.#config.listen);
  }

  /** True while this member has a stream to send on. */
  hears(raftId: number): boolean {
    return this.#streams.has(raftId);
  }

  /** Ends the streams of those that belong to the group no more. */
  endRemoved(): void {
    for (const [raftId, end] of this.#streams)
      if (this.#admission.isRemoved(raftId)) end('removed');
  }

  /** Ends all streams: this member is none any more. */
  endAll(): void {
    for (const end of this.#streams.values()) end('behind');
  }

  /** Open streams stay, except those of a root that is no longer trusted. */
  update(credentials: NodeCredentials): void {
    const { trustRootPem } = credentials;
    const isRootDropped = dropsRoot(this.#trustRootPem, trustRootPem);
    this.#trustRootPem = trustRootPem;
    this.#credentials.update(credentials);
    if (!isRootDropped) return;
    // Connections that were verified under the old roots can open no further stream.
    this.#injector.destroy();
    this.#injector = this.#server.createConnectionInjector(this.#credentials);
    for (const [raftId, certificate] of this.#certificates)
      if (!isSignedByRoot(certificate, trustRootPem)) this.#streams.get(raftId)?.('stranger');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#injector.destroy();
    this.#server.forceShutdown();
    await this.#acceptor[Symbol.asyncDispose]();
  }

  #takeMessages(
    call: ServerReadableStream<PeerFrame, PeerAnswer>,
    answer: sendUnaryData<PeerAnswer>,
  ): void {
    let from: number | undefined;
    let isOver = false;
    let timer: NodeJS.Timeout | undefined;
    const leave = (): boolean => {
      const wasOver = isOver;
      isOver = true;
      clearTimeout(timer);
      if (from !== undefined && this.#streams.get(from) === end) this.#streams.delete(from);
      return !wasOver;
    };
    const end = (reason: StreamRefusal): void => {
      if (!leave()) return;
      call.removeAllListeners('data');
      // What still comes is of no interest; unread it would hold the connection.
      call.resume();
      answer(this.#refusal(reason));
    };
    timer = setTimeout(end, limits.peerHelloMs, 'silent');
    call.on('data', ({ hello, messages }: PeerFrame) => {
      if (from === undefined) {
        const accepted = this.#greet(call, hello);
        if (typeof accepted !== 'number') return end(accepted);
        from = accepted;
        clearTimeout(timer);
        timer = setTimeout(end, remainingMs(certificateOf(call)), 'expired');
        this.#streams.get(from)?.('replaced');
        this.#streams.set(from, end);
        this.#certificates.set(from, certificateOf(call));
        call.sendMetadata(new Metadata());
      }
      for (const wire of messages) {
        const message = fromWire(wire);
        if (message === undefined || !this.#isFrom(message, from)) return end('foreignMessage');
        this.#events.receive(message);
      }
    });
    const left = (): boolean => {
      const isLast = leave();
      if (isLast && from !== undefined && !this.hears(from)) this.#events.left(from);
      return isLast;
    };
    call.on('error', left);
    call.on('cancelled', left);
    call.on('end', () => {
      if (left()) answer(null, newPeerAnswer());
    });
  }

  async #takeSnapshot(
    call: ServerReadableStream<SnapshotFrame, PeerAnswer>,
    answer: sendUnaryData<PeerAnswer>,
  ): Promise<void> {
    call.on('error', () => undefined);
    const frames = call[Symbol.asyncIterator]();
    try {
      const first = await nextFrame(frames);
      const accepted = this.#greet(call, first?.hello);
      if (typeof accepted !== 'number') return answer(this.#refusal(accepted));
      const message = first?.message && fromWire(first.message);
      if (message?.type !== 'MsgSnap' || !this.#isFrom(message, accepted))
        return answer(this.#refusal('foreignMessage'));
      await this.#events.receiveSnapshot(message, contentOf(frames));
      answer(null, newPeerAnswer());
    } catch (error) {
      const details = error instanceof Error ? error.message : 'not stored';
      answer({ code: status.ABORTED, details });
    } finally {
      call.resume();
    }
  }

  /** The raft id of the sender, or why nothing is taken from it. */
  #greet(call: Authenticated, hello: PeerHello | undefined): number | StreamRefusal {
    const peer = readPeerIdentity(certificateOf(call));
    const { clusterId, raftId } = this.#config;
    if (peer === undefined || !isManagerOf(peer, clusterId, undefined)) return 'stranger';
    const id = peer.raftId ?? 0;
    if (id === 0 || id === raftId || hello?.raftId !== id || hello.nodeId !== peer.nodeId)
      return 'otherMember';
    const refusal = this.#versionRefusal(hello) ?? this.#admission.judge(hello);
    if (refusal === undefined) this.#events.heard(hello);
    return refusal ?? id;
  }

  #versionRefusal({ protocolMin, protocolMax }: PeerHello): 'older' | 'newer' | undefined {
    const { min, max } = this.#config.protocol ?? protocol;
    if (protocolMax < min) return 'older';
    return protocolMin > max ? 'newer' : undefined;
  }

  #refusal(reason: StreamRefusal): ReturnType<typeof refusalStatus> {
    this.#events.refused(reason);
    return refusalStatus(reason, this.#admission.incarnation);
  }

  #isFrom({ from, to }: Message, raftId: number): boolean {
    return from === raftId && to === this.#config.raftId;
  }
}

/** The content that follows the first frame. @throws ShoalError `timeout` when the next piece takes too long */
async function* contentOf(frames: AsyncIterator<SnapshotFrame>): AsyncIterable<Uint8Array> {
  for (;;) {
    const frame = await nextFrame(frames);
    if (frame === undefined) return;
    if (frame.data.length > 0) yield frame.data;
  }
}

async function nextFrame(frames: AsyncIterator<SnapshotFrame>): Promise<SnapshotFrame | undefined> {
  const { promise, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => {
    reject(new ShoalError('timeout', 'the next piece of a snapshot did not come in time'));
  }, limits.peerPieceMs);
  try {
    const next = await Promise.race([frames.next(), promise]);
    return next.done === true ? undefined : next.value;
  } finally {
    clearTimeout(timer);
  }
}

function certificateOf(call: Authenticated): Uint8Array {
  return call.getAuthContext().sslPeerCertificate?.raw ?? new Uint8Array();
}

/** How long a certificate still holds, in milliseconds, as far as a timer can tell. */
function remainingMs(certificate: Uint8Array): number {
  const untilMs = readValidity(certificate)?.notAfterMs ?? 0;
  return Math.min(Math.max(0, untilMs - Date.now()), longestMs);
}
