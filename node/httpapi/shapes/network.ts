import { isOverlay, vxlanOption } from '../../../common/pure/net/network-kinds.ts';
import { formatRfc3339, parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { NodeNetwork } from '../../../proto/gen/dispatcher.ts';
import { type NetworkAllocation, newNetworkAllocation } from '../../../proto/gen/objects.ts';
import { type NetworkSpec, newNetworkSpec } from '../../../proto/gen/specs.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import { type ShownMeta, writeMeta } from '../../../proto/http/meta.ts';
import { omit, textRecord } from '../../../proto/http/omit.ts';

/** A network of the cluster. */
export interface ShownNetwork {
  readonly meta: ShownMeta;
  readonly spec: NetworkSpec;
  readonly allocation: NetworkAllocation | undefined;
}

const defaultDriver = 'overlay';

/**
 * Builds a network's API view from the little that a worker knows. @param created when its bridge
 * was created, RFC 3339
 */
export function shownOnWorker(network: NodeNetwork, created: string): ShownNetwork {
  const { id, name, labels, driverOptions: options, internal, attachable, ingress } = network;
  const { subnet, gateway, ipRange, vni, localDriver: driver } = network;
  const createdAtMs = parseRfc3339(created) ?? 0;
  return {
    meta: { id, version: 0, createdAtMs, updatedAtMs: createdAtMs },
    spec: newNetworkSpec({
      name,
      labels,
      driver,
      driverOptions: options,
      internal,
      attachable,
      ingress,
      ipRange,
    }),
    allocation: newNetworkAllocation({ subnet, gateway, vni }),
  };
}

/** Formats a cluster network for `/networks`, in the same shape as the engine's networks. */
export function writeNetworkResource(network: ShownNetwork): JsonRecord {
  const { spec, allocation } = network;
  return {
    Name: spec.name,
    Id: network.meta.id,
    Created: formatRfc3339(network.meta.createdAtMs),
    Scope: 'swarm',
    Driver: spec.driver || defaultDriver,
    EnableIPv4: true,
    EnableIPv6: spec.ipv6Enabled,
    IPAM: {
      Driver: isOverlay(spec) ? 'default' : '',
      Options: null,
      Config: omitNone(ipamConfigs(network)) ?? [],
    },
    Internal: spec.internal,
    Attachable: spec.attachable,
    Ingress: spec.ingress,
    ConfigFrom: { Network: '' },
    ConfigOnly: false,
    Containers: null,
    Options: textRecord(driverOptions(spec, allocation)),
    Labels: textRecord(spec.labels),
  };
}

/** Formats a network for a task's `NetworksAttachments`. */
export function writeAttachedNetwork(network: ShownNetwork): JsonRecord {
  const { spec, allocation } = network;
  const ipamDriver = isOverlay(spec) ? { Name: 'default' } : {};
  const configs = omitNone(
    // Swarm mode calls the field `Range` here.
    ipamConfigs(network).map(({ Subnet, IPRange, Gateway }) => ({
      Subnet,
      Range: IPRange,
      Gateway,
    })),
  );
  return {
    ...writeMeta(network.meta),
    Spec: {
      Name: omit.text(spec.name),
      Labels: textRecord(spec.labels),
      DriverConfiguration: {
        Name: omit.text(spec.driver),
        Options: omit.emptyMap(spec.driverOptions),
      },
      IPv6Enabled: omit.no(spec.ipv6Enabled),
      Internal: omit.no(spec.internal),
      Attachable: omit.no(spec.attachable),
      Ingress: omit.no(spec.ingress),
      IPAMOptions: isOverlay(spec)
        ? {
            Driver: spec.ingress ? {} : ipamDriver,
            Configs: spec.subnet === '' ? undefined : configs,
          }
        : undefined,
      Scope: 'swarm',
    },
    DriverState: {
      Name: spec.driver || defaultDriver,
      Options: omit.emptyMap(driverOptions(spec, allocation)),
    },
    IPAMOptions: { Driver: ipamDriver, Configs: configs },
  };
}

function ipamConfigs({ spec, allocation }: ShownNetwork): readonly JsonRecord[] {
  if (allocation === undefined || allocation.subnet === '') return specConfigs(spec);
  return specConfigs({ ...spec, subnet: allocation.subnet, gateway: allocation.gateway });
}

function specConfigs(spec: NetworkSpec): readonly JsonRecord[] {
  if (spec.subnet === '') return [];
  return [
    { Subnet: spec.subnet, IPRange: omit.text(spec.ipRange), Gateway: omit.text(spec.gateway) },
  ];
}

function omitNone(configs: readonly JsonRecord[]): readonly JsonRecord[] | undefined {
  return omit.empty(configs);
}

function driverOptions(
  spec: NetworkSpec,
  allocation: NetworkAllocation | undefined,
): ReadonlyMap<string, string> {
  if (allocation === undefined || allocation.vni === 0) return spec.driverOptions;
  return new Map([[vxlanOption, String(allocation.vni)], ...spec.driverOptions]);
}
