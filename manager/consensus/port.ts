import type { ConfChange } from '../raft/confchange/change.ts';
import type { ConfState } from '../raft/snapshot.ts';
import type { PeerRefusal } from './peer-admission.ts';

/**
 * The interface between the main thread and consensus. It consists of plain messages with byte
 * payloads, so it works both across threads and within one.
 *
 * There are no shared objects, callbacks or synchronous calls. Messages in each direction keep
 * their order.
 */

/** A committed log entry. `data` is empty for Raft's own entries, such as a new leader's no-op. */
export interface CommittedEntry {
  readonly index: number;
  readonly term: number;
  readonly data: Uint8Array;
}

/** The current term and leader, as this member knows them. */
export interface Leadership {
  readonly term: number;
  /** Raft id of the leader; undefined if none is known. */
  readonly leader: number | undefined;
  /** True if this member is the leader. */
  readonly self: boolean;
}

/** The identity and address of another Raft member. */
export interface PeerAddress {
  /** The member's Raft id. */
  readonly id: number;
  readonly nodeId: string;
  /** The host:port of the member's Raft listener. */
  readonly address: string;
  /** The ids of the machines that have the member's certificate, but do not hold its node. */
  readonly clones?: readonly string[] | undefined;
}

/** A follower's replication progress, as the leader sees it. */
export interface PeerProgress {
  readonly id: number;
  /** Highest log index that the follower is known to have; 0 while unknown. */
  readonly matchIndex: number;
  /** True if the follower has answered a recent heartbeat. */
  readonly isActive: boolean;
}

/** Messages from the main thread to consensus. */
export type ToConsensus =
  /** Appends `data` if this member is the leader in `term` (0: any term). Gets one `outcome`. */
  | {
      readonly kind: 'propose';
      readonly requestId: number;
      readonly term: number;
      readonly data: Uint8Array;
    }
  /**
   * Proposes a membership change, like `propose`. It is also dropped while the previous change is
   * unapplied. `committed` only means that it is in the log; `members` reports the new membership.
   */
  | {
      readonly kind: 'changeMembers';
      readonly requestId: number;
      readonly term: number;
      readonly change: ConfChange;
    }
  /**
   * The full list of member addresses and removed members. No peer is dialled before the first of
   * these messages.
   */
  | {
      readonly kind: 'peers';
      /** The host:port at which peers reach this member's Raft listener; unchanged if absent. */
      readonly self?: string;
      readonly peers: readonly PeerAddress[];
      /** Raft ids of removed members. Their connections are refused with the reason `removed`. */
      readonly removed: readonly number[];
    }
  /**
   * The cluster's incarnation according to this member's log. Each forced recovery starts a new
   * one. Members of an earlier incarnation are refused, and a member that learns of a later one
   * reports `removed`.
   */
  | {
      readonly kind: 'incarnation';
      readonly incarnation: number;
      /**
       * Last known addresses of the managers from before a recovery. They are contacted
       * periodically, so that one that comes back learns of the recovery.
       */
      readonly former: readonly PeerAddress[];
    }
  /** Replaces the TLS credentials with which this member authenticates to its peers. */
  | {
      readonly kind: 'credentials';
      readonly certificatePem: string;
      readonly privateKeyPem: string;
      readonly trustRootPem: string;
    }
  /**
   * Transfers leadership to member `to`, or with 0 to the most up-to-date active voter. A
   * `leadership` message shows whether it succeeded.
   */
  | { readonly kind: 'transfer'; readonly to: number }
  /** Requests a read index that covers all acknowledged writes. Gets one `barrierDone`. */
  | { readonly kind: 'readBarrier'; readonly requestId: number }
  /** The response to `progress`. A leader whose main thread does not respond steps down. */
  | { readonly kind: 'alive' }
  /** The stored level is not below the floor, so peers of the last release may connect. */
  | { readonly kind: 'admitLastRelease' }
  /** The main thread has applied the log up to `index`. */
  | { readonly kind: 'applied'; readonly index: number }
  /** Flow control: the main thread can accept this many more entries and bytes. */
  | { readonly kind: 'credit'; readonly entries: number; readonly bytes: number }
  /** Acknowledges a `snapshotChunk`. The next chunk of a leader's snapshot waits for this. */
  | { readonly kind: 'chunkTaken' }
  /** A chunk of the snapshot that `snapshotWanted` requested; `last` marks the final one. */
  | {
      readonly kind: 'snapshotChunk';
      readonly index: number;
      readonly term: number;
      readonly data: Uint8Array;
      readonly last: boolean;
    }
  /** Closes the log and shuts consensus down. The response is `stopped`. */
  | { readonly kind: 'stop' };

/** Messages from consensus to the main thread. */
export type FromConsensus =
  /**
   * The outcome of a proposal.
   * - `committed`: durable in the log at `index`.
   * - `dropped`: not in the log, and never will be.
   * - `noRoom`: dropped because the disk is full.
   * - `unknown`: it may or may not commit.
   */
  | {
      readonly kind: 'outcome';
      readonly requestId: number;
      readonly outcome: 'committed' | 'dropped' | 'noRoom' | 'unknown';
      readonly index: number;
    }
  /** Committed entries in index order, each exactly once, within the flow-control credit. */
  | { readonly kind: 'committed'; readonly entries: readonly CommittedEntry[] }
  /**
   * The response to `readBarrier`: apply up to `index` before reading. It waits until there is a
   * leader. `index` is undefined if this member is shutting down.
   */
  | { readonly kind: 'barrierDone'; readonly requestId: number; readonly index: number | undefined }
  /** The Raft membership as of the entry at `index`. Sent at startup and on every change. */
  | { readonly kind: 'members'; readonly index: number; readonly confState: ConfState }
  /**
   * The followers' replication progress. A leader with followers sends it every election timeout,
   * or less often while it is idle. The main thread responds with `alive`.
   */
  | {
      readonly kind: 'progress';
      readonly term: number;
      readonly lastIndex: number;
      readonly peers: readonly PeerProgress[];
    }
  /**
   * Peers report that this member was removed; it can rejoin only under a new Raft id. An
   * `incarnation` above 0 means that the cluster was force-recovered without this member, which
   * then neither votes nor leads.
   */
  | { readonly kind: 'removed'; readonly incarnation: number }
  /**
   * This member refused peers, or was refused by them (`by: 'other'`). The first refusal is
   * reported at once, later ones as periodic counts.
   */
  | {
      readonly kind: 'refused';
      readonly by: 'self' | 'other';
      readonly reason: PeerRefusal;
      readonly count: number;
    }
  /** The time of this member's last durable write, rounded down to tenths of a second. Sent when it changes. */
  | { readonly kind: 'writeTime'; readonly ms: number }
  /** The peers that have lately sent this member a message. Sent when they change. */
  | { readonly kind: 'heard'; readonly ids: readonly number[] }
  /** Sending a snapshot to member `to` failed, for the reason in `message`. It is retried. */
  | { readonly kind: 'unsent'; readonly to: number; readonly message: string }
  /** The term and leader, sent whenever leadership changes. */
  | ({ readonly kind: 'leadership' } & Leadership)
  /** Asks the main thread to snapshot the store at its applied index and send it in chunks. */
  | { readonly kind: 'snapshotWanted' }
  /**
   * A chunk of a snapshot that replaces the store's state; `last` marks the final one. Entries then
   * continue at `index` + 1.
   */
  | {
      readonly kind: 'snapshotChunk';
      readonly index: number;
      readonly term: number;
      readonly data: Uint8Array;
      readonly last: boolean;
    }
  /** All entries that were in the log at startup have been delivered. */
  | { readonly kind: 'replayed'; readonly index: number }
  /** Storage failed or an invariant was violated. This is final: the process must exit. */
  | {
      readonly kind: 'failed';
      readonly code: 'storageFailed' | 'corrupt' | 'unavailable' | 'internal';
      readonly message: string;
    }
  | { readonly kind: 'stopped' };

/** The main thread's handle for exchanging messages with consensus. */
export interface ConsensusPort {
  post(message: ToConsensus): void;
  /** Sets the handler for messages from consensus. Call it once, before the first `post`. */
  receive(handler: (message: FromConsensus) => void): void;
}
