// Two services that run a database server on the same files.
import { describeVolume, homedPaths, isHostPath } from '../rules/policy.ts';
import { withImageMounts } from '../rules/slots.ts';
import { servicesWithMounts } from '../rules/users.ts';
import { candidatesOf, rivalryOf, type Candidate, type Rivalry } from '../rules/servers.ts';
import { isTranslated } from '../rules/writers.ts';
import { membersOf, type Finding, type ServiceChange, type Transition } from './transition.ts';
import { isAllowed } from './replicas.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';

/** Refuses a second server in any stack, and asks if only a path suggests one. Two that run already are only warned about. */
export function* secondServers(transition: Transition): Iterable<Finding> {
  const { view, kind } = transition;
  const members = membersOf(transition).filter(
    (one) => !isAllowed(one) && (kind !== 'update' || (one.before && isTranslated(one.spec))),
  );
  if (members.length === 0) return;
  const candidates = (
    { before }: ServiceChange,
    spec: ServiceSpec | undefined,
  ): readonly Candidate[] =>
    spec ? candidatesOf(view, withImageMounts(view, spec), before?.id) : [];
  const former = (one: ServiceChange): readonly Candidate[] =>
    candidates(one, one.before?.current.spec);
  const others = new Map(
    servicesDuring(transition)
      .filter((one) => !isAllowed(one))
      .map((one) => [one, candidates(one, one.spec)]),
  );
  // Each pair is reported once, for the newer service.
  for (const change of members.toSorted(
    (left, right) => Number(!right.before) - Number(!left.before),
  )) {
    const own = others.get(change) ?? [];
    others.delete(change);
    for (const [other, theirs] of others) {
      const rivalry = rivalryOf(view, own, theirs);
      // A host path without a home may be on another node.
      if (!rivalry || (isHostPath(rivalry.volume) && homedPaths(other.spec).length === 0)) continue;
      yield* findingsOf(change, other, rivalry, rivalryOf(view, former(change), former(other)));
    }
  }
}

function* findingsOf(
  { name: service }: ServiceChange,
  other: ServiceChange,
  { database, volume, isCertain }: Rivalry,
  old: Rivalry | undefined,
): Iterable<Finding> {
  const data = `the ${database} data in ${describeVolume(volume)}`;
  const remedy =
    'give each its own volume, or mount it with :ro or set x-shoal.volumes to shared in the one that runs no server';
  if (isCertain) {
    const text = `the service ${other.spec.name} also writes to ${data}, and two servers can destroy it: ${remedy}`;
    if (old?.isCertain !== true) yield { effect: 'refuse', service, text, isSecondWriter: true };
    else if (other.action !== 'remove') yield { effect: 'warn', service, text };
  } else if (old === undefined) {
    const text = `If both ${service} and ${other.name} run a server on ${data}, they can destroy it: ${remedy}.`;
    yield {
      effect: 'ask',
      // A stack token must not learn the other service's name, and no id is masked.
      id: `server/${service}/${volume}`,
      consent: 'optional',
      service,
      text,
    };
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
