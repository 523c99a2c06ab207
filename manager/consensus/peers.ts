import { ShoalError } from '../../common/pure/errors.ts';
import type { Message } from '../raft/message.ts';
import type { PeerAddress, ToConsensus } from './port.ts';

/** This member's cluster incarnation, and the managers of earlier incarnations. */
export type Belonging = Omit<Extract<ToConsensus, { kind: 'incarnation' }>, 'kind'>;

/** The TLS credentials with which a member authenticates to its peers. */
type PeerCredentials = Omit<Extract<ToConsensus, { kind: 'credentials' }>, 'kind'>;

/** A watermark: member `id` has had all entries up to `index` on disk, and they are committed. */
export interface DurableIndex {
  readonly id: number;
  readonly index: number;
}

/** A Raft message between members, optionally with the durable indexes that the sender knows. */
export interface Envelope extends Message {
  readonly holdings?: readonly DurableIndex[];
}

/**
 * The transport to the other members. It may lose, delay or duplicate messages, but never alters
 * them.
 */
export interface Peers {
  /** Sends a message to its recipient, in order with earlier ones. Never blocks. */
  send(message: Envelope): void;
  /** Sets the peers' addresses and the removed members; see `peers` in `port.ts`. */
  update(peers: readonly PeerAddress[], removed: readonly number[], self?: string): void;
  /** Sets the cluster incarnation and the former managers; see `incarnation` in `port.ts`. */
  belong(belonging: Belonging): void;
  /** Lets peers of the last release connect. Absent from a transport that has no versions. */
  admitLastRelease?(): void;
  /** Replaces this member's TLS credentials after a certificate renewal. */
  renew(credentials: PeerCredentials): void;
  /**
   * Sends a `MsgSnap` and the snapshot's content, separately from other messages.
   * @throws unless the peer received and stored all of it, including on a timeout or stall. It must
   *   throw the reason of `signal` on abort, because shutdown waits for it.
   */
  sendSnapshot(
    message: Message,
    content: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void>;
}

/** A transport for a member that has no peers. */
export const noPeers: Peers = {
  send: () => undefined,
  update: () => undefined,
  belong: () => undefined,
  renew: () => undefined,
  sendSnapshot: () => Promise.reject(new ShoalError('unavailable', 'there is no other member')),
};
