import type { Message } from '../../raft/message.ts';
import type { Envelope } from '../peers.ts';
import type { NodeCredentials } from '../../../common/platform/tls/credentials.ts';
import type { RefusalCount } from './refusal-tally.ts';
import type { ClusterId } from '../../../common/pure/ids.ts';

/** A member's addresses, identity and TLS credentials for the Raft transport. */
export interface TransportConfig extends NodeCredentials {
  readonly listen: { readonly host: string; readonly port: number };
  /** The host:port at which peers reach this member's Raft listener. */
  readonly advertise: string;
  readonly nodeId: string;
  readonly raftId: number;
  readonly machine?: { readonly id: string; readonly boot: string } | undefined;
  readonly clusterId: ClusterId;
  /**
   * The cluster incarnation, until `belong` updates it. Peers of another incarnation are refused.
   */
  readonly incarnation: number;
}

export interface ProtocolRange {
  readonly min: number;
  readonly max: number;
}

/** Receives messages and events from the Raft transport. A method may throw only if documented. */
export interface TransportHandler {
  receive(message: Envelope): void;
  /** Receives a snapshot from the leader. @throws if the snapshot was not stored. */
  receiveSnapshot(message: Message, content: AsyncIterable<Uint8Array>): Promise<void>;
  /** Messages sent to member `id` may have been lost. */
  unreachable(id: number): void;
  /** Both streams with member `id` have closed, so its process has exited. */
  gone(id: number): void;
  /** This member refused peers, or was refused by them. */
  refused(refused: RefusalCount): void;
  /**
   * A peer reports that this member was removed. An `incarnation` above 0 means that the cluster
   * was force-recovered without it, and the transport then stops all traffic.
   */
  removed(incarnation: number): void;
}
