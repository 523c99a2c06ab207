// The stages before a release's first step. They gather evidence, and only the verdict's table fails the release.
import { unchangedBecause } from '../../../common/pure/stacks/unchanged-cause.ts';
import { CheckpointState, type Release } from '../../../proto/gen/objects.ts';
import { deadlines } from '../../deadlines.ts';
import type { Activity } from '../../operations/activity.ts';
import { readsOf } from '../../operations/ruling.ts';
import { awaitedByRelease, firstStepOf } from '../../operations/turns.ts';
import { isAtWork, nodesOfStack } from '../../operations/work.ts';
import { pollPauseMs } from '../../orchestrator/update/image-needs.ts';
import { verdictOf } from '../../orchestrator/verdict/verdict.ts';
import { putRelease, readReleases } from '../rules/stack.ts';
import type { Draft } from '../../store/decider.ts';
import { scopeOfRelease } from '../checkpoints/rules/scope.ts';
import {
  checkpointDraft,
  isRequired,
  leftOutText,
  withoutCheckpointAdvice,
} from '../checkpoints/rules/steps.ts';
import { deadlineOf } from './rules/deadline.ts';
import {
  type PartProgress,
  type ReleaseEvidence,
  afterFailure,
  faultWith,
} from './rules/progress.ts';
import { withFinalTally } from './rules/release-traffic.ts';
import { withTried } from '../../images/updates/rules/checks.ts';
import { stateChangeDraft } from './rules/state-change.ts';
import type { Scope } from './steps.ts';
import { isUpgrading } from '../rules/data-hold.ts';

/** The next change set, or the cluster time at which to look again. */
export type Next = Draft | number | undefined;

/** Returns the change set that advances the stage, or what speaks against leaving it. A stage that is over has no evidence. */
export type Stage = (scope: Scope) => Draft | readonly ReleaseEvidence[];

/** Undefined once all stages are over. */
export function firstOpen(scope: Scope, stages: readonly Stage[]): Next {
  for (const stage of stages) {
    const result = stage(scope);
    const next = 'ops' in result ? result : judge(scope, result);
    if (next !== undefined) return next;
  }
  return undefined;
}

export function judge(
  scope: Scope,
  evidence: readonly ReleaseEvidence[],
  all?: readonly PartProgress[],
): Next {
  const { release, nowMs } = scope;
  const verdict = verdictOf(evidence, nowMs);
  if (verdict.outcome === 'wait') return nowMs + pollPauseMs(nowMs - release.startedAtMs);
  return verdict.outcome === 'fail' ? failing(scope, verdict.cause, all) : undefined;
}

/** Stores a verdict of failure. */
export function failing(
  { view, stack, release, nowMs }: Scope,
  { fault, refuses = [] }: ReleaseEvidence,
  all?: readonly PartProgress[],
): Draft {
  const failed = afterFailure(view, release, fault, nowMs);
  const verdict = stateChangeDraft(stack, all ? withFinalTally(failed, all) : failed);
  return withTried(view, stack, refuses, verdict);
}

export function fatal(cause: string, service = ''): [ReleaseEvidence] {
  return [{ kind: 'fatal', fault: faultWith(service, cause) }];
}

/** Without `deadlineMs`, the release waits for as long as it takes. */
export function unfinished(cause: string, deadlineMs: number = Infinity): [ReleaseEvidence] {
  return [{ kind: 'unready', deadlineMs, fault: faultWith('', cause) }];
}

/** A wait that only a timeout which the user has given ends. */
export function untilTimeout({ view, release, nowMs }: Scope, doing: string): [ReleaseEvidence] {
  const cause = unchangedBecause(`it was still ${doing} after ${release.timeoutMs / 1000} s`);
  const deadlineMs = release.isExtensible ? Infinity : deadlineOf(view, release, [], nowMs).atMs();
  return unfinished(cause, deadlineMs);
}

/** Waits until the table of operations lets the release begin its work. */
export function takeTurn(scope: Scope): ReturnType<Stage> {
  const { view, stack, release, nowMs } = scope;
  const awaited = awaitedByRelease(view, stack, release, nowMs);
  if (awaited) return waitingFor(scope, awaited);
  if (isAtWork(view, release)) return [];
  const nodeIds = nodesOfStack(view, stack.id);
  const ops = [putRelease(stack, { ...release, beganAtMs: nowMs, nodeIds })];
  const reads = [readReleases(stack), ...readsOf(view, firstStepOf(view, stack, release))];
  return { reason: 'release staging', reads, claims: [], ops };
}

/** A one-off may be a shell that someone has left open, so a deploy's wait for it has a limit. */
function waitingFor(scope: Scope, { kind, title, ending }: Activity): ReturnType<Stage> {
  const { release } = scope;
  const waiting = untilTimeout(scope, `waiting for ${title}`);
  if (kind !== 'one-off' || release.isScheduled) return waiting;
  const cause = `${title} still runs: wait for its end, or end it with "${ending}", and then repeat the command`;
  const limitMs = release.startedAtMs + deadlines.oneOffWaitMs;
  return unfinished(unchangedBecause(cause), Math.min(limitMs, waiting[0].deadlineMs ?? limitMs));
}

/** Holds the first step until the checkpoint is taken or given up. */
export function awaitCheckpoint(scope: Scope): ReturnType<Stage> {
  const { view, stack, release, nowMs } = scope;
  const { state, reason } = release.checkpoint ?? {};
  if (state === CheckpointState.checkpointWanted)
    return checkpointDraft(stack, release, { state: CheckpointState.checkpointTaking });
  // Any other checkpoint is given up at its own limit, and the release goes on.
  if (state === CheckpointState.checkpointTaking) {
    if (!isRequired(release.checkpoint)) return unfinished('it was taking its checkpoint');
    if (!release.isExtensible) return untilTimeout(scope, 'taking its checkpoint');
    const { obstacle } = scopeOfRelease(view, stack.id, release);
    const why = obstacle
      ? checkpointFailure(release, obstacle)
      : `the checkpoint has not advanced for ${release.timeoutMs / 1000} s: repeat the command, which continues the copy`;
    return unfinished(unchangedBecause(why), deadlineOf(view, release, [], nowMs).atMs());
  }
  const isSkipped = state === CheckpointState.checkpointSkipped;
  const lacking = release.isScheduled ? leftOutText(release.checkpoint) : undefined;
  if (lacking) return fatal(unchangedBecause(lacking));
  if (!isSkipped || !(isRequired(release.checkpoint) || release.isScheduled)) return [];
  return fatal(unchangedBecause(checkpointFailure(release, reason)));
}

/** No service is judged while its database is being upgraded, and the release cannot succeed without that upgrade. */
export function awaitUpgrade({ view, release, nowMs }: Scope): ReturnType<Stage> {
  const [volume] = release.returns.find(isUpgrading)?.volumes ?? [];
  if (volume === undefined) return [];
  if (release.interruption !== '') return fatal(`the upgrade of ${volume.name} was given up`);
  const cause = `the upgrade of ${volume.name} has not ended after ${release.timeoutMs / 1000} s`;
  return unfinished(cause, deadlineOf(view, release, [], nowMs).atMs());
}

function checkpointFailure({ checkpoint, isScheduled }: Release, reason = ''): string {
  const advice = checkpoint?.isNeeded && !isScheduled ? `. ${withoutCheckpointAdvice}` : '';
  return `the checkpoint failed: ${reason}${advice}`;
}
