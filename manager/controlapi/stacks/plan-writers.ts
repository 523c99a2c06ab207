// What a plan says and refuses when several tasks write to the same directory, or to copies of it.
import type { Mount } from '../../../proto/gen/specs.ts';
import { conflictWarning } from '../../releases/file-conflicts.ts';
import { localMountsOf } from '../../volumes/rules/mounts.ts';
import { describeVolume, homedPaths, isHostPath } from '../../volumes/rules/policy.ts';
import { withImageMounts } from '../../volumes/rules/slots.ts';
import { servicesWithMounts } from '../../volumes/rules/users.ts';
import {
  allowsWriters,
  commonMounts,
  isShipped,
  replicasAtMost,
  rivalryOf,
  serversOf,
  volumeOf,
} from '../../volumes/rules/writers.ts';
import { isJobSpec } from '../../store/job.ts';
import { addsRisk, databaseRisk, hasSeparateCopies, replicasText } from '../services/writers.ts';
import type { PlanDraft } from './draft.ts';
import type { ServicePlan } from './plan-service.ts';
import { warnOfUnshared } from './plan-unshared.ts';

/** Refuses a second writer of a database. What runs already is only warned about, unless the project changes that service. */
export function checkPlannedWriters(
  draft: PlanDraft,
  services: readonly ServicePlan[],
  isRollback: boolean,
): void {
  const { view } = draft;
  warnOfUnshared(draft, services);
  for (const service of services) {
    const { name: Service, action, spec, before, volumeFacts } = service;
    if (action === 'remove' || action === 'orphan') continue;
    const isChanged = action !== 'unchanged' && action !== 'restart';
    const conflict = action === 'unchanged' ? conflictWarning(view, before) : undefined;
    if (conflict !== undefined) draft.warnings.push({ Service, Message: conflict });
    const risk = isAllowed(service) ? undefined : databaseRisk(view, spec, volumeFacts?.databases);
    if (risk !== undefined) {
      const isOld = isRollback && before && !addsRisk(view, spec, before.current.spec);
      const hint = volumeFacts || isRollback ? '' : ' (if it is set, upgrade the shoal command)';
      (isChanged && !isOld ? draft.errors : draft.warnings).push({ Service, Message: risk + hint });
    } else if (isChanged)
      draft.warnings.push(...sharingNotes(service).map((Message) => ({ Service, Message })));
    if (!isAllowed(service) && serversOf(spec).length > 0) checkRivals(draft, service, services);
  }
}

function isAllowed({ spec, volumeFacts }: Pick<ServicePlan, 'spec' | 'volumeFacts'>): boolean {
  if (isJobSpec(spec) && volumeFacts?.isDeclared === false) return false;
  return allowsWriters(spec, volumeFacts?.isDeclared);
}

function sharingNotes(service: ServicePlan): readonly string[] {
  const { spec, volumeFacts } = service;
  if (replicasAtMost(spec) < 2) return [];
  const local = localMountsOf(spec).map(({ name }) => name);
  const isData = (mount: Mount): boolean =>
    isShipped(spec, mount.source)
      ? volumeFacts?.dataCopies.includes(mount.source) === true
      : local.includes(volumeOf(spec, mount));
  return commonMounts(spec)
    .filter(isData)
    .flatMap(({ source, target }) => {
      const [who, what] = [replicasText(spec), `${target} (${describeVolume(source)})`];
      const hint = isShipped(spec, source) ? '; if they only read it, mount it with :ro' : '';
      if (!hasSeparateCopies(spec)) return `${who} share ${what}, so they run on one node${hint}`;
      return isAllowed(service)
        ? []
        : `${who} do not share ${what}: each node has its own copy; set x-shoal.volumes to per-node if that is intended${hint}`;
    });
}

function checkRivals(
  draft: PlanDraft,
  { name: Service, spec, before }: ServicePlan,
  services: readonly ServicePlan[],
): void {
  for (const { id, current } of servicesWithMounts(draft.view)) {
    const rivalry = rivalryOf(spec, withImageMounts(draft.view, current.spec));
    if (rivalry === undefined) continue;
    const planned = services.find((one) => one.id === id);
    // A host path without a home may be on another node.
    if (isHostPath(rivalry.volume) && homedPaths(current.spec).length === 0) continue;
    if (isAllowed(planned ?? current)) continue;
    const other = planned === undefined ? current : planned.before?.current;
    const isOld = before && other && rivalryOf(before.current.spec, other.spec);
    if (isOld && planned?.action === 'remove') continue;
    const Message = `the service ${current.spec.name} also writes to the ${rivalry.database} data in ${describeVolume(rivalry.volume)}, and two servers can destroy it: give each its own volume, or mount it with :ro or set x-shoal.volumes to shared in the one that runs no server`;
    (isOld ? draft.warnings : draft.errors).push({ Service, Message });
  }
}
