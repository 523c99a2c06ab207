import type { RaftCore } from './core.ts';
import { invariant } from './invariant.ts';
import { none } from './member.ts';
import { committedByBoth } from './quorum/joint.ts';
import { isFromSelf, type ReadRequest, type ReadState } from './read-queue.ts';
import { broadcastHeartbeat } from './replication.ts';

/** Handles a ReadIndex request on the leader. */
export function takeRead(core: RaftCore, request: ReadRequest): void {
  if (core.hasCommittedInTerm()) startReads(core, [request]);
  // A leader knows the true commit index only after it commits an entry in its own term (thesis,
  // §6.4). This holds for a sole voter too, whose commit index may not be durable.
  else core.earlyReads.push(request);
}

/** Starts the deferred ReadIndex requests once the leader has committed an entry in its term. */
export function releaseEarlyReads(core: RaftCore): void {
  if (core.earlyReads.length === 0 || !core.hasCommittedInTerm()) return;
  const requests = core.earlyReads;
  core.earlyReads = [];
  startReads(core, requests);
}

function startReads(core: RaftCore, requests: readonly ReadRequest[]): void {
  const index = core.log.committed;
  if (core.tracker.isOnlyVoter(core.id)) {
    for (const request of requests) respond(core, request, { index, context: request.context });
    return;
  }
  for (const request of requests) core.reads.add(request, index);
  confirmReads(core);
}

/** Broadcasts one round of heartbeats to confirm leadership for all pending reads. */
function confirmReads(core: RaftCore): void {
  core.reads.ack(core.id, core.reads.position);
  broadcastHeartbeat(core);
}

/** Responds to all ReadIndex requests that a quorum has confirmed. */
export function releaseReads(core: RaftCore): void {
  const position = committedByBoth(core.tracker.config.voters, core.reads.acked);
  for (const { from, ...state } of core.reads.releaseUpTo(position)) {
    respond(core, { from, context: state.context }, state);
  }
}

function respond(core: RaftCore, request: ReadRequest, state: ReadState): void {
  invariant(state.index <= core.log.committed, 'a read sees what is committed');
  if (isFromSelf(request, core.id)) {
    core.readStates.push(state);
    return;
  }
  invariant(request.from !== none, 'a read of another member has a sender');
  core.send({
    type: 'MsgReadIndexResp',
    to: request.from,
    index: state.index,
    context: state.context,
  });
}
