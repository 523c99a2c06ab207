import { DataPhase, ReleaseState, Table } from '../../../proto/gen/objects.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isSettled, messageOf, progressOf } from '../../stacks/release/rules/progress.ts';
import {
  latestRelease,
  releaseTitle,
  servicesOfStack,
  keptCheckpoints,
} from '../../stacks/rules/stack.ts';
import { releaseSentence } from '../../stacks/release/rules/state-change.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import { idOf, serviceSubject, type Finding, type ProblemSources } from './finding.ts';
import { outagesOf } from '../../stacks/release/rules/outage.ts';
import { commandStatus, dueSteps, workBefore } from '../../stacks/commands/rules/commands.ts';
import {
  dataProgress,
  heldText,
  isUndoable,
  lastCommitted,
  whyUnstoppable,
} from '../../stacks/rollback/rules/data-rollback.ts';
import { countsFromMs } from '../../stacks/release/rules/extensions.ts';
import { stopsStack } from '../../stacks/rules/data-hold.ts';
import { failureAdvice } from '../../stacks/checkpoints/rules/advice.ts';
import { fullNodeOf, largeCheckpointBytes } from '../../stacks/checkpoints/rules/retention.ts';
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { awaitedByRelease } from '../../operations/turns.ts';

/** A release that runs longer than this is stuck. */
const stuckAfterMs = 300_000;
/** A restart that waits longer than this may be an outage. */
const slowRestartMs = 45_000;
/** How long a release that was rolled back is reported, unless another follows. */
const rolledBackMs = 86_400_000;

/** Stacks whose latest release, or one of whose commands, has failed or is stuck, and checkpoints that fill a disk. */
export function releaseFindings(sources: ProblemSources): readonly Finding[] {
  return sources.view
    .rows(Table.stacks)
    .flatMap((stack) =>
      [
        findingOf(sources, stack) ?? [],
        commandFindings(sources, stack).slice(0, 1),
        checkpointFindings(sources, stack).slice(0, 1),
      ].flat(),
    );
}

/** Names the release, and the way back, in the problem of a service that it has taken down. That problem then also appears sooner. */
export function withReleaseOutages(
  sources: ProblemSources,
  findings: readonly Finding[],
): readonly Finding[] {
  let all = findings;
  for (const stack of sources.view.rows(Table.stacks)) {
    for (const { progress, service, lacksTasks, sinceMs, cause, remedy } of outagesOf(
      sources,
      stack,
    )) {
      const kind = lacksTasks ? 'service-down' : 'route-failing';
      const own: Finding = {
        kind,
        subject: serviceSubject(service),
        cause: messageOf(progress),
        remedy,
        sinceMs,
      };
      const known = all.find((one) => idOf(one) === idOf(own));
      const named = {
        ...(known ?? own),
        cause: [cause, (known ?? own).cause].filter(Boolean).join(': '),
        remedy: known ? `${remedy}; otherwise ${known.remedy}` : remedy,
        suggest: undefined,
      };
      all = [...all.filter((one) => one !== known), named];
    }
  }
  return all;
}

function findingOf({ view, nowMs }: ProblemSources, stack: StackRow): Finding | undefined {
  const { id } = stack;
  const release = latestRelease(stack);
  if (release === undefined || release.state === ReleaseState.releaseSucceeded) return undefined;
  const subject = { Type: 'stack', ID: id, Name: id } as const;
  if (awaitedByRelease(view, stack, release, nowMs)) return undefined;
  const doing = dataProgress(view, stack);
  if (doing !== undefined) {
    const sinceMs = countsFromMs(release) + (stopsStack(stack) ? slowRestartMs : stuckAfterMs);
    const cause = `${releaseTitle(id, release)} rolls the data back, and is still ${doing}`;
    const remedy = 'wait; if one of its nodes is down, bring it back or remove it';
    return nowMs < sinceMs ? undefined : { kind: 'release-stuck', subject, cause, remedy, sinceMs };
  }
  if (release.state === ReleaseState.releaseRunning) {
    const sinceMs = (release.beganAtMs || release.startedAtMs) + stuckAfterMs;
    const open =
      nowMs < sinceMs ? undefined : progressOf(view, release, nowMs).find((one) => !isSettled(one));
    if (open === undefined) return undefined;
    const cause = `${releaseTitle(id, release)} still waits for ${open.part.spec.name}: ${messageOf(open)}`;
    const remedy = whyUnstoppable(view, stack, nowMs)
      ? 'wait: it has rolled the data back, and is starting the services'
      : `wait for its deadline, or stop it with "shoal stack rollback ${id}"`;
    return { kind: 'release-stuck', subject, cause, remedy, sinceMs };
  }
  const held = heldText(view, stack);
  if (held !== undefined) {
    const remedy = `fix what "shoal stack history ${id}" names, and run ${repairOf(stack)}; or deploy with --accept mixed-data`;
    return { kind: 'release-failed', subject, cause: held, remedy, sinceMs: release.failedAtMs };
  }
  const isOld =
    release.state === ReleaseState.releaseRolledBack && nowMs > release.endedAtMs + rolledBackMs;
  if (isOld || release.isWithdrawn || servicesOfStack(view, id).length === 0) return undefined;
  const advice = failureAdvice(view, stack, release);
  const back = advice && `; but first, ${advice}`;
  const remedy =
    release.data && release.data.phase < DataPhase.dataSwapping
      ? 'the stack keeps its version and its data: if you can fix the cause, repeat the rollback'
      : `read "shoal stack logs ${id}", fix the cause, and deploy again${back}`;
  const cause = releaseSentence(id, release);
  return { kind: 'release-failed', subject, cause, remedy, sinceMs: release.failedAtMs };
}

function checkpointFindings({ view }: ProblemSources, { id, releases }: StackRow): Finding[] {
  return keptCheckpoints(releases).flatMap(({ number, checkpoint, endedAtMs }) => {
    const node = fullNodeOf(view, checkpoint);
    const there = checkpoint.volumes.filter(({ nodeId }) => nodeId === node?.id);
    const bytes = there.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    if (!node || bytes < largeCheckpointBytes || endedAtMs === 0) return [];
    const cause = `the disk of ${nodeName(node)} is nearly full, and the checkpoint from before release ${number} of ${id} takes up to ${humanBytes(bytes)} of it`;
    const remedy = `free other space or, if you will not return to that data, run "shoal stack rm-checkpoint ${id} ${number}"`;
    return {
      kind: 'checkpoint-large',
      subject: { Type: 'stack', ID: id, Name: id },
      cause,
      remedy,
    };
  });
}

/** The command that completes a failed data rollback, and the one that undoes it. */
function repairOf(stack: StackRow): string {
  const { data, rollbackTo } = lastCommitted(stack) ?? {};
  const command = (flags: string): string => `"shoal stack rollback ${stack.id} ${flags}"`;
  const undo = command('--data --undo');
  const again = data?.checkpointId && command(`--data --before ${data.before}`);
  if (stopsStack(stack) || !data) return again || undo;
  const back = isUndoable(stack, data) ? `, or ${undo} for the replaced data` : '';
  return (again || command(`${rollbackTo} --accept mixed-data`)) + back;
}

function commandFindings({ view, nowMs }: ProblemSources, { id, releases }: StackRow): Finding[] {
  return releases.commands.flatMap((command) => {
    const { verb, error, changedAtMs, withVolumes } = command;
    const sinceMs = changedAtMs + (error ? 0 : verb === 'restart' ? slowRestartMs : stuckAfterMs);
    if (nowMs < sinceMs) return [];
    const words = `compose ${verb === 'remove' ? 'down' : verb}${withVolumes ? ' --volumes' : ''}`;
    const state = error
      ? `has ended early: ${error}`
      : `still waits for ${commandStatus(view, command, nowMs).Message}`;
    const [work] = error
      ? []
      : dueSteps(command).flatMap((step) => workBefore(view, command, step) ?? []);
    const remedy = work?.ending
      ? `wait, or end ${work.title} with "${work.ending}"`
      : `see "shoal compose -p ${id} ps -a", then ${error ? 'repeat the command' : 'wait'} or deploy the stack`;
    const subject = { Type: 'stack', ID: id, Name: id } as const;
    return {
      kind: 'command-unfinished',
      subject,
      cause: `"${words}" of ${id} ${state}`,
      remedy,
      sinceMs,
    };
  });
}
