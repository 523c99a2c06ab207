import type { Message } from '../../raft/message.ts';
import type { Envelope } from '../peers.ts';
import type { NodeCredentials } from '../../../common/platform/tls/credentials.ts';
import type { RefusalCount } from './refusal-tally.ts';
import type { ClusterId } from '../../../common/pure/ids.ts';

/** How one member is reached, and what it proves itself with. */
export interface TransportConfig extends NodeCredentials {
  readonly listen: { readonly host: string; readonly port: number };
  /** host:port under which others reach its consensus. */
  readonly advertise: string;
  readonly nodeId: string;
  readonly raftId: number;
  readonly clusterId: ClusterId;
  /** Of the cluster, until `belong` says otherwise: a member of another one is not listened to. */
  readonly incarnation: number;
  /** Versions of the protocol that this member speaks; the product's own when absent. */
  readonly protocol?: ProtocolRange;
}

export interface ProtocolRange {
  readonly min: number;
  readonly max: number;
}

/** Who hears what comes from the others. None may throw unless it says so. */
export interface TransportHandler {
  receive(message: Envelope): void;
  /** @throws when it was not stored */
  receiveSnapshot(message: Message, content: AsyncIterable<Uint8Array>): Promise<void>;
  /** What was sent to this member may be lost. */
  unreachable(id: number): void;
  /** This member neither sends nor hears any more: its process is gone. */
  gone(id: number): void;
  /** Others were not listened to, or did not listen to this member. */
  refused(refused: RefusalCount): void;
  /**
   * Another member says that this one was removed, or, with an `incarnation` above 0, that the cluster was recovered without it. Then nothing
   * goes to others any more, and nothing of theirs comes.
   */
  removed(incarnation: number): void;
}
