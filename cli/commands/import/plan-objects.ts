// The networks, secrets, configs and node labels that an import creates.
import { parseCidr, subnetsOverlap } from '../../../common/pure/net/ipv4.ts';
import type { DataObject, Network, Node, Service } from '../../../proto/http/docker-objects.ts';
import { groupOf, hostnameOf, networkTargets } from './cluster.ts';
import { joined, type Findings } from './findings.ts';
import { isMarked } from './specs.ts';
import type { Survey } from './survey.ts';

/** On an object in Shoal, the id of the swarm's object that it is a copy of. */
export const sourceLabel = 'shoal.import.source';

const predefined = new Set(['host', 'bridge']);
const vxlanIdsOption = 'com.docker.network.driver.overlay.vxlanid_list';

export interface Objects {
  /** Bodies of `POST /networks/create`. */
  readonly networks: readonly object[];
  readonly secrets: readonly DataObject[];
  readonly configs: readonly DataObject[];
  /** Shoal's nodes that lack labels, with those added. */
  readonly nodes: readonly Node[];
}

export interface Scope {
  readonly services: readonly Service[];
  /** True for the id and labels of an object that moves. */
  readonly includes: (id: string, labels: Network['Labels']) => boolean;
  /** Takes the reason why an object cannot be carried over. */
  readonly cannot: (id: string, text: string) => void;
}

export function planObjects(seen: Survey, scope: Scope, findings: Findings): Objects {
  const networks = seen.swarm.networks
    .filter(
      ({ Id, Name, Labels, Ingress }) =>
        scope.includes(Id, Labels) && !Ingress && !predefined.has(Name),
    )
    .flatMap((network) => planNetwork(seen, network, scope, findings) ?? []);
  const files = (kind: 'secret' | 'config'): readonly DataObject[] =>
    seen.swarm[`${kind}s`]
      .filter(({ ID, Spec }) => scope.includes(ID, Spec.Labels))
      .filter((object) => isToCopy(seen, { kind, object }, scope, findings));
  return {
    networks,
    secrets: files('secret'),
    configs: files('config'),
    nodes: planNodes(seen, findings),
  };
}

function planNetwork(
  { swarm, shoal }: Survey,
  network: Network,
  { services, cannot }: Scope,
  { steps, warnings }: Findings,
): object | undefined {
  const { Id, Name, Driver, Internal, Attachable } = network;
  const users = swarm.services.filter(
    (one) => !services.includes(one) && networkTargets(one.Spec).includes(Id),
  );
  const staying = users.filter((one) => !isMarked(one));
  if (staying.length > 0)
    warnings.add(
      `network ${Name} is shared with ${joined(staying.map(groupOf))}, which cannot be reached over it until imported too`,
    );
  if (Attachable) warnings.add(`plain containers on network ${Name} stay on the swarm's network`);
  if (shoal.networks.some((one) => one.Name === Name)) return undefined;
  if (Driver !== 'overlay' || network.EnableIPv6) {
    const what = Driver === 'overlay' ? 'IPv6' : `the driver ${Driver}`;
    cannot(Id, `network ${Name} has ${what}: create a network of this name in Shoal first`);
    return undefined;
  }
  // Only a task shows whether the user has chosen the subnet.
  const isChosen = swarm.tasks
    .flatMap(({ NetworksAttachments = [] }) => NetworksAttachments)
    .some(({ Network: { ID, Spec } }) => ID === Id && (Spec.IPAMOptions?.Configs?.length ?? 0) > 0);
  const Config = network.IPAM?.Config ?? [];
  const isFree = staying.length === 0 && !shoal.networks.some((one) => overlap(one, network));
  const keepsSubnet = isChosen && isFree && Config.length === 1;
  if (isChosen && !keepsSubnet)
    warnings.add(`network ${Name} gets another subnet than ${joined(subnetsOf(network))}`);
  steps.add(`network ${Name}`);
  const options = Object.entries(network.Options ?? {}).filter(([key]) => key !== vxlanIdsOption);
  return {
    Name,
    Driver,
    Internal,
    Attachable,
    Options: Object.fromEntries(options),
    Labels: { ...network.Labels, [sourceLabel]: Id },
    ...(keepsSubnet && { IPAM: { Config } }),
  };
}

function subnetsOf({ IPAM }: Network): readonly string[] {
  return (IPAM?.Config ?? []).flatMap(({ Subnet }) => Subnet ?? []);
}

function overlap(left: Network, right: Network): boolean {
  const [some = [], others = []] = [left, right].map((one) =>
    subnetsOf(one).flatMap((text) => parseCidr(text) ?? []),
  );
  return some.some((one) => others.some((other) => subnetsOverlap(one, other)));
}

function isToCopy(
  { shoal }: Survey,
  {
    kind,
    object: { ID, Spec },
  }: { readonly kind: 'secret' | 'config'; readonly object: DataObject },
  { cannot }: Scope,
  { steps, warnings }: Findings,
): boolean {
  const what = `${kind} ${Spec.Name}`;
  const found = shoal[`${kind}s`].find((one) => one.Spec.Name === Spec.Name)?.Spec;
  if (found !== undefined) {
    const source = found.Labels?.[sourceLabel];
    if (kind === 'config' ? found.Data !== Spec.Data : (source ?? ID) !== ID)
      cannot(
        ID,
        `${what} exists in Shoal, and is not a copy of the swarm's: remove it there first`,
      );
    else if (kind === 'secret' && source === undefined)
      warnings.add(`${what} exists in Shoal, and keeps the value that it has there`);
    return false;
  }
  if (kind === 'secret' && (Spec.Driver ?? Spec.Templating) !== undefined) {
    cannot(
      ID,
      `${what} has a driver or is a template, so a task cannot read its source: create it in Shoal first`,
    );
    return false;
  }
  steps.add(what);
  return true;
}

function planNodes({ swarm, twins }: Survey, { steps, warnings }: Findings): readonly Node[] {
  return swarm.nodes.flatMap((node) => {
    const twin = twins.get(node.ID);
    if (twin === undefined) return [];
    const name = hostnameOf(twin);
    if (node.Spec.Availability !== 'active' && twin.Spec.Availability === 'active')
      warnings.add(
        `node ${name} is active in Shoal, but has the availability ${node.Spec.Availability} in the swarm`,
      );
    const own = new Map(Object.entries(twin.Spec.Labels ?? {}));
    const wanted = Object.entries(node.Spec.Labels ?? {});
    for (const [key, value] of wanted)
      if ((own.get(key) ?? value) !== value)
        warnings.add(`node ${name} keeps Shoal's value of the label ${key}`);
    const missing = wanted.filter(([key]) => !own.has(key));
    if (missing.length === 0) return [];
    steps.add(`labels of node ${name}: ${joined(missing.map(([key]) => key))}`);
    return { ...twin, Spec: { ...twin.Spec, Labels: Object.fromEntries([...own, ...missing]) } };
  });
}
