// Two services that run a database server on the same files.
import { cleanPath, describeVolume, homedPaths, isHostPath } from '../rules/policy.ts';
import { withImageMounts } from '../rules/slots.ts';
import { servicesWithMounts } from '../rules/users.ts';
import {
  candidatesOf,
  rivalryOf,
  withServer,
  type Candidate,
  type Rivalry,
} from '../rules/databases/servers.ts';
import { databaseByFiles, isTranslated } from '../rules/databases/writers.ts';
import { runsAsPreview } from '../rules/previews.ts';
import { membersOf, type DataFinding, type ServiceChange, type Transition } from './transition.ts';
import { isAllowed } from './replicas.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { dataRecord } from '../../stacks/data/rules/data-record.ts';
import { servicesOfStack, stackOf } from '../../stacks/rules/stack.ts';

/** Refuses a second server in any stack, and asks if only a path suggests one. Two that run already are only warned about. */
export function* secondServers(transition: Transition): Iterable<DataFinding> {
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
      const old = rivalryOf(view, former(change), former(other));
      yield* findingsOf(transition, [change, other], rivalry, old);
    }
  }
}

function* findingsOf(
  { view, stack, kind }: Transition,
  [{ name: service }, other]: readonly [ServiceChange, ServiceChange],
  { database, volume, isCertain }: Rivalry,
  old: Rivalry | undefined,
): Iterable<DataFinding> {
  const data = `the ${database} data in ${describeVolume(volume)}`;
  const owner = stackOf(other.spec);
  const remedy =
    owner !== stack && runsAsPreview(view, owner)
      ? `remove the preview stack ${owner} with "shoal stack rm", and give previews their own volume`
      : 'give each its own volume, or mount it with :ro or set x-shoal.volumes to shared in the one that runs no server';
  if (isCertain) {
    const text = `the service ${other.spec.name} also writes to ${data}, and two servers can destroy it: ${remedy}`;
    if (old?.isCertain !== true) yield { effect: 'refuse', service, text, isSecondWriter: true };
    else if (other.action !== 'remove') yield { effect: 'warn', service, text };
  } else if (old === undefined) {
    const text = `If both ${service} and ${other.name} run a server on ${data}, they can destroy it: ${remedy}.`;
    // A stack token must not learn the other service's name, and no id is masked.
    const id = `server/${service}/${volume}` as const;
    // Outside a release there is no plan that could ask.
    yield kind === 'update'
      ? { effect: 'refuse', service, text }
      : { effect: 'ask', id, service, text };
  }
}

/** Keeps a preview's server off the database of another stack's service that is stopped or removed. */
export function* previewServers(transition: Transition): Iterable<DataFinding> {
  const { view, stack, expires } = transition;
  if (expires !== true && !runsAsPreview(view, stack)) return;
  const idle = view.rows(Table.stacks).flatMap(({ id: owner }) => {
    const specs = servicesOfStack(view, owner).map(({ current }) => current.spec);
    const live = specs.filter((spec) => candidatesOf(view, spec).length > 0);
    return dataRecord(view, owner)
      .filter(({ service }) => owner !== stack && !live.some(({ name }) => name === service))
      .map(({ place, target, pgdata, volume }) => {
        const below = pgdata.startsWith(`${target}/`) ? pgdata.slice(target.length) : '';
        return { owner, target, volume, directory: cleanPath(place + below) };
      });
  });
  for (const { name, spec, before } of membersOf(transition).filter((one) => !isAllowed(one))) {
    for (const { mount, directory, database, isCertain } of candidatesOf(view, spec, before?.id)) {
      const files = withServer(databaseByFiles(view, spec, mount));
      const same = idle.filter((one) => one.directory === directory);
      const taken = same.find(({ target }) => database ?? target === cleanPath(mount.target));
      if (taken === undefined || (!isCertain && files === undefined)) continue;
      const text = `a preview may not run a server on the ${database ?? files} data of the stack ${taken.owner} in ${describeVolume(taken.volume)}: give the preview its own volume, without "external"`;
      yield { effect: 'refuse', service: name, text };
    }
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
