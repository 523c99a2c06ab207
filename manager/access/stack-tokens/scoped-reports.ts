// Limits the reports that must be computed on the whole store. Each function takes the whole store.
import type { RequestContext } from '../../../common/ports/api-call.ts';
import { asId } from '../../../common/pure/ids.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import type { Problem, ProblemSubject } from '../../../proto/http/problems.ts';
import type { VolumeProblem } from '../../../proto/http/volume-problem.ts';
import { ownsVolume } from '../../stacks/plan/rules/owners.ts';
import type { StoreView } from '../../store/view.ts';
import { foreignNameMask } from '../scope/masks.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import { viewFor } from '../scope/scoped-view.ts';
import { hostsOf } from '../../../common/pure/routes/service-routes.ts';

/** A stack token gets the problems of its own objects, and learns when the list may be out of date. */
export function problemsFor(
  view: StoreView,
  { scope }: RequestContext,
  problems: readonly Problem[],
): readonly Problem[] {
  if (scope === undefined) return problems;
  const own = viewFor(view, { scope });
  const tests: Partial<Record<ProblemSubject['Type'], (id: string) => boolean>> = {
    stack: (name) => isInScope(scope, name),
    service: (id) => own.service(asId(id)) !== undefined,
    network: (id) => own.network(asId(id)) !== undefined,
    volume: (name) => ownsVolume(view, scope, name),
    domain: (host) =>
      own.servicesWithRoutes().some(({ current }) => hostsOf(current.spec).includes(host)),
  };
  const mask = foreignNameMask({ view, scope });
  const shown = problems.filter(
    ({ Kind, Subject: { Type, ID } }) => Kind === 'no-leader' || tests[Type]?.(ID),
  );
  const ids = new Set(shown.map(({ ID }) => ID));
  return shown.map((one) => ({
    ...one,
    CausedBy: ids.has(one.CausedBy ?? '') ? one.CausedBy : undefined,
    Cause: mask(one.Cause),
    Output: one.Output && mask(one.Output),
    Remedy: mask(one.Remedy),
  }));
}

export function volumeProblemsFor(
  view: StoreView,
  context: RequestContext,
  problems: readonly VolumeProblem[],
): readonly VolumeProblem[] {
  if (context.scope === undefined) return problems;
  const mask = foreignNameMask({ view, scope: context.scope });
  return problems
    .map((one) => ({ ...one, Message: mask(one.Message), Remedy: mask(one.Remedy) }))
    .map((problem) => withOwnServices(view, context, problem))
    .filter(({ Volume, Services }) =>
      Volume === '' ? Services.length > 0 : ownsVolume(view, context.scope, Volume),
    );
}

/** Leaves out the services of other stacks that mount a volume. */
export function withOwnServices<Report extends { readonly Services: readonly string[] }>(
  view: StoreView,
  context: RequestContext,
  report: Report,
): Report {
  if (context.scope === undefined) return report;
  const own = viewFor(view, context);
  return { ...report, Services: report.Services.filter((name) => serviceNamed(own, name)) };
}
