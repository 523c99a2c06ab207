// Data that a service finds only under its former name or host name.
import { databaseAtPath, hostnameInData } from '../../../common/pure/databases.ts';
import { splitImageReference } from '../../../common/pure/image-reference.ts';
import { volumeNameAt } from '../../../common/pure/image-volumes.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { copiesOf } from '../rules/copies.ts';
import { mainSlotOf } from '../rules/mounts.ts';
import { withImageMounts, imageVolumesOf, slotHostname } from '../rules/slots.ts';
import { commonMounts, volumeOf } from '../rules/writers.ts';
import { replicasUnder } from '../../store/replicas.ts';
import type { StoreView } from '../../store/view.ts';
import type { Finding, ServiceChange, Transition } from './transition.ts';

/** Asks before a new name or host name makes a service start empty. */
export function* formerNames({ view, services }: Transition): Iterable<Finding> {
  const absent = services.filter(({ action }) => action === 'remove' || action === 'orphan');
  const mounted = services
    .filter((one) => !absent.includes(one))
    .flatMap(({ spec }) => commonMounts(spec).map(({ source }) => source));
  for (const service of services.filter(({ restarts }) => restarts)) {
    yield* askAboutHostname(view, service);
    if (service.action !== 'create') continue;
    for (const former of absent.filter(({ spec }) => imageOf(spec) === imageOf(service.spec))) {
      for (const { target, name } of anonymousVolumesOf(view, former.spec)) {
        const text = `If ${service.name} is ${former.name} under a new name, it will start EMPTY in ${target}: that data stays in ${name}. To keep it, mount that volume there as an external one.`;
        if (!mounted.includes(name))
          yield {
            effect: 'ask',
            service: service.name,
            id: `rename/${service.name}/${name}`,
            text,
          };
      }
    }
  }
}

function* askAboutHostname(view: StoreView, service: ServiceChange): Iterable<Finding> {
  const { name, spec, before } = service;
  const { env = [] } = spec.task?.container ?? {};
  const hostname = hostnameOf(view, spec);
  if (hostname === undefined || env.some((entry) => entry.startsWith('RABBITMQ_NODENAME='))) return;
  const isSame = before !== undefined && hostnameOf(view, before.current.spec) === hostname;
  const known = isSame ? volumesOf(view, before.current.spec).map((one) => one.name) : [];
  for (const { target, name: volume } of volumesOf(view, spec)) {
    if (known.includes(volume) || databaseAtPath(target, env) !== 'RabbitMQ') continue;
    const owners = copiesOf(view, volume).flatMap(
      ({ copy }) => hostnameInData(copy.databaseFile) ?? [],
    );
    const isFound = owners.some(
      (one) => one === 'localhost' || `${hostname}.`.startsWith(`${one}.`),
    );
    if (owners.length === 0 || isFound) continue;
    const text = `${name} will start EMPTY: RabbitMQ has filed the data in ${volume} under the host name ${owners[0]}, and gets ${hostname}. To keep the data, set hostname: "${owners[0]}".`;
    yield { effect: 'ask', service: name, id: `hostname/${name}/${volume}`, text };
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

/** The volumes that Shoal has named after the service. */
function anonymousVolumesOf(view: StoreView, spec: ServiceSpec): readonly Mounted[] {
  const own = commonMounts(spec).filter(
    ({ source, target }) => source === volumeNameAt(spec.name, target),
  );
  return [
    ...own.map(({ source: name, target }) => ({ target, name })),
    ...imageVolumesOf(view, spec),
  ];
}

/** Built images all count as one, because they are named after their service too. */
function imageOf({ task }: ServiceSpec): string {
  const { image = '', pushedImage } = task?.container ?? {};
  return pushedImage === true ? '' : splitImageReference(image).name;
}
