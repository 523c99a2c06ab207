import {
  newPeerEntry,
  newPeerEntryId,
  newPeerHolding,
  newPeerId,
  newPeerMessage,
  newPeerSnapshot,
} from '../../proto/gen/raft.ts';
import type { PeerId, PeerMessage, PeerSnapshot } from '../../proto/gen/raft.ts';
import type { Entry, EntryType } from '../raft/entry.ts';
import { message, type MessageType } from '../raft/message.ts';
import type { Snapshot } from '../raft/snapshot.ts';
import type { Envelope } from './peers.ts';

/**
 * Raft message types, indexed by their wire number, which must never change. Local messages are not
 * listed.
 */
const messageTypes: readonly MessageType[] = [
  'MsgProp',
  'MsgApp',
  'MsgAppResp',
  'MsgVote',
  'MsgVoteResp',
  'MsgSnap',
  'MsgHeartbeat',
  'MsgHeartbeatResp',
  'MsgTransferLeader',
  'MsgTimeoutNow',
  'MsgReadIndex',
  'MsgReadIndexResp',
  'MsgPreVote',
  'MsgPreVoteResp',
];
const typeNumbers: ReadonlyMap<MessageType, number> = new Map(
  messageTypes.map((type, number) => [type, number]),
);

const entryTypes: readonly EntryType[] = ['EntryNormal', 'EntryConfChange', 'EntryConfChangeV2'];

/**
 * Converts a Raft message to protobuf without copying entry data. Returns undefined for a local
 * message.
 */
export function toWire(sent: Envelope): PeerMessage | undefined {
  const type = typeNumbers.get(sent.type);
  if (type === undefined) return undefined;
  const { to, from, term, logTerm, index, commit, reject, rejectHint, force, context } = sent;
  return newPeerMessage({
    type,
    to,
    from,
    term,
    logTerm,
    index,
    commit,
    reject,
    rejectHint,
    force,
    context,
    entries: sent.entries.map(({ type: entryType, ...entry }) =>
      newPeerEntry({ ...entry, type: entryTypes.indexOf(entryType) }),
    ),
    snapshot: sent.snapshot && snapshotToWire(sent.snapshot),
    committed: sent.committed && newPeerEntryId(sent.committed),
    holdings: sent.holdings?.map((holding) => newPeerHolding(holding)) ?? [],
  });
}

/**
 * Converts a protobuf message to a Raft message, or undefined if it has an unknown type. The Raft
 * library validates the field values.
 */
export function fromWire(received: PeerMessage): Envelope | undefined {
  const type = messageTypes[received.type];
  if (type === undefined) return undefined;
  const entries: Entry[] = [];
  for (const entry of received.entries) {
    const entryType = entryTypes[entry.type];
    if (entryType === undefined) return undefined;
    entries.push({ type: entryType, term: entry.term, index: entry.index, data: entry.data });
  }
  const { to, from, term, logTerm, index, commit, reject, rejectHint, force, context } = received;
  const { snapshot, committed, holdings } = received;
  const plain = message({
    type,
    to,
    from,
    term,
    logTerm,
    index,
    commit,
    reject,
    rejectHint,
    force,
    context,
    entries,
    snapshot: snapshot && snapshotFromWire(snapshot),
    committed: committed && { term: committed.term, index: committed.index },
  });
  if (holdings.length === 0) return plain;
  return { ...plain, holdings: holdings.map((one) => ({ id: one.id, index: one.index })) };
}

function snapshotToWire({ data, index, term, confState }: Snapshot): PeerSnapshot {
  const { voters, learners, votersOutgoing, learnersNext, autoLeave } = confState;
  return newPeerSnapshot({
    data,
    index,
    term,
    autoLeave,
    voters: idsToWire(voters),
    learners: idsToWire(learners),
    votersOutgoing: idsToWire(votersOutgoing),
    learnersNext: idsToWire(learnersNext),
  });
}

function snapshotFromWire(received: PeerSnapshot): Snapshot {
  const { data, index, term, voters, learners, votersOutgoing, learnersNext, autoLeave } = received;
  return {
    data,
    index,
    term,
    confState: {
      voters: idsFromWire(voters),
      learners: idsFromWire(learners),
      votersOutgoing: idsFromWire(votersOutgoing),
      learnersNext: idsFromWire(learnersNext),
      autoLeave,
    },
  };
}

function idsToWire(ids: readonly number[]): PeerId[] {
  return ids.map((id) => newPeerId({ id }));
}

function idsFromWire(ids: readonly PeerId[]): number[] {
  return ids.map(({ id }) => id);
}
