// The forms that a service's spec takes during an import.
import type { Network, Node, Service } from '../../../proto/http/docker-objects.ts';
import type { Port, ServiceSpec } from '../../../proto/http/docker-specs.ts';
import type { Cluster } from './cluster.ts';
import { stateLabel } from './record.ts';

/** Returns the spec with the ingress ports that the cluster has assigned, which it would not assign again. */
export function withAssignedPorts({ Spec: spec, Endpoint }: Service): ServiceSpec {
  const asked = spec.EndpointSpec?.Ports;
  if (asked === undefined) return spec;
  const isSame = (one: Port, other: Port): boolean =>
    one.Protocol === other.Protocol && one.PublishMode === other.PublishMode;
  const assigned = (Endpoint?.Ports ?? []).filter(
    (port) => !asked.some((one) => isSame(one, port) && one.PublishedPort === port.PublishedPort),
  );
  const Ports = asked.map((port) => {
    if (port.PublishedPort !== undefined) return port;
    const at = assigned.findIndex((one) => isSame(one, port) && one.TargetPort === port.TargetPort);
    return (at < 0 ? undefined : assigned.splice(at, 1)[0]) ?? port;
  });
  return { ...spec, EndpointSpec: { ...spec.EndpointSpec, Ports } };
}

/** The node id that a `node.id` constraint names. */
export function constrainedId(constraint: string): string | undefined {
  return /^\s*node\.id\s*[=!]=\s*(\w+)\s*$/i.exec(constraint)?.[1];
}

/** Replaces the swarm's ids of nodes, networks, secrets and configs in a spec. */
export function translated(
  spec: ServiceSpec,
  { swarm, shoal }: { readonly swarm: Cluster; readonly shoal: Cluster },
  twins: ReadonlyMap<string, Node>,
): ServiceSpec {
  const { Networks: legacy, TaskTemplate: task, ...rest } = spec;
  const { ContainerSpec: container, Placement: placement } = task;
  const idOf = (kind: 'secrets' | 'configs', name: string): string =>
    shoal[kind].find((one) => one.Spec.Name === name)?.ID ?? '';
  const network = (id: string): Network | undefined => swarm.networks.find(({ Id }) => Id === id);
  const Constraints = placement?.Constraints?.map((text) => {
    const id = constrainedId(text) ?? '';
    return text.replace(id, twins.get(id)?.ID ?? id);
  });
  const Secrets = container?.Secrets?.map((one) => ({
    ...one,
    SecretID: idOf('secrets', one.SecretName),
  }));
  const Configs = container?.Configs?.map((one) => ({
    ...one,
    ConfigID: idOf('configs', one.ConfigName),
  }));
  const files = { ...(Secrets && { Secrets }), ...(Configs && { Configs }) };
  return {
    ...rest,
    TaskTemplate: {
      ...task,
      ...(container && { ContainerSpec: { ...container, ...files } }),
      ...(Constraints && { Placement: { ...placement, Constraints } }),
      Networks: (task.Networks ?? legacy ?? []).map((one) => ({
        ...one,
        Target: network(one.Target)?.Name ?? one.Target,
      })),
    },
  };
}

/** Returns the spec without tasks and ports, and with the label that says so. */
export function stopped(spec: ServiceSpec, label: boolean): ServiceSpec {
  const idle = spec.Mode.Replicated
    ? withReplicas(spec, 0)
    : withPlacement(spec, ['node.id==stopped-by-shoal-import']);
  return { ...(label ? marked(idle) : idle), EndpointSpec: { ...spec.EndpointSpec, Ports: [] } };
}

export function marked(spec: ServiceSpec): ServiceSpec {
  return { ...spec, Labels: { ...spec.Labels, [stateLabel]: 'stopped' } };
}

export function isMarked({ Spec }: Service): boolean {
  return Spec.Labels?.[stateLabel] !== undefined;
}

export function withReplicas(spec: ServiceSpec, Replicas: number): ServiceSpec {
  return { ...spec, Mode: { Replicated: { Replicas } } };
}

/**
 * Confines a replicated service to the nodes `allowed`, and spreads it evenly over them. Both
 * clusters keep the tasks when only the placement is changed back.
 */
export function confined(
  spec: ServiceSpec,
  allowed: readonly string[],
  nodes: readonly Node[],
): ServiceSpec {
  if (allowed.length === 0 || spec.Mode.Replicated === undefined) return spec;
  const others = nodes.filter(({ ID }) => !allowed.includes(ID));
  const isSingle = new Set(allowed).size === 1;
  const added = isSingle ? [`node.id==${allowed[0]}`] : others.map(({ ID }) => `node.id!=${ID}`);
  return withPlacement(spec, added);
}

export function onePerNode(spec: ServiceSpec): ServiceSpec {
  const Placement = { ...spec.TaskTemplate.Placement, MaxReplicas: 1 };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } };
}

function withPlacement(spec: ServiceSpec, added: readonly string[]): ServiceSpec {
  const { Placement: old } = spec.TaskTemplate;
  const Constraints = [...(old?.Constraints ?? []), ...added];
  const Placement = { ...old, Constraints, Preferences: [] };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement } };
}
