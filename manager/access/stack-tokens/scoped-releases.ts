// The reason why a release waits or has failed can name a service of another stack that was in its way.
import type { RequestContext } from '../../../common/ports/api-call.ts';
import type {
  ReleaseFailure,
  ReleaseStatus,
  ReleaseSummary,
  StackSummary,
} from '../../../proto/http/stacks.ts';
import type { TimelineReport } from '../../../proto/http/timeline.ts';
import type { StoreView } from '../../store/view.ts';
import { foreignNameMask } from '../scope/masks.ts';

export function stackFor<
  Stack extends StackSummary & { readonly Releases?: readonly ReleaseSummary[] },
>(view: StoreView, { scope }: RequestContext, stack: Stack): Stack {
  if (scope === undefined) return stack;
  const { Services, Release, Releases } = stack;
  const mask = foreignNameMask(
    { view, scope },
    Services.map(({ Name }) => Name),
  );
  return {
    ...stack,
    Release: Release && masked(Release, mask),
    Releases: Releases?.map((one) => masked(one, mask)),
  };
}

export function releaseStatusFor(
  view: StoreView,
  { scope }: RequestContext,
  status: ReleaseStatus,
): ReleaseStatus {
  if (scope === undefined) return status;
  const mask = foreignNameMask(
    { view, scope },
    status.Services.map(({ Name }) => Name),
  );
  const Services = status.Services.map((one) => ({ ...one, Message: mask(one.Message) }));
  return { ...masked(status, mask), Services, Awaits: status.Awaits && mask(status.Awaits) };
}

export function timelineFor(
  view: StoreView,
  { scope }: RequestContext,
  report: TimelineReport,
): TimelineReport {
  if (scope === undefined) return report;
  const mask = foreignNameMask({ view, scope });
  return {
    ...report,
    Entries: report.Entries.map((one) => ({ ...one, Message: mask(one.Message) })),
  };
}

function masked(release: ReleaseSummary, mask: (text: string) => string): ReleaseSummary {
  const hide = (failure?: ReleaseFailure): ReleaseFailure | undefined =>
    failure && { ...failure, Cause: mask(failure.Cause) };
  const { Checkpoint } = release;
  return {
    ...release,
    Checkpoint: Checkpoint?.Reason
      ? { ...Checkpoint, Reason: mask(Checkpoint.Reason) }
      : Checkpoint,
    Failure: hide(release.Failure),
    RollbackFailure: hide(release.RollbackFailure),
  };
}

/** Hides the names of other stacks from a stack token in some texts of a report. */
export function withMasked<
  Key extends string,
  Report extends Partial<Record<Key, string | undefined>>,
>(view: StoreView, { scope }: RequestContext, report: Report, ...keys: readonly Key[]): Report {
  if (scope === undefined) return report;
  const mask = foreignNameMask({ view, scope });
  const texts = keys.map((key) => [key, report[key] && mask(report[key])] as const);
  return { ...report, ...Object.fromEntries(texts) };
}
