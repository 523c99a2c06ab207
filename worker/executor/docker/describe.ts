import type { EngineInfo, EngineVersion, ManagedPlugin } from '../../../common/ports/engine-api.ts';
import { swarmNodeLabel } from '../../../common/pure/docker/beside-swarm.ts';
import {
  newEnginePlugin,
  newNodeDescription,
  type EnginePlugin,
  type NodeDescription,
} from '../../../proto/gen/objects.ts';
import { newGenericResource, newPlatform, type GenericResource } from '../../../proto/gen/specs.ts';

/**
 * Builds the node description from the engine's `/info`. Callers add certificates, levels and
 * warnings.
 */
export function describeEngine(
  hostname: string,
  info: EngineInfo,
  managed: readonly ManagedPlugin[],
): NodeDescription {
  return newNodeDescription({
    hostname,
    platform: newPlatform({ architecture: info.Architecture, os: info.OSType }),
    nanoCpus: info.NCPU * 1_000_000_000,
    memoryBytes: info.MemTotal,
    genericResources: genericResourcesOf(info),
    engineVersion: info.ServerVersion,
    engineLabels: new Map([
      ...info.Labels.map(splitLabel),
      ...(info.Swarm ? [[swarmNodeLabel, info.Swarm.NodeID] as const] : []),
    ]),
    plugins: pluginsOf(info, managed),
    engineAvailable: true,
  });
}

/**
 * Updates a node description from the engine's `/version`. All other fields keep their last known
 * values.
 */
export function describeByVersion(known: NodeDescription, version: EngineVersion): NodeDescription {
  const { Arch: architecture, Os: os, Version: engineVersion } = version;
  const platform = known.platform ?? newPlatform({ architecture, os });
  return { ...known, platform, engineVersion, engineAvailable: true };
}

/**
 * Returns the engine's generic resources without duplicates. They are sorted because the engine's
 * order changes when it restarts.
 */
function genericResourcesOf({ GenericResources = [] }: EngineInfo): readonly GenericResource[] {
  const byKey = new Map(GenericResources.map((one) => [`${one.kind}=${one.name}`, one]));
  return [...byKey]
    .toSorted(([left], [right]) => (left < right ? -1 : 1))
    .map(([, resource]) => newGenericResource(resource));
}

function splitLabel(label: string): readonly [string, string] {
  const equals = label.indexOf('=');
  return equals < 0 ? [label, ''] : [label.slice(0, equals), label.slice(equals + 1)];
}

/**
 * Lists the engine's plugins by type, then name. As in swarm mode, the `overlay` network driver is
 * always included.
 */
function pluginsOf(info: EngineInfo, managed: readonly ManagedPlugin[]): readonly EnginePlugin[] {
  const enabled = (kind: string): readonly string[] =>
    managed
      .filter(({ Enabled: isEnabled }) => isEnabled)
      .filter((plugin) =>
        plugin.Config.Interface.Types.some((type) => type.startsWith(`docker.${kind}/`)),
      )
      .map((plugin) => plugin.Name);
  const byType: readonly (readonly [string, readonly string[]])[] = [
    ['Authorization', info.Plugins.Authorization],
    ['Log', [...info.Plugins.Log, ...enabled('logdriver')]],
    ['Network', ['overlay', ...info.Plugins.Network, ...enabled('networkdriver')]],
    ['Volume', [...info.Plugins.Volume, ...enabled('volumedriver')]],
  ];
  return byType.flatMap(([type, names]) =>
    [...new Set(names)].toSorted().map((name) => newEnginePlugin({ type, name })),
  );
}
