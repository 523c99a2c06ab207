// Keeps the services of a stack of `--data-from` away from its source and from the outside.
import { ShoalError } from '../../../common/pure/errors.ts';
import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import type { Mount, ServiceSpec } from '../../../proto/gen/specs.ts';
import { overlaps } from '../../stacks/data/rules/host-paths.ts';
import { volumesOfStack } from '../../stacks/data/rules/stack-volumes.ts';
import { servicesOfStack, shortName, stackOf } from '../../stacks/rules/stack.ts';
import { sharedServices, sharesOf } from '../../specs/services/shares.ts';
import { copyOf, isBarred, isClosedCopy } from '../../stacks/rules/stack-copy.ts';
import type { StoreView } from '../../store/view.ts';
import { isHostPath } from '../../volumes/rules/policy.ts';
import { findNetwork } from '../networks/network.ts';
import { hostsOf } from '../../../common/pure/routes/service-routes.ts';
import { mountsOf } from '../../stacks/data/rules/data-record.ts';

/** Sets `TaskSpec.isIsolated`. @throws ShoalError `invalidSpec` if the service could get around its stack's limits */
export function withIsolation(view: StoreView, spec: ServiceSpec): ServiceSpec {
  const stack = stackOf(spec);
  const copy = copyOf(view, stack);
  if (copy === undefined) return spec;
  const [refusal] = [
    ...(copy.unfilled.size > 0 ? ['its data is not complete yet: deploy the stack first'] : []),
    ...copy.sources.flatMap((source) => [...sharedWith(view, spec, source)]),
    ...waysOut(view, spec, stack),
  ];
  if (refusal !== undefined)
    throw new ShoalError('invalidSpec', `${stack} is a copy of ${copy.sources[0]}, and ${refusal}`);
  const isIsolated = isBarred(view, spec, 'outbound');
  // Under its source's aliases, it would get some of the source's connections.
  const networks = (spec.task?.networks ?? []).map((one) =>
    stackOf(findNetwork(view, one.target).spec) === stack ? one : { ...one, aliases: [] },
  );
  return { ...spec, task: spec.task && { ...spec.task, isIsolated, networks } };
}

/** No allowance lifts these. */
function* sharedWith(view: StoreView, spec: ServiceSpec, source: string): Generator<string> {
  const others = servicesOfStack(view, source).map(({ current }) => current.spec);
  const taken = [...volumesOfStack(view, source), ...others.flatMap(mountsOf).flatMap(placesOf)];
  const shared = (what: string): string => `would share ${what} with ${source}: give it its own`;
  for (const mount of mountsOf(spec))
    for (const place of placesOf(mount).filter((one) => taken.some((it) => overlaps(one, it))))
      if (!isHostPath(place)) yield shared(`the volume ${place}`);
      else if (!mount.readOnly) yield shared(`the writable host path ${place}`);
  const ports = others.flatMap(({ endpoint }) => endpoint?.ports ?? []);
  for (const { publishedPort: port } of spec.endpoint?.ports ?? [])
    if (port > 0 && ports.some((one) => one.publishedPort === port)) yield shared(`port ${port}`);
  for (const host of hostsOf(spec))
    if (others.some((one) => hostsOf(one).includes(host))) yield shared(`the host ${host}`);
  if (isBarred(view, spec, 'networks')) return;
  for (const rule of proxyRulesOf(spec))
    if (others.flatMap(proxyRulesOf).includes(rule)) yield shared(`the proxy rule ${rule}`);
  // There, a name such as `db` would lead to the source.
  const peers = others.filter((one) => shortName(source, one) !== shortName(stackOf(spec), spec));
  const theirs = peers.flatMap(({ task }) => task?.networks ?? []);
  for (const network of (spec.task?.networks ?? []).map(({ target }) => findNetwork(view, target)))
    if (isOverlay(network.spec) && theirs.some(({ target }) => target === network.id))
      yield shared(`the network ${network.spec.name}`);
}

/** What Traefik, Caddy and nginx-proxy send to the service. */
function proxyRulesOf({ labels, task }: ServiceSpec): readonly string[] {
  const entries = [...labels, ...(task?.container?.labels ?? [])].map((one) => one.join('='));
  return [...entries, ...(task?.container?.env ?? [])].flatMap(
    (one) => /^(?:traefik\.[^=]+\.rule|caddy(?:_\d+)?|VIRTUAL_HOST)=(.+)/.exec(one)?.[1] ?? [],
  );
}

function* waysOut(view: StoreView, spec: ServiceSpec, stack: string): Generator<string> {
  const own = sharedServices(view, spec).filter(
    (one) => stackOf(one.service.current.spec) === stack,
  );
  if (own.length < sharesOf(spec).length) yield 'may share only with its own containers';
  const networks = (spec.task?.networks ?? []).map(({ target }) => findNetwork(view, target).spec);
  const external = networks.find((one) => isOverlay(one) && stackOf(one) !== stack);
  if (external && isBarred(view, spec, 'networks'))
    yield `the network ${external.name} is external: deploy with --allow networks`;
  if (isClosedCopy(view, stack) && !networks.every(isOverlay))
    yield "only overlay networks can be closed to visitors: use one of the stack's, or deploy with --allow visitors --allow outbound";
  if (!isBarred(view, spec, 'outbound')) return;
  const joins = spec.task?.container?.shares.some(({ kind }) => kind === 'network');
  if (networks.length === 0 ? joins !== true : !networks.every(isOverlay))
    yield "only overlay networks can be isolated: use one of the stack's, or deploy with --allow outbound";
  // A read-only mount does not keep a container from connecting to a socket.
  for (const place of mountsOf(spec).flatMap(placesOf))
    if (place === '/' || /^(?:\/var)?\/run(?:\/|$)|^\/.*\.sock$/.test(place))
      yield `${place} leads to the host's sockets: remove it, or deploy with --allow outbound`;
}

/** Volumes with different names can have one device, such as an NFS export. */
function placesOf({ source, volumeDriverOptions: options }: Mount): readonly string[] {
  const device = options.get('type') === 'tmpfs' ? '' : (options.get('device') ?? '');
  return [source, device].filter((place) => !/\{\{\s*\.Service\./.test(place));
}
