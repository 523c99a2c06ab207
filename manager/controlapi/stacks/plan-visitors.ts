import { NodeState } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { nodeList } from '../../specs/path-warning.ts';
import { isPublished } from '../../specs/paths.ts';
import { portWarning } from '../../specs/port-warning.ts';
import type { StoreView } from '../../store/view.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './plan-service.ts';
import { isTargetOf } from '../../../common/pure/share-targets.ts';
import { sharesOf } from '../../specs/shares.ts';
import { replicasUnder } from '../../store/replicas.ts';

/** Warns about requests that will fail although the deploy succeeds. */
export function warnOfFailingVisits(
  draft: PlanDraft,
  stored: StoreView,
  members: readonly ServicePlan[],
): void {
  warnOfLoneSidecars(draft, members);
  let updatesSite = false;
  for (const { name, action, before } of members) {
    if (before === undefined) continue;
    updatesSite ||= action === 'update' && isPublished(before.current.spec);
    const Message = action === 'unchanged' ? portWarning(stored, before) : undefined;
    if (Message !== undefined) draft.warnings.push({ Service: name, Message });
  }
  const down = stored
    .nodes()
    .filter(
      ({ status, spec }) =>
        status.state === NodeState.nodeDown && spec.availability !== NodeAvailability.drain,
    );
  if (!updatesSite || down.length === 0) return;
  const Message = `a node that is down does not learn of new tasks, so requests that still reach ${nodeList(down)} can fail after this release: see "shoal status"`;
  draft.warnings.push({ Message });
}

/** As under Compose, a sidecar joins only the first replica. No plan can tell which of the two opens the port. */
function warnOfLoneSidecars(draft: PlanDraft, members: readonly ServicePlan[]): void {
  for (const { name, spec, before, action } of members) {
    if (!spec.route || action === 'unchanged' || (replicasUnder(spec, before) ?? 0) < 2) continue;
    const sidecar = members.find((one) =>
      sharesOf(one.spec).some((share) => share.kind === 'network' && isTargetOf(share, spec)),
    );
    if (sidecar === undefined) continue;
    const Message = `${sidecar.name} joins only its first replica. If only ${sidecar.name} opens port ${spec.route.port}, the others never become ready and the release times out: set replicas to 1`;
    draft.warnings.push({ Service: name, Message });
  }
}
