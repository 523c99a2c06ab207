import {
  Metadata,
  Server,
  status,
  type ConnectionInjector,
  type sendUnaryData,
  type ServerReadableStream,
} from '@grpc/grpc-js';
import { ShoalError } from '../../../common/pure/errors.ts';
import {
  isManagerOf,
  ReloadableServerCredentials,
  type NodeCredentials,
} from '../../../common/platform/tls/credentials.ts';
import { readPeerIdentity, readValidity } from '../../../common/platform/tls/peer-identity.ts';
import { dropsRoot, isSignedByRoot } from '../../../common/platform/tls/roots.ts';
import { NodeClock } from '../../../common/platform/clock.ts';
import { awaitWithin } from '../../../common/run/deadline.ts';
import { newPeerAnswer } from '../../../proto/gen/raft.ts';
import type { PeerAnswer, PeerFrame, PeerHello, SnapshotFrame } from '../../../proto/gen/raft.ts';
import type { Message } from '../../raft/message.ts';
import { fromWire } from '../peer-codec.ts';
import type { PeerRefusal, PeerAdmission } from '../peer-admission.ts';
import type { ProtocolRange, TransportConfig, TransportHandler } from './config.ts';
import { PeerAcceptor } from './peer-acceptor.ts';
import { raftChannelOptions, raftService } from './raft-service.ts';
import { refusalStatus, type StreamRefusal } from './refusal.ts';
import { peerPieceMs } from './limits.ts';
import { olderMachineId } from '../../../common/pure/cluster/machine-verdict.ts';
import type { PeerAddress } from '../port.ts';

/** How long a connecting peer has to send its first message. */
const peerHelloMs = 5000;

export interface RaftServerEvents extends Pick<TransportHandler, 'receive' | 'receiveSnapshot'> {
  /** A peer's connection or stream was refused. */
  refused(reason: PeerRefusal): void;
  /** An admitted peer sent its hello message, which includes its address. */
  heard(hello: PeerHello): void;
  /** The versions that this member speaks now. */
  protocol(): ProtocolRange;
  /** True if the IP address belongs to a known Raft member. */
  isOfMember(address: string): boolean;
  /** A peer's stream closed without this member ending it, and the peer has no other stream. */
  left(raftId: number): void;
}

type Authenticated = Pick<ServerReadableStream<unknown, unknown>, 'getAuthContext'>;

/** The longest delay that `setTimeout` supports. */
const longestMs = 2 ** 31 - 1;

/**
 * The gRPC server for Raft messages and snapshots. It admits only peers with a manager certificate
 * of this cluster, each under the Raft id in its certificate.
 */
export class RaftServer implements AsyncDisposable {
  readonly #config: TransportConfig;
  readonly #admission: PeerAdmission;
  readonly #events: RaftServerEvents;
  readonly #credentials: ReloadableServerCredentials;
  readonly #server: Server;
  readonly #acceptor: PeerAcceptor;
  /** For each peer, the function that closes its stream. Only the newest stream is kept. */
  readonly #streams = new Map<number, (reason: StreamRefusal) => void>();
  /** For each peer, the certificate with which it opened its newest stream. */
  readonly #certificates = new Map<number, Uint8Array>();
  /** For each peer, the hello of its newest stream. */
  readonly #hellos = new Map<number, PeerHello | undefined>();
  #peers: readonly PeerAddress[] = [];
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
      'grpc.max_connection_idle_ms': peerHelloMs,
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

  /** True while member `raftId` has an open stream to this server. */
  hasStream(raftId: number): boolean {
    return this.#streams.has(raftId);
  }

  /** Closes the streams of members that were removed from the Raft group. */
  endRemoved(): void {
    for (const [raftId, end] of this.#streams)
      if (this.#admission.isRemoved(raftId)) end('removed');
  }

  /** Refuses the `clones` of each peer from now on, and closes their streams. */
  refuseClones(peers: readonly PeerAddress[]): void {
    this.#peers = peers;
    for (const [raftId, hello] of this.#hellos)
      if (hello !== undefined && this.#isClone(hello)) this.#streams.get(raftId)?.('clone');
  }

  /** Closes all streams, after the cluster was force-recovered without this member. */
  endAll(): void {
    for (const end of this.#streams.values()) end('behind');
  }

  /** Replaces the TLS credentials. Streams stay open unless their root CA is no longer trusted. */
  update(credentials: NodeCredentials): void {
    const { trustRootPem } = credentials;
    const isRootDropped = dropsRoot(this.#trustRootPem, trustRootPem);
    this.#trustRootPem = trustRootPem;
    this.#credentials.update(credentials);
    if (!isRootDropped) return;
    // Connections that were verified under the old root CAs must not open further streams.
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
      // Discard further frames: left unread, they would hold the connection open.
      call.resume();
      answer(this.#refusal(reason));
    };
    timer = setTimeout(end, peerHelloMs, 'silent');
    call.on('data', ({ hello, messages }: PeerFrame) => {
      if (from === undefined) {
        const accepted = this.#greet(call, hello);
        if (typeof accepted !== 'number') return end(accepted);
        from = accepted;
        clearTimeout(timer);
        timer = setTimeout(end, remainingMs(certificateOf(call)), 'expired');
        this.#streams.get(from)?.('replaced');
        this.#streams.set(from, end);
        this.#hellos.set(from, hello);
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
      if (isLast && from !== undefined && !this.hasStream(from)) this.#events.left(from);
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

  /** Authenticates and admits a peer. Returns its Raft id, or the reason for refusing it. */
  #greet(call: Authenticated, hello: PeerHello | undefined): number | StreamRefusal {
    const peer = readPeerIdentity(certificateOf(call));
    const { clusterId, raftId } = this.#config;
    if (peer === undefined || !isManagerOf(peer, clusterId, undefined)) return 'stranger';
    const id = peer.raftId ?? 0;
    if (id === 0 || id === raftId || hello?.raftId !== id || hello.nodeId !== peer.nodeId)
      return 'otherMember';
    if (this.#isClone(hello)) return 'clone';
    const refusal = this.#versionRefusal(hello) ?? this.#admission.judge(hello);
    if (refusal === undefined) this.#events.heard(hello);
    return refusal ?? id;
  }

  /** Only the same boot may replace an open stream. Keepalives soon close that of a dead machine. */
  #isClone({ raftId, machineId, machineBoot }: PeerHello): boolean {
    const clones = this.#peers.find(({ id }) => id === raftId)?.clones ?? [];
    if (clones.includes(machineId || olderMachineId)) return true;
    return this.hasStream(raftId) && this.#hellos.get(raftId)?.machineBoot !== machineBoot;
  }

  #versionRefusal({ protocolMin, protocolMax }: PeerHello): 'older' | 'newer' | undefined {
    const { min, max } = this.#events.protocol();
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

/**
 * Yields the snapshot data that follows the first frame.
 * @throws ShoalError `timeout` if a chunk takes too long to arrive.
 */
async function* contentOf(frames: AsyncIterator<SnapshotFrame>): AsyncIterable<Uint8Array> {
  for (;;) {
    const frame = await nextFrame(frames);
    if (frame === undefined) return;
    if (frame.data.length > 0) yield frame.data;
  }
}

async function nextFrame(frames: AsyncIterator<SnapshotFrame>): Promise<SnapshotFrame | undefined> {
  const error = (): Error =>
    new ShoalError('timeout', 'timed out waiting for the next snapshot chunk');
  const deadline = { clock: new NodeClock(), durationMs: peerPieceMs, error };
  const next = await awaitWithin(deadline, frames.next());
  return next.done === true ? undefined : next.value;
}

function certificateOf(call: Authenticated): Uint8Array {
  return call.getAuthContext().sslPeerCertificate?.raw ?? new Uint8Array();
}

/** Milliseconds until the certificate expires, capped at the longest timer delay. */
function remainingMs(certificate: Uint8Array): number {
  const untilMs = readValidity(certificate)?.notAfterMs ?? 0;
  return Math.min(Math.max(0, untilMs - Date.now()), longestMs);
}
