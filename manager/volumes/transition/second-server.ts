// Two services that run a database server on the same files.
import { describeVolume, homedPaths, isHostPath } from '../rules/policy.ts';
import { withImageMounts } from '../rules/slots.ts';
import { servicesWithMounts } from '../rules/users.ts';
import { isTranslated, rivalryOf, serversOf } from '../rules/writers.ts';
import { membersOf, type Finding, type ServiceChange, type Transition } from './transition.ts';
import { isAllowed } from './replicas.ts';

/** Refuses a second server. Two that run already are only warned about. */
export function* secondServers(transition: Transition): Iterable<Finding> {
  for (const change of membersOf(transition)) {
    const { spec, before } = change;
    if (transition.kind === 'update' && !(before && isTranslated(spec))) continue;
    if (!isAllowed(change) && serversOf(spec).length > 0) yield* rivalsOf(transition, change);
  }
}

function* rivalsOf(
  transition: Transition,
  { name: service, spec, before }: ServiceChange,
): Iterable<Finding> {
  for (const other of servicesDuring(transition)) {
    const rivalry = rivalryOf(spec, withImageMounts(transition.view, other.spec));
    if (rivalry === undefined || isAllowed(other)) continue;
    // A host path without a home may be on another node.
    if (isHostPath(rivalry.volume) && homedPaths(other.spec).length === 0) continue;
    const isOld =
      before && other.before && rivalryOf(before.current.spec, other.before.current.spec);
    if (isOld && other.action === 'remove') continue;
    const text = `the service ${other.spec.name} also writes to the ${rivalry.database} data in ${describeVolume(rivalry.volume)}, and two servers can destroy it: give each its own volume, or mount it with :ro or set x-shoal.volumes to shared in the one that runs no server`;
    yield isOld
      ? { effect: 'warn', service, text }
      : { effect: 'refuse', service, text, isSecondWriter: true };
  }
}

/** The services of all stacks that may run beside the transition's new tasks. */
function servicesDuring({ view, services }: Transition): readonly ServiceChange[] {
  const listed = new Set(services.map(({ before }) => before?.id));
  const others = [...servicesWithMounts(view)]
    .filter(({ id }) => !listed.has(id))
    .map((before): ServiceChange => {
      const { spec } = before.current;
      return { id: before.id, name: spec.name, action: 'unchanged', before, spec, restarts: false };
    });
  return [...services.filter(({ leavesFirst }) => leavesFirst !== true), ...others];
}
