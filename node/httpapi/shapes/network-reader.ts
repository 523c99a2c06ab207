import {
  type NetworkAttachmentConfig,
  type NetworkSpec,
  newNetworkAttachmentConfig,
  newNetworkSpec,
} from '../../../proto/gen/specs.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import {
  encryptedOption,
  isOverlay,
  mtuOption,
  vxlanOption,
} from '../../../common/pure/net/network-kinds.ts';
import { notSupportedYet } from '../../../proto/http/unsupported.ts';

/** True when a create request is for a network of the cluster, false when it is for the local engine. */
export function isSwarmScoped(request: JsonFields): boolean {
  if (request.flag('ConfigOnly')) return false;
  return (
    request.text('Driver') === 'overlay' ||
    request.text('Scope') === 'swarm' ||
    request.flag('Ingress')
  );
}

/**
 * Reads the body of `POST /networks/create`.
 * @throws ShoalError `invalidArgument {field}`; `notImplemented {field}` for a field that would have to be dropped
 */
export function readNetworkSpec(request: JsonFields): NetworkSpec {
  const config = readIpamConfig(request.child('IPAM'));
  if ((request.child('ConfigFrom')?.text('Network') ?? '') !== '') refuse('ConfigFrom');
  if (request.optionalFlag('EnableIPv4') === false) refuse('EnableIPv4', ' false');
  return newNetworkSpec({
    name: request.text('Name'),
    labels: request.textMap('Labels'),
    driver: request.text('Driver') || 'overlay',
    driverOptions: request.textMap('Options'),
    internal: request.flag('Internal'),
    attachable: request.flag('Attachable'),
    ingress: request.flag('Ingress'),
    ipv6Enabled: request.flag('EnableIPv6'),
    subnet: config?.text('Subnet') ?? '',
    gateway: config?.text('Gateway') ?? '',
    ipRange: config?.text('IPRange') ?? '',
  });
}

/** The `Warning` of a create: the settings that Shoal accepts, but that do not do what they say. */
export function networkWarning(request: JsonFields, spec: NetworkSpec): string {
  const options = isOverlay(spec) ? [...spec.driverOptions] : [];
  const isSwarm = ['', 'swarm'].includes(request.text('Scope'));
  return [
    ...(isSwarm ? [] : ['the scope is ignored: an overlay network always has the scope swarm']),
    ...options.flatMap(([key, value]) => optionWarning(key, value) ?? []),
  ].join('; ');
}

function optionWarning(key: string, value: string): string | undefined {
  if (key === vxlanOption) return `the option ${key} has no effect: networks share their VXLAN id`;
  if (key === mtuOption && !/^\d{3,5}$/.test(value))
    return `the option ${key} needs a number of bytes, such as 1400`;
  if (key === encryptedOption && /^(?:false|0|no|off)$/i.test(value))
    return `the option ${key} encrypts the network, whatever its value`;
  if (key.startsWith('com.docker.network.bridge.'))
    return `the option ${key} has no effect on an overlay network`;
  return undefined;
}

function readIpamConfig(ipam: JsonFields | undefined): JsonFields | undefined {
  if (ipam === undefined) return undefined;
  if (!['', 'default'].includes(ipam.text('Driver'))) refuse('IPAM.Driver');
  if (ipam.textMap('Options').size > 0) refuse('IPAM.Options');
  const [config, ...others] = ipam.children('Config');
  if (others.length > 0) refuse('IPAM.Config', ' with more than one subnet');
  if ((config?.textMap('AuxiliaryAddresses').size ?? 0) > 0)
    refuse('IPAM.Config.AuxiliaryAddresses');
  return config;
}

function refuse(field: string, detail = ''): never {
  throw notSupportedYet(field, `${detail} on a swarm network`);
}

/** The networks of a ServiceSpec: those of its `TaskTemplate`, or else those that older clients send at the top level. */
export function readServiceNetworks(spec: JsonFields): readonly NetworkAttachmentConfig[] {
  const owner = hasLegacyNetworks(spec) ? spec : spec.child('TaskTemplate');
  return (owner?.children('Networks') ?? []).map((network) =>
    newNetworkAttachmentConfig({
      target: network.text('Target'),
      aliases: network.texts('Aliases'),
    }),
  );
}

/** True if the networks of a ServiceSpec are those at its top level. */
export function hasLegacyNetworks(spec: JsonFields): boolean {
  const ofTask = spec.child('TaskTemplate')?.children('Networks') ?? [];
  return ofTask.length === 0 && spec.children('Networks').length > 0;
}
