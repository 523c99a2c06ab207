// The words and the exit code with which a release ends.
import { changedNothing } from '../../../common/pure/stacks/unchanged-cause.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { ReleaseStateName, ReleaseStatus } from '../../../proto/http/stacks.ts';
import { exitCodes } from '../context.ts';

export interface Verdict {
  readonly Outcome: string;
  readonly Message: string;
  readonly SiteFailure?: string | undefined;
  /** The verdict for people, followed by notes. The default is `Message`. */
  readonly lines?: readonly string[];
  readonly exitCode?: number;
}

const dataLine = 'the rollback has not undone what this release wrote to volumes or databases';

const failureCodes: Partial<Record<ReleaseStateName, number>> = {
  'rolled-back': exitCodes.rolledBack,
  'rollback-failed': exitCodes.stoppedHalfway,
};

export function verdictOf(
  stack: string,
  status: ReleaseStatus,
  isRollbackWanted: boolean,
): Verdict {
  const { State, Failure, Checkpoint, DataAdvice, SiteFailure } = status;
  const release = `release ${status.Number} of ${stack}`;
  const [cause, ...notes] = causeAndNotes(Failure);
  // The manager gives no advice about a kept checkpoint if the data is still as it was.
  const isUntouched = changedNothing(cause) || (Checkpoint?.State === 'kept' && DataAdvice === '');
  if (State === 'rolled-back' && !isUntouched) notes.push(dataLine);
  // The advice says how to bring back a volume that has moved since.
  const isUndoable = Checkpoint?.State === 'kept' || Checkpoint?.State === 'incomplete';
  if (Failure && isUndoable && DataAdvice) notes.push(DataAdvice);
  const isAsWanted = State === (isRollbackWanted ? 'rolled-back' : 'succeeded');
  const siteText = `after the rollback, ${SiteFailure}: see "shoal stack logs ${stack}"`;
  if (isAsWanted && SiteFailure) {
    const Message = `${release} has ended, but ${siteText}`;
    const lines = [Message, ...notes];
    return { Outcome: 'site-failing', Message, SiteFailure, lines, exitCode: exitCodes.failed };
  }
  return {
    Outcome: State,
    Message: `${release} ${verdictText(status)}`,
    SiteFailure,
    lines: [
      `${release} ${verdictText(status, cause)}`,
      ...(SiteFailure ? [siteText] : []),
      ...notes,
    ],
    exitCode: isAsWanted ? exitCodes.ok : (failureCodes[State] ?? exitCodes.failed),
  };
}

export function verdictText(
  { State, StartedAt, EndedAt, Traffic, Failure, RollbackFailure }: ReleaseStatus,
  given: string | undefined = Failure?.Cause,
): string {
  const ms = (parseRfc3339(EndedAt ?? '') ?? 0) - (parseRfc3339(StartedAt) ?? 0);
  const time = `${(Math.max(0, ms) / 1000).toFixed(1)} s`;
  if (State === 'succeeded') return `succeeded in ${time}${Traffic ? `: ${Traffic}` : ''}`;
  const cause = given?.replace(/\.$/, '');
  if (State === 'rolled-back') return `was rolled back: ${cause}`;
  if (State === 'failed')
    return `failed${changedNothing(cause) || Failure?.Removed ? '' : ', and stays in place for inspection'}: ${cause}`;
  return `could not be rolled back: ${RollbackFailure?.Cause}. It had failed: ${cause}`;
}

/**
 * Returns why a release failed, followed by what its rollback has kept. The stored cause has these notes
 * first, because the service's failure may quote a task's output, which must come last.
 */
function causeAndNotes(failure: ReleaseStatus['Failure']): readonly string[] {
  if (!failure?.Service) return failure ? [failure.Cause] : [];
  const { Service, Cause } = failure;
  const failed = `${RegExp.escape(Service)} (failed|is not ready)`;
  const at = Cause.search(`(?<=^|; )([^;]* interrupted it; )?${failed}`);
  return at > 0 ? [Cause.slice(at), Cause.slice(0, at - '; '.length)] : [Cause];
}
