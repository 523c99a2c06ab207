import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { nodeList } from '../../specs/nodes/path-warning.ts';
import { isPublished } from '../../specs/nodes/paths.ts';
import { portWarning } from '../../specs/ports/port-warning.ts';
import type { StoreView } from '../../store/view.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './service.ts';
import { maintenanceOf } from '../../specs/routes/routes.ts';
import { isDown } from '../../store/node-status.ts';

/** Warns about requests that will fail although the deploy succeeds. */
export function warnOfFailingVisits(
  draft: PlanDraft,
  stored: StoreView,
  members: readonly ServicePlan[],
): void {
  if (maintenanceOf(stored, draft.stack) !== undefined)
    draft.warnings.push({
      Message: `the stack stays in maintenance, so visitors get 503 until you run "shoal stack maintenance ${draft.stack} off"`,
    });
  let updatesSite = false;
  for (const { name, action, before } of members) {
    if (before === undefined) continue;
    updatesSite ||= action === 'update' && isPublished(before.current.spec);
    const Message = action === 'unchanged' ? portWarning(stored, before) : undefined;
    if (Message !== undefined) draft.warnings.push({ Service: name, Message });
  }
  const down = stored
    .nodes()
    .filter((node) => isDown(node) && node.spec.availability !== NodeAvailability.drain);
  if (!updatesSite || down.length === 0) return;
  const Message = `a node that is down does not learn of new tasks and guards, so requests that still reach ${nodeList(down)} can fail, or meet the old guards, after this release: see "shoal status"`;
  draft.warnings.push({ Message });
}

/** The verdict itself prunes, so no probe sees the stack without those services. One that makes way for a successor is gone by then. */
export function warnOfUntriedRemovals(draft: PlanDraft, services: readonly ServicePlan[]): void {
  const removed = services.filter(
    (one) => one.action === 'remove' && !one.leavesFirst && !one.before?.job,
  );
  const sites = services.filter(
    ({ name, action, spec }) =>
      action !== 'remove' && spec.route && !removed.every(({ heirs }) => heirs?.includes(name)),
  );
  if (sites.length === 0) return;
  const [gone, left] = [removed, sites].map((some) => shortList(some.map(({ name }) => name)));
  const Message = `the release removes ${gone} after it has tried the routes, and succeeds even if that breaks one: check ${left} afterwards`;
  draft.warnings.push({ Message });
}

/** A task that stops before its replacement starts, or that has a grace period, does not wait for a route's `timeout`. */
export function warnOfCutRequests(draft: PlanDraft, members: readonly ServicePlan[]): void {
  for (const { name, before, restarts, downtime } of members) {
    if (!before || !restarts) continue;
    const { spec } = before.current;
    const graceNs = spec.task?.container?.stopGracePeriodNs;
    const isLonger = routesOf(spec).some(({ timeoutMs }) => timeoutMs > (graceNs ?? 1e10) / 1e6);
    const Message =
      "its update waits for open requests only as long as stop_grace_period, which is shorter than its route's timeout";
    if (isLonger && (downtime !== 'none' || graceNs !== undefined))
      draft.warnings.push({ Service: name, Message });
  }
}
