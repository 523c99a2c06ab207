import { ComposeLabel, linksLabel } from '../../../common/pure/labels/labels.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import { stackNamespaceLabel, type ReleaseNetwork } from '../../../proto/http/release-request.ts';
import type { ComposeModel, ComposeNetwork, ComposePort } from '../model.ts';
import type { Place } from './findings.ts';
import { objectName } from './names.ts';
import type { ServiceScope } from './scope.ts';
import { everyAddress } from '../../../common/pure/net/port-addresses.ts';

/** Translates a top-level network. */
export function translateNetwork(
  stack: string,
  network: ComposeNetwork,
  place: Place,
): ReleaseNetwork {
  const Name = objectName(network.name);
  if (Name !== network.name) place.changed(`the network is named ${Name}`);
  if (network.external === true) return { Name };
  place.ignoreOthers(network, 'name driver driver_opts internal attachable labels ipam');
  place.at('ipam').ignoreOthers(network.ipam, 'driver config');
  const { driver = 'bridge', driver_opts: given = {}, ipam = {} } = network;
  if (!['bridge', 'overlay', 'default'].includes(driver))
    place.at('driver').refused(`create the ${driver} network first, and declare it as external`);
  if ((ipam.driver ?? 'default') !== 'default')
    place.at('ipam', 'driver').refused('only the default driver is supported');
  if (network.attachable === false)
    place.at('attachable').ignored('plain containers can join every network of a stack');
  const isKept = (key: string): boolean =>
    driver === 'overlay' || key === 'encrypted' || key === 'com.docker.network.driver.mtu';
  const Options = Object.fromEntries(Object.entries(given).filter(([key]) => isKept(key)));
  place.at('driver_opts').ignoreOthers(given, Object.keys(Options).join(' '));
  const Config = (ipam.config ?? []).flatMap((pool, index) => {
    const here = place.at('ipam', 'config', index);
    if (pool.subnet?.includes(':') === true) {
      here.ignored('overlay networks have no IPv6 addresses');
      return [];
    }
    here.ignoreOthers(pool, 'subnet gateway ip_range');
    return { Subnet: pool.subnet, Gateway: pool.gateway, IPRange: pool.ip_range };
  });
  const Spec = {
    Name,
    Driver: 'overlay',
    Scope: 'swarm',
    // `docker run --network` works on a network of Compose.
    Attachable: true,
    Internal: network.internal,
    Labels: { ...network.labels, [stackNamespaceLabel]: stack },
    Options,
    IPAM: Config.length === 0 ? undefined : { Config },
  };
  return { Name, Spec };
}

/** Translates a service's `networks` and `network_mode`, with the names that Compose gives it there. */
export function translateAttachments(scope: ServiceScope): JsonRecord[] {
  const { model, service, place, labels } = scope;
  const mode = service.network_mode;
  if (mode === 'host') {
    labels.set(ComposeLabel.sticky, 'true');
    return [{ Target: 'host' }];
  }
  if (mode === 'bridge' || mode === 'default') {
    place.at('network_mode').changed('other services reach it only through its published ports');
    return [];
  }
  if (mode === '') place.at('network_mode').refused('it is empty: remove it, or give a mode');
  if (mode !== undefined) return [];
  const vips: string[] = [];
  const attachments = Object.entries(service.networks ?? {}).map(([key, attachment]) => {
    const here = place.at('networks', key);
    here.ignoreOthers(attachment, 'aliases ipv4_address use_service_name_alias');
    const Target = objectName(model.networks?.[key]?.name ?? key);
    if (attachment?.ipv4_address !== undefined) {
      vips.push(`${Target}=${attachment.ipv4_address}`);
      here.at('ipv4_address').changed("the address is the service's VIP, not that of a container");
    }
    const names = [
      ...namesOf(scope).slice(attachment?.use_service_name_alias === false ? 1 : 0),
      ...linkNames(model, scope.name),
      ...(attachment?.aliases ?? []),
    ];
    return { Target, Aliases: [...new Set(names)] };
  });
  if (vips.length > 0) labels.set(ComposeLabel.vip, vips.join(','));
  return attachments;
}

/** The first name is the service's. */
function namesOf({ model, name, service }: ServiceScope): string[] {
  const { hostname } = service;
  return [
    name,
    service.container_name ?? `${model.name}-${name}-1`,
    ...(hostname === undefined || hostname === '' || hostname.includes('{{') ? [] : [hostname]),
  ];
}

/** Gives the service the aliases of its links. Returns the aliases that it has only for the links of others. */
export function translateLinks(scope: ServiceScope): readonly string[] | undefined {
  const { model, name, service, containerLabels } = scope;
  const links = [
    ...(service.links ?? []).map((link) =>
      link.replace(/^[^:]+/, (to) => objectName(`${model.name}_${to}`)),
    ),
    ...(service.external_links ?? []),
  ].filter((link) => link.includes(':'));
  if (links.length > 0) containerLabels.set(linksLabel, links.join(','));
  const aliases = Object.values(service.networks ?? {}).flatMap((one) => one?.aliases ?? []);
  const others = linkNames(model, name).filter(
    (one) => ![...namesOf(scope), ...aliases].includes(one),
  );
  return others.length > 0 ? others : undefined;
}

/** The names that other services' `links` give to the service `name`. */
function linkNames(model: ComposeModel, name: string): string[] {
  return Object.values(model.services)
    .flatMap(({ links = [] }) => links)
    .filter((link) => link.startsWith(`${name}:`))
    .map((link) => link.slice(name.length + 1));
}

/** Translates `ports`. A host address is never widened. */
export function translatePorts({ service, place, labels }: ServiceScope): JsonRecord[] {
  if (service.network_mode === 'host') {
    if (service.ports?.length) place.at('ports').ignored('the service uses the host network');
    return [];
  }
  if (service.network_mode === 'none') {
    if (service.ports?.length) place.at('ports').ignored('the service has no network');
    return [];
  }
  const ports = new Map<string, { readonly port: ComposePort; readonly addresses: Set<string> }>();
  for (const [index, given] of (service.ports ?? []).entries()) {
    const here = place.at('ports', index);
    const [published = '', last] = (given.published ?? '').split('-');
    if (last !== undefined) here.changed(`the port is ${published}, the first of the range`);
    const port = { ...given, published: published === '0' ? '' : published };
    const key = `${port.published}:${port.target}/${port.protocol ?? 'tcp'}`;
    const addresses = new Set(ports.get(key)?.addresses).add(addressOf(given.host_ip));
    if (addresses.has('') && addresses.size > 1)
      here.refused('a port cannot be bound both to one address and to all');
    ports.set(key, { port: { ...ports.get(key)?.port, ...port }, addresses });
  }
  const bound = [...ports].flatMap(([key, { addresses }]) =>
    [...addresses].filter(Boolean).map((address) => `${address}:${key}`),
  );
  if (bound.length > 0) labels.set(ComposeLabel.portAddresses, bound.join(','));
  return [...ports.values()].map(({ port, addresses }) => ({
    Name: port.name,
    Protocol: port.protocol ?? 'tcp',
    TargetPort: port.target,
    PublishedPort: port.published ? Number(port.published) : undefined,
    PublishMode: port.mode ?? 'ingress',
    // A daemon of 0.7.0 ignores this field, but would refuse the address in the label.
    Addresses: port.host_ip && addresses.has('') ? [everyAddress] : undefined,
  }));
}

/** The address as the label has it; empty for all addresses. */
function addressOf(hostIp = ''): string {
  const address = hostIp.replace(/^\[|\]$/g, '');
  if (address === '0.0.0.0' || address === '::') return '';
  return address.includes(':') ? `[${address}]` : address;
}
