// Data that a service finds only under its former name or host name.
import { databaseAtPath, hostnameInData } from '../../../common/pure/volumes/databases.ts';
import { splitImageReference } from '../../../common/pure/images/image-reference.ts';
import { containerPathOf, volumeNameAt } from '../../../common/pure/volumes/image-volumes.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { copiesOf } from '../rules/copies.ts';
import { localMountsOf, mainSlotOf } from '../rules/mounts.ts';
import { withImageMounts, imageVolumesOfStack, slotHostname } from '../rules/slots.ts';
import { commonMounts, volumeOf } from '../rules/databases/writers.ts';
import { replicasUnder } from '../../store/replicas.ts';
import type { StoreView } from '../../store/view.ts';
import { membersOf, type DataFinding, type ServiceChange, type Transition } from './transition.ts';
import { newDataMount, Table, type DataMount } from '../../../proto/gen/objects.ts';
import { shortName } from '../../stacks/rules/stack.ts';
import { isJobSpec } from '../../store/job.ts';
import { askToLeave, formerData, isMountedBy, isObserved, whereIs } from './left-data.ts';
import { isStored } from '../../stacks/data/rules/data-record.ts';

/** Asks before a new name or host name makes a service start empty. */
export function* formerNames(transition: Transition): Iterable<DataFinding> {
  const members = membersOf(transition);
  const former = formerData(transition);
  const left = former.filter(
    (old) => !members.some(({ spec }) => spec.name === old.service) && !isMountedBy(members, old),
  );
  for (const change of members.filter(({ restarts }) => restarts)) {
    yield* askAboutHostname(transition, change);
    const own = former.filter((old) => old.service === change.spec.name);
    for (const old of change.action === 'create' ? left : [])
      yield* own.length === 0
        ? askAboutRename(transition, change, old)
        : askAboutReturn(transition, change, old, former);
  }
  yield* askAboutUnrecorded(transition);
}

function* askAboutRename(
  { view, stack, services, declared = [] }: Transition,
  change: ServiceChange,
  old: DataMount,
): Iterable<DataFinding> {
  const { name: service, spec } = change;
  const { target, volume } = old;
  const live = services.find((one) => one.spec.name === old.service);
  const formerName = shortName(stack, { ...spec, name: old.service });
  // A partial deploy leaves out services that the project still has.
  if (live?.action === 'orphan' && declared.includes(formerName)) return;
  const text = `If ${service} is ${formerName} under a new name, it will start EMPTY in ${target}: that data stays in ${old.place}. To keep it, mount that volume there as an external one.`;
  const isNamedAfterIt = old.isOfImage || volume === volumeNameAt(old.service, target);
  if (live && isNamedAfterIt && imageOf(live.spec) === imageOf(spec)) {
    yield { effect: 'ask', service, id: `rename/${service}/${volume}`, text };
    return;
  }
  const hasImage = imageOf(spec) !== '' && splitImageReference(old.image).name === imageOf(spec);
  const hasPath = commonMounts(spec).some((one) => containerPathOf(one.target) === target);
  if (isJobSpec(spec) || !(hasImage || hasPath)) return;
  // Many images use a path such as /data, so it counts only if the other service leaves at the same time.
  const isLikely = hasImage || live !== undefined;
  yield isLikely ? askToLeave(view, change, old, text) : { effect: 'warn', service, text };
}

/**
 * A service that takes a former name again finds the data of that time.
 * @param former the record lists the data that was used last before the older data
 */
function* askAboutReturn(
  { services, stack }: Transition,
  { name: service, spec }: ServiceChange,
  old: DataMount,
  former: readonly DataMount[],
): Iterable<DataFinding> {
  const { service: user, target, volume, place } = old;
  const live = services.find((one) => one.spec.name === user);
  const earlier = former.find(
    (one) => one.service === spec.name && one.target === target && one.volume !== volume,
  );
  if (!earlier) return;
  const id = `rename/${service}/${volume}` as const;
  const name = shortName(stack, { ...spec, name: user });
  const text = `${service} returns to its EARLIER data in ${target}. What ${name} has written since stays in ${place}.`;
  if (live?.action === 'remove' && imageOf(live.spec) === imageOf(spec))
    yield { effect: 'ask', service, id, text };
  // After `down`, the two may also have been separate services.
  const isNamedAfterIt = old.isOfImage || volume === volumeNameAt(user, target);
  const isLater = former.indexOf(old) < former.indexOf(earlier);
  if (!live && isNamedAfterIt && isLater && splitImageReference(old.image).name === imageOf(spec))
    yield {
      effect: 'ask',
      service,
      id,
      text: `If ${service} is ${name} under a former name, ${text}`,
    };
}

/** A stack that was removed before it had a record remembers only the names of its volumes. */
function* askAboutUnrecorded({ view, stack, kind, services }: Transition): Iterable<DataFinding> {
  const { volumes = [], data } = view.row(Table.stacks, stack)?.memory ?? {};
  if (kind !== 'deploy' || services.some(({ before, spec }) => before ?? spec.oneOff)) return;
  const recorded = data?.mounts ?? [];
  if (recorded.some(({ image }) => image !== '')) return;
  const fresh = services.find(({ spec }) =>
    localMountsOf(spec).some(({ name }) => !isStored(view, name)),
  );
  for (const volume of volumes.filter((name) => !imageVolumesOfStack(view, stack).includes(name))) {
    const old = newDataMount({ volume, place: volume });
    if (!fresh || isMountedBy(services, old) || !isObserved(view, volume)) continue;
    const text = `${fresh.name} gets an empty volume, while no service mounts the data in ${whereIs(view, old)} any more.`;
    yield askToLeave(view, fresh, old, text);
  }
}

function* askAboutHostname(
  { view, copied }: Transition,
  service: ServiceChange,
): Iterable<DataFinding> {
  const { name, spec, before } = service;
  const { env = [] } = spec.task?.container ?? {};
  const hostname = hostnameOf(view, spec);
  if (hostname === undefined || env.some((entry) => entry.startsWith('RABBITMQ_NODENAME='))) return;
  const isSame = before !== undefined && hostnameOf(view, before.current.spec) === hostname;
  const known = isSame ? volumesOf(view, before.current.spec).map((one) => one.name) : [];
  for (const { target, name: volume } of volumesOf(view, spec)) {
    if (known.includes(volume) || databaseAtPath(target, env) !== 'RabbitMQ') continue;
    const owners = copiesOf(view, copied?.get(volume) ?? volume).flatMap(
      ({ copy }) => hostnameInData(copy.databaseFile) ?? [],
    );
    const isFound = owners.some(
      (one) => one === 'localhost' || `${hostname}.`.startsWith(`${one}.`),
    );
    if (owners.length === 0 || isFound) continue;
    const text = `${name} will start EMPTY: RabbitMQ has filed the data in ${volume} under the host name ${owners[0]}, and gets ${hostname}. To keep the data, set hostname: "${owners[0]}".`;
    if (copied?.has(volume)) yield { effect: 'warn', service: name, text };
    else yield { effect: 'ask', service: name, id: `hostname/${name}/${volume}`, text };
  }
}

/** The host name of the first replica; undefined if it depends on the node. */
function hostnameOf(view: StoreView, spec: ServiceSpec): string | undefined {
  const own = spec.task?.container?.hostname ?? '';
  if (own.includes('{{') || replicasUnder(spec, undefined) === undefined) return undefined;
  return own || slotHostname(view, spec.name, { slot: mainSlotOf(view, spec) });
}

type Mounted = Readonly<Record<'target' | 'name', string>>;

function volumesOf(view: StoreView, spec: ServiceSpec): readonly Mounted[] {
  return commonMounts(withImageMounts(view, spec)).map((one) => ({
    target: one.target,
    name: volumeOf(spec, one),
  }));
}

/** Built images all count as one, because they are named after their service too. */
function imageOf({ task }: ServiceSpec): string {
  const { image = '', pushedImage } = task?.container ?? {};
  return pushedImage === true ? '' : splitImageReference(image).name;
}
