import type { RaftCore } from '../core.ts';
import { describeProgress, hexId } from '../describe.ts';
import { none } from '../member.ts';
import type { Message, MessageType } from '../message.ts';
import type { Outcome } from '../outcome.ts';
import { proposeAsLeader } from '../proposals.ts';
import { releaseEarlyReads, releaseReads, takeRead } from '../reads.ts';
import {
  broadcastAppend,
  broadcastHeartbeat,
  maybeSendAppend,
  sendAppend,
} from '../replication.ts';
import type { Progress } from '../tracker/progress.ts';

/** The leader's handlers for messages that need no progress record of the sender. */
const handlers: Partial<Record<MessageType, (core: RaftCore, received: Message) => void>> = {
  MsgBeat: broadcastHeartbeat,
  MsgCheckQuorum: checkQuorum,
  MsgReadIndex: (core, { from, context }) => takeRead(core, { from, context }),
  // `MsgForgetLeader` is a no-op on the leader itself.
  MsgForgetLeader: () => undefined,
};

/** The leader's handlers for messages from or about one member, which get its progress record. */
const memberHandlers: Partial<
  Record<MessageType, (core: RaftCore, received: Message, progress: Progress) => void>
> = {
  MsgAppResp: appendAnswered,
  MsgHeartbeatResp: heartbeatAnswered,
  MsgSnapStatus: snapshotReported,
  MsgUnreachable: memberUnreachable,
  MsgTransferLeader: transferLeadership,
};

export function stepLeader(core: RaftCore, received: Message): Outcome {
  if (received.type === 'MsgProp') return proposeAsLeader(core, received.entries);
  const handle = handlers[received.type];
  if (handle !== undefined) {
    handle(core, received);
    return undefined;
  }
  const progress = core.tracker.progress.get(received.from);
  if (progress === undefined) {
    core.options.trace.debug(
      () => `${hexId(core.id)} no progress available for ${hexId(received.from)}`,
    );
    return undefined;
  }
  memberHandlers[received.type]?.(core, received, progress);
  return undefined;
}

/**
 * Steps down unless a quorum was active since the last check, because another leader may exist by
 * now (thesis, §6.2).
 */
function checkQuorum(core: RaftCore): void {
  if (!core.tracker.isQuorumActive()) {
    core.options.trace.warn(
      () => `${hexId(core.id)} stepped down to follower since quorum is not active`,
    );
    core.becomeFollower(core.term, none);
  }
  for (const [id, progress] of core.tracker.progress) {
    if (id !== core.id) progress.recentActive = false;
  }
}

function appendAnswered(core: RaftCore, received: Message, progress: Progress): void {
  progress.recentActive = true;
  if (received.reject) appendRejected(core, received, progress);
  else appendAccepted(core, received, progress);
}

function appendRejected(core: RaftCore, received: Message, progress: Progress): void {
  const { trace } = core.options;
  const from = hexId(received.from);
  trace.debug(
    () =>
      `${hexId(core.id)} received MsgAppResp(rejected, hint: (index ${received.rejectHint}, ` +
      `term ${received.logTerm})) from ${from} for index ${received.index}`,
  );
  // The follower's entry at the hint has term `logTerm`, so the leader's entries with a higher term
  // cannot match. One rejection thus skips whole terms (refines the end of §5.3 in the paper).
  const hint =
    received.logTerm > 0
      ? core.log.findConflictByTerm(received.rejectHint, received.logTerm).index
      : received.rejectHint;
  if (!progress.maybeDecreaseTo(received.index, hint)) return;
  trace.debug(
    () => `${hexId(core.id)} decreased progress of ${from} to [${describeProgress(progress)}]`,
  );
  if (progress.state === 'StateReplicate') progress.becomeProbe();
  sendAppend(core, received.from);
}

function appendAccepted(core: RaftCore, received: Message, progress: Progress): void {
  // A successful probe ends the probe state even if it does not advance the match index.
  const isProbeAnswer = progress.match === received.index && progress.state === 'StateProbe';
  if (!progress.maybeUpdate(received.index) && !isProbeAnswer) return;
  leaveWaiting(core, received, progress);
  if (core.maybeCommit()) {
    releaseEarlyReads(core);
    broadcastAppend(core);
  } else if (received.from !== core.id && progress.canBumpCommit(core.log.committed)) {
    sendAppend(core, received.from);
  }
  if (received.from === core.id) return;
  // The acknowledgement may have freed room for several messages in the inflight window.
  while (maybeSendAppend(core, received.from, { evenIfEmpty: false }));
  if (received.from === core.transferee && progress.match === core.log.lastIndex()) {
    core.options.trace.info(
      () =>
        `${hexId(core.id)} sent MsgTimeoutNow to ${hexId(received.from)} after received MsgAppResp`,
    );
    core.send({ type: 'MsgTimeoutNow', to: received.from });
  }
}

/**
 * Moves a follower whose log is known to match to `StateReplicate`, or frees its inflight window.
 */
function leaveWaiting(core: RaftCore, received: Message, progress: Progress): void {
  if (progress.state === 'StateProbe') {
    progress.becomeReplicate();
  } else if (progress.state === 'StateReplicate') {
    progress.inflights.freeUpTo(received.index);
  } else if (progress.match + 1 >= core.log.firstIndex()) {
    // The follower can continue from the log, so stop waiting for the pending snapshot.
    traceProgress(
      core,
      received,
      progress,
      'recovered from needing snapshot, resumed sending replication messages to',
    );
    progress.becomeProbe();
    progress.becomeReplicate();
  }
}

function heartbeatAnswered(core: RaftCore, received: Message, progress: Progress): void {
  progress.recentActive = true;
  progress.isFlowPaused = false;
  // Appends or their responses may have been lost. Even an empty append makes the follower report
  // its position.
  if (progress.match < core.log.lastIndex() || progress.state === 'StateProbe') {
    sendAppend(core, received.from);
  }
  if (received.context === 0) return;
  core.reads.ack(received.from, received.context);
  releaseReads(core);
}

function snapshotReported(core: RaftCore, received: Message, progress: Progress): void {
  if (progress.state !== 'StateSnapshot') return;
  if (received.reject) progress.pendingSnapshot = 0;
  progress.becomeProbe();
  const verdict = received.reject ? 'failed' : 'succeeded';
  traceProgress(
    core,
    received,
    progress,
    `snapshot ${verdict}, resumed sending replication messages to`,
  );
  // Pause until the follower acknowledges the snapshot or, after a failure, answers a heartbeat.
  progress.isFlowPaused = true;
}

/** Falls back to probing an unreachable follower, since the appends in flight are probably lost. */
function memberUnreachable(core: RaftCore, received: Message, progress: Progress): void {
  if (progress.state === 'StateReplicate') progress.becomeProbe();
  const why = ' because it is unreachable';
  traceProgress(core, received, progress, 'failed to send message to', why);
}

function transferLeadership(core: RaftCore, received: Message, progress: Progress): void {
  const { trace } = core.options;
  const id = hexId(core.id);
  const target = received.from;
  if (progress.isLearner) {
    trace.debug(() => `${id} is learner. Ignored transferring leadership`);
    return;
  }
  const previous = core.transferee;
  if (previous === target) {
    trace.info(
      () =>
        `${id} [term ${core.term}] transfer leadership to ${hexId(target)} is in progress, ` +
        `ignores request to same node ${hexId(target)}`,
    );
    return;
  }
  if (previous !== none) {
    core.transferee = none;
    trace.info(
      () =>
        `${id} [term ${core.term}] abort previous transferring leadership to ${hexId(previous)}`,
    );
  }
  if (target === core.id) {
    trace.debug(() => `${id} is already leader. Ignored transferring leadership to self`);
    return;
  }
  trace.info(() => `${id} [term ${core.term}] starts to transfer leadership to ${hexId(target)}`);
  // The transfer is aborted unless it completes within one election timeout.
  core.electionElapsed = 0;
  core.transferee = target;
  if (progress.match === core.log.lastIndex()) {
    core.send({ type: 'MsgTimeoutNow', to: target });
    trace.info(
      () =>
        `${id} sends MsgTimeoutNow to ${hexId(target)} immediately as ${hexId(target)} ` +
        'already has up-to-date log',
    );
  } else {
    sendAppend(core, target);
  }
}

function traceProgress(
  core: RaftCore,
  received: Message,
  progress: Progress,
  what: string,
  why = '',
): void {
  core.options.trace.debug(
    () => `${hexId(core.id)} ${what} ${hexId(received.from)}${why} [${describeProgress(progress)}]`,
  );
}
