import type { EntryType, ProposedEntry } from '../entry.ts';
import { invariant } from '../invariant.ts';
import { memberIdMax, type MemberId } from '../member.ts';

export type ChangeType =
  | 'ConfChangeAddNode'
  | 'ConfChangeRemoveNode'
  | 'ConfChangeUpdateNode'
  | 'ConfChangeAddLearnerNode';

/** A configuration change for one member. With id 0 it is a no-op. */
export interface SingleChange {
  readonly type: ChangeType;
  readonly nodeId: MemberId;
}

/**
 * How a configuration change uses joint consensus.
 * - Auto: only for several changes at once; the leader then leaves the joint configuration.
 * - Implicit: always, and the leader leaves it.
 * - Explicit: always, and the caller leaves it by proposing an empty change.
 */
export type Transition =
  | 'ConfChangeTransitionAuto'
  | 'ConfChangeTransitionJointImplicit'
  | 'ConfChangeTransitionJointExplicit';

/** A Raft configuration change. An empty list of changes means leaving the joint configuration. */
export interface ConfChange {
  readonly transition: Transition;
  readonly changes: readonly SingleChange[];
}

export const leaveJoint: ConfChange = { transition: 'ConfChangeTransitionAuto', changes: [] };

/** True if the change is the request to leave the joint configuration. */
export function leavesJoint(change: ConfChange): boolean {
  return change.transition === 'ConfChangeTransitionAuto' && change.changes.length === 0;
}

/**
 * Returns undefined if the change needs no joint consensus; otherwise whether the leader leaves it
 * automatically.
 */
export function jointEntry(change: ConfChange): { readonly autoLeave: boolean } | undefined {
  if (change.transition === 'ConfChangeTransitionAuto' && change.changes.length <= 1) {
    return undefined;
  }
  return { autoLeave: change.transition !== 'ConfChangeTransitionJointExplicit' };
}

const changeTypes: readonly ChangeType[] = [
  'ConfChangeAddNode',
  'ConfChangeRemoveNode',
  'ConfChangeUpdateNode',
  'ConfChangeAddLearnerNode',
];

const transitions: readonly Transition[] = [
  'ConfChangeTransitionAuto',
  'ConfChangeTransitionJointImplicit',
  'ConfChangeTransitionJointExplicit',
];

/** Encoded size of one change: a type byte, then the id in six bytes, little-endian. */
const changeBytes = 7;
const idBytes = 6;

/**
 * Encodes a configuration change as a log entry. `EntryConfChange` holds exactly one change and no
 * joint transition. Leaving a joint configuration is an `EntryConfChangeV2` without data.
 *
 * @throws RaftInvariantError if an id is out of range, since truncating it would name another
 *   member.
 */
export function encodeConfChange(type: EntryType, change: ConfChange): ProposedEntry {
  const isEmpty = type === 'EntryConfChangeV2' && leavesJoint(change);
  return { type, data: isEmpty ? new Uint8Array(0) : encoded(change) };
}

function encoded(change: ConfChange): Uint8Array {
  const data = new Uint8Array(1 + change.changes.length * changeBytes);
  data[0] = transitions.indexOf(change.transition);
  for (const [position, single] of change.changes.entries()) {
    const at = 1 + position * changeBytes;
    data[at] = changeTypes.indexOf(single.type);
    let rest = single.nodeId;
    invariant(
      Number.isSafeInteger(rest) && rest >= 0 && rest <= memberIdMax,
      'ids fit their bytes',
    );
    for (let byte = 1; byte <= idBytes; byte += 1) {
      data[at + byte] = rest % 256;
      rest = Math.floor(rest / 256);
    }
  }
  return data;
}

/**
 * Decodes a configuration change; undefined if the entry is not a valid one. All members get the
 * same result.
 */
export function decodeConfChange(entry: ProposedEntry): ConfChange | undefined {
  const { data } = entry;
  if (entry.type === 'EntryNormal') return undefined;
  if (data.length === 0) return entry.type === 'EntryConfChangeV2' ? leaveJoint : undefined;
  const transition = transitions[data[0] ?? transitions.length];
  if (transition === undefined || (data.length - 1) % changeBytes !== 0) return undefined;
  const changes: SingleChange[] = [];
  for (let at = 1; at < data.length; at += changeBytes) {
    const type = changeTypes[data[at] ?? changeTypes.length];
    if (type === undefined) return undefined;
    changes.push({ type, nodeId: decodedId(data, at + 1) });
  }
  const isFirstForm = entry.type === 'EntryConfChange';
  if (isFirstForm && (changes.length !== 1 || transition !== transitions[0])) return undefined;
  return { transition, changes };
}

function decodedId(data: Uint8Array, at: number): MemberId {
  let id = 0;
  for (let byte = idBytes - 1; byte >= 0; byte -= 1) id = id * 256 + (data[at + byte] ?? 0);
  return id;
}
