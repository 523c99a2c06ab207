import { shortId } from '../../../common/pure/ids.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { healthNoteOf, withHealthNote } from '../../../common/pure/docker/health-note.ts';
import type { ReleaseStatus, StackPlan, UpgradeReport } from '../../../proto/http/stacks.ts';
import { printable, printableLines, printableLog } from '../../render/text.ts';
import { CliError, type CommandContext, exitCodes } from '../context.ts';
import { adviseOnOutage } from '../outage.ts';
import type { Phase } from '../phase-timer.ts';
import { getObject, isNotFound } from '../resources.ts';
import { runServiceLogs } from '../logs/logs.ts';
import { callRoute } from '../shoal-api.ts';
import { type Observation, waitFor } from '../waiter.ts';
import { checkpointText } from './render/checkpoints.ts';
import { progressNotes } from './progress-notes.ts';
import { releaseScreen } from './render/progress.ts';
import { type Verdict, verdictOf, verdictText } from './verdict.ts';
import { printEveryMs } from '../live-lines.ts';

const pollMs = 100;
/** An unchanged service that is not ready for this long holds the release up. */
const silenceMs = 5000;
const routesLine = "all services are up; waiting until the stack's routes serve requests";
const unchangedLine =
  'the release waits for unchanged services too: fix what "shoal status" names, or it fails at its timeout, which can undo its changes';
/** The status of a task that says no more than the release's cause. */
const plainStatus = /^(started|finished|failed|shutdown)?(: )?(task: non-zero exit \(\d+\))?$/;
const redrawMs = 1000;
const activitiesMax = 8;
const statusRoute = 'GET /shoal/stacks/:name/releases/:number';
const logLines = 20;

export interface FollowFlags {
  readonly detach?: boolean;
  readonly json?: boolean;
  readonly verbose?: boolean;
}

/** A release that has started. `number` is undefined if nothing had to change. */
type Started = ({ readonly plan: StackPlan } | { readonly stack: string }) & {
  readonly number: number | undefined;
  /** The user has asked for this release to be rolled back, so that is no failure. */
  readonly isRollbackWanted?: boolean;
};

/**
 * Unless detached, prints a release's progress until it has ended, and then its verdict.
 * @returns the release's services; none unless it was followed
 * @throws CliError unless it has succeeded
 */
export async function followRelease(
  given: CommandContext,
  { number, isRollbackWanted = false, ...known }: Started,
  flags: FollowFlags,
  signal: AbortSignal,
): Promise<ReleaseStatus['Services']> {
  const context = { ...given, isBrief: flags.verbose !== true };
  const [Stack, plan] = 'plan' in known ? [known.plan.Stack, known.plan] : [known.stack];
  let Checkpoint = plan?.Checkpoint;
  const conclude = ({ Outcome, Message, SiteFailure, ...shown }: Verdict): void => {
    const { lines = [Message], exitCode = exitCodes.ok } = shown;
    // A deploy that has neither built nor changed anything has no time to account for.
    if (number !== undefined || context.timer?.has('build')) context.timer?.enter('other');
    const verdict = { Stack, Release: number, Outcome, Message, Checkpoint, Plan: plan };
    if (flags.json === true) context.out(`${JSON.stringify({ ...verdict, SiteFailure })}\n`);
    if (exitCode !== exitCodes.ok) throw new CliError(printableLines(lines).trimEnd(), exitCode);
    for (const note of lines.slice(1)) context.err(`${printable(note)}\n`);
    if (flags.json !== true) context.out(printableLines(lines.slice(0, 1)));
  };
  if (number === undefined) {
    conclude({ Outcome: 'unchanged', Message: unchangedText(Stack, plan?.Warnings) });
    return [];
  }
  if (flags.detach === true) {
    conclude({ Outcome: 'started', Message: `release ${number} of ${Stack} has started` });
    context.err(`${followAdvice(Stack)}\n`);
    return [];
  }
  const status = await awaitEnd(context, Stack, number, signal);
  for (const { Warning } of status.Services)
    if (Warning !== undefined) context.err(`Warning: ${printable(Warning)}\n`);
  for (const one of status.Upgrades ?? []) context.err(`${printable(upgradeText(one))}\n`);
  if (Checkpoint?.State !== 'skipped') ({ Checkpoint } = status);
  // The plan has announced a checkpoint that was taken, and `awaitEnd` has named a skipped one.
  const isAsPlanned = context.isBrief && plan?.Checkpoint && !plan.Checkpoint.Reason;
  const isSaid =
    status.Checkpoint?.State === 'skipped' || (isAsPlanned && Checkpoint?.State === 'kept');
  if (Checkpoint && !isSaid) context.err(`${printable(checkpointText(Checkpoint))}\n`);
  if (status.DataReplaced)
    context.err(
      `${printable(`to read the replaced data, run "shoal deploy ${Stack}-old --data-from ${Stack} --at ${status.DataReplaced}"`)}\n`,
    );
  if (status.DataUndoable)
    context.err(
      `to bring back the replaced data, run "shoal stack rollback ${printable(Stack)} --data --undo"\n`,
    );
  conclude(verdictOf(Stack, { ...status, Number: number, Checkpoint }, isRollbackWanted));
  return status.Services;
}

function upgradeText({ Service, To, DownSeconds, RehearsalOf }: UpgradeReport): string {
  const done = `${Service} runs ${To}`;
  return RehearsalOf
    ? `${done}. The same upgrade of ${RehearsalOf} will keep its clients out for about ${DownSeconds} s.`
    : `${done}, and was down for ${DownSeconds} s. Its old files stay until "shoal volume prune".`;
}

function followAdvice(stack: string): string {
  return `follow it with "shoal stack wait ${printable(stack)}"`;
}

/** Returns the rejection handler of a request that starts a release, whose response an outage or Ctrl-C may cut off. */
export function adviseOnLostStart(stack: string, signal: AbortSignal): (error: unknown) => never {
  const advice = `The release may have started: "shoal stack wait ${printable(stack)}" follows it, or else reports the one before.`;
  return (error) => {
    if (signal.aborted) throw new CliError(advice, exitCodes.interrupted);
    return adviseOnOutage(advice)(error);
  };
}

function unchangedText(stack: string, warnings: StackPlan['Warnings'] = []): string {
  const names = new Set(
    warnings.flatMap(({ NoEffect, Service = '' }) => (NoEffect ? Service : [])),
  );
  const rest = `, but some keys of ${[...names].join(', ')} have no effect: see the warnings above`;
  return `${stack} is up to date${names.size > 0 ? rest : ''}`;
}

/** Waits for the schedule's release that is in a plan's way. False if there is none. */
export async function awaitSchedule(
  context: CommandContext,
  { Stack, AwaitedRelease }: StackPlan,
  signal: AbortSignal,
): Promise<boolean> {
  if (AwaitedRelease === undefined) return false;
  context.err(`waiting for release ${AwaitedRelease}, a scheduled update that has begun\n`);
  using _ = context.timer?.during('waiting');
  const status = await awaitEnd({ ...context, timer: undefined }, Stack, AwaitedRelease, signal);
  context.err(`release ${AwaitedRelease} ${printable(verdictText(status))}\n`);
  return true;
}

export function awaitEnd(
  plain: CommandContext,
  name: string,
  number: number,
  signal: AbortSignal,
): Promise<ReleaseStatus> {
  const screen = plain.openScreen();
  // Other text takes the place of the live lines, which the next poll draws below it.
  const err = (text: string): void => {
    screen?.draw([]);
    plain.err(text);
  };
  const context = { ...plain, err };
  const shown = new Set<string>();
  const sayOnce = (line: string): void => {
    if (!shown.has(line)) err(`${printable(line)}\n`);
    shown.add(line);
  };
  const explained = new Set<string>();
  const noteUnchanged = unchangedNotes(context, sayOnce);
  const noteProgress = progressNotes(context);
  const noteOutages = outageNotes(context);
  let upSinceMs: number | undefined;
  let wasSeen = false;
  let askAtMs = context.clock.nowMs() + printEveryMs(context);
  let activities: readonly string[] = [];
  const observe = async (): Promise<Observation<ReleaseStatus>> => {
    const isDue = context.clock.nowMs() >= askAtMs;
    const input = { name, number: String(number), query: { activities: isDue || undefined } };
    const status = await callRoute(context, statusRoute, input, signal).catch((error: unknown) => {
      if (!wasSeen || !isNotFound(error)) throw error;
      throw new CliError(printable(`release ${number} of ${name} failed: the stack was removed`));
    });
    wasSeen = true;
    if (!status.EndedAt) context.timer?.enter(phaseOf(status));
    if (status.Awaits) sayOnce(`waiting for ${status.Awaits}`);
    if (isDue) askAtMs = context.clock.nowMs() + (screen ? redrawMs : printEveryMs(context));
    if (isDue || status.EndedAt) activities = status.Activities?.slice(0, activitiesMax) ?? [];
    if (screen === undefined) for (const line of activities) sayOnce(line);
    if (status.Checkpoint?.State === 'skipped') sayOnce(checkpointText(status.Checkpoint));
    for (const text of status.Unsaved ?? []) sayOnce(`Warning: ${text}`);
    const changed = shownServices(status);
    if (screen === undefined) for (const one of changed) noteProgress(one);
    noteUnchanged(status);
    await noteOutages(status, signal);
    const isUp =
      !status.Awaits &&
      status.Services.length > 0 &&
      status.Services.every(({ State }) => State === 'ready' || State === 'done');
    upSinceMs =
      isUp && status.State === 'running' ? (upSinceMs ?? context.clock.nowMs()) : undefined;
    if (upSinceMs !== undefined && context.clock.nowMs() - upSinceMs >= printEveryMs(context))
      sayOnce(routesLine);
    // A rollback soon removes the tasks of a new service, so their logs are read at once.
    for (const failure of [status.Failure, status.RollbackFailure]) {
      const taskId = failure?.TaskIDs[0];
      if (failure === undefined || taskId === undefined || explained.has(taskId)) continue;
      explained.add(taskId);
      await printTask(context, failure.Service, taskId, signal);
    }
    screen?.draw(releaseScreen(changed, screen.columns(), screen.rows(), activities));
    const isRunning = status.State === 'running' || status.State === 'rolling-back';
    return { result: isRunning ? undefined : status };
  };
  const advice = (): string =>
    `release ${number} of ${name} continues in the cluster: ${followAdvice(name)}`;
  return waitFor(context, { observe, advice, pollMs }, signal);
}

/** A rollback runs no job, so `done` would be about an earlier run. */
function shownServices({ Services, RollbackTo }: ReleaseStatus): ReleaseStatus['Services'] {
  return Services.filter(
    ({ Changed, State }) => State === 'failed' || (Changed && !(RollbackTo && State === 'done')),
  );
}

function phaseOf({ State, Awaits, Checkpoint }: ReleaseStatus): Phase {
  if (State === 'rolling-back') return 'rollback';
  if (Awaits) return 'waiting';
  return Checkpoint?.State === 'taking' ? 'checkpoint' : 'start';
}

/** Returns a function that names the unchanged services that stay unready, and says once what to do. */
function unchangedNotes(
  context: CommandContext,
  sayOnce: (line: string) => void,
): (status: ReleaseStatus) => void {
  let sinceMs: number | undefined;
  return ({ State, Services, Awaits }) => {
    // A service with a warning is excused.
    const open = Services.filter((one) => !one.Changed && one.State === 'starting' && !one.Warning);
    sinceMs =
      State === 'running' && !Awaits && open.length > 0
        ? (sinceMs ?? context.clock.nowMs())
        : undefined;
    if (sinceMs === undefined || context.clock.nowMs() - sinceMs < silenceMs) return;
    const lines = open.map(({ Name, Message }) => `${Name}: unchanged, but not ready (${Message})`);
    for (const line of [...lines, unchangedLine]) sayOnce(line);
  };
}

/** Returns a function that says once which site is down, what its task is doing, and how to go back. */
function outageNotes(
  context: CommandContext,
): (status: ReleaseStatus, signal: AbortSignal) => Promise<void> {
  const said = new Set<string>();
  return async ({ Services }, signal) => {
    for (const { Name, Message, Outage } of Services) {
      if (Outage === undefined || said.has(Outage.Cause)) continue;
      said.add(Outage.Cause);
      context.err(`Warning: ${printable([Outage.Cause, Message].filter(Boolean).join(': '))}\n`);
      context.err(`${printable(Outage.Remedy)}\n`);
      if (Outage.TaskID !== undefined) await printTask(context, Name, Outage.TaskID, signal);
    }
  };
}

/** Prints a task's status and the end of its log. */
async function printTask(
  context: CommandContext,
  service: string,
  taskId: string,
  signal: AbortSignal,
): Promise<void> {
  const pieces: Uint8Array[] = [];
  const sink = {
    isTerminal: false,
    write: (bytes: Uint8Array) => Promise.resolve(void pieces.push(bytes)),
  };
  const label = printable(`${service}, task ${shortId(taskId)}`);
  let isNamed = true;
  try {
    const task = await getObject(context.api, '/tasks', taskId, signal);
    const reported = task?.Status?.Message ?? '';
    const output = healthNoteOf({ message: reported, output: task?.Status?.Output ?? '' });
    const state = output === '' ? reported : reported.slice(0, -`; ${output}`.length);
    const error = task?.Status?.Err ?? '';
    const status = error.endsWith(`; ${state}`) ? [error] : [state, error];
    const text = withHealthNote(status.filter(Boolean).join(': '), { message: state, output });
    isNamed = !context.isBrief || !plainStatus.test(text);
    if (isNamed) context.err(`${label}: ${printable(text)}\n`);
    const flags = { raw: true, tail: String(logLines) };
    await runServiceLogs(
      { ...context, sinks: { out: sink, err: sink } },
      { target: taskId, flags },
      signal,
    );
  } catch (error) {
    if (!(error instanceof CliError) || signal.aborted) throw error;
    context.err(`${label}: its log cannot be read: ${printable(error.message)}\n`);
  }
  const log = printableLog(new TextDecoder().decode(concatBytes(pieces))).trimEnd();
  if (log !== '' && !isNamed) context.err(`${label}: its log ends with\n`);
  if (log !== '') context.err(`${log.replace(/^/gm, '  | ')}\n`);
}
