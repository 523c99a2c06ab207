import type { TimelineQuery } from '../../../proto/ports/cluster-api.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { TimelineLine } from '../../../proto/gen/changeset.ts';
import type { TimelineReport } from '../../../proto/http/timeline.ts';
import { readTimeline } from '../../reports/timeline/read-timeline.ts';
import { servicesOfStack } from '../../stacks/rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { findService } from '../services/service.ts';
import type { StackScope } from '../../../common/pure/access/stack-scope.ts';

/**
 * Reads the timeline. A service's name also selects the removed services that had it, except for a stack token:
 * the store does not keep the stack of a removed service. If no service has the name, it selects the stack of that name.
 *
 * @throws ShoalError `notFound`, `ambiguous`
 */
export function timelineReport(
  view: StoreView,
  lines: readonly TimelineLine[],
  { service, sinceMs = 0, limit = Infinity, omitsRoutine = false }: TimelineQuery,
  scope?: StackScope,
): TimelineReport {
  const select = (removedServices: (ref: string) => readonly string[]): readonly string[] => {
    const removed = scope === undefined ? removedServices(service) : [];
    try {
      return [findService(view, service).id, ...removed];
    } catch (error) {
      if (removed.length > 0 && isShoalError(error)) return removed;
      const ofStack = isShoalError(error) ? servicesOfStack(view, service) : [];
      if (ofStack.length > 0) return [service, ...ofStack.map(({ id }) => id)];
      throw error;
    }
  };
  return readTimeline(view, lines, {
    services: service === '' ? undefined : select,
    sinceMs,
    limit,
    omitsRoutine,
    scope,
  });
}
