import { equalBytes } from '../../../common/pure/text/bytes.ts';
import {
  encodeEndpointSpec,
  encodeTaskSpec,
  newEndpointSpec,
  type FileReference,
  type Mount,
  type ServiceSpec,
  type TaskSpec,
} from '../../../proto/gen/specs.ts';
import { compareText } from '../../store/order.ts';
import { standbyLabel } from '../../../common/pure/labels/labels.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';

/** True when two task specs define the same container, so that a running task serves for both. */
export function isSameContainer(one: TaskSpec | undefined, other: TaskSpec | undefined): boolean {
  if (one === undefined || other === undefined || one === other) return one === other;
  return equalBytes(workBytes(one), workBytes(other));
}

/** True when a task of one spec serves for the other: they have the same container, ports and route ports. */
export function isSameVersion(one: ServiceSpec, other: ServiceSpec): boolean {
  // A task gets its ingress address and the ports of its routes when it is created.
  return (
    one === other ||
    (routePorts(one).join() === routePorts(other).join() &&
      equalBytes(endpointBytes(one), endpointBytes(other)) &&
      isSameContainer(one.task, other.task))
  );
}

/** The container ports to which a service's routes lead, in ascending order. */
export function routePorts(spec: ServiceSpec): readonly number[] {
  return [...new Set(routesOf(spec).map(({ port }) => port))].toSorted((one, two) => one - two);
}

function endpointBytes(spec: ServiceSpec): Uint8Array {
  return encodeEndpointSpec(spec.endpoint ?? newEndpointSpec());
}

/**
 * Encodes the parts of a task spec that define its container: everything except placement,
 * registry credentials and the sizes of standbys.
 */
function workBytes(task: TaskSpec): Uint8Array {
  const container = task.container && {
    ...task.container,
    registryAuth: '',
    mounts: withoutStandbyLabels(task.container.mounts),
    secrets: byTarget(task.container.secrets),
    configs: byTarget(task.container.configs),
  };
  return encodeTaskSpec({ ...task, container, placement: undefined });
}

export function withoutStandbyLabels(mounts: readonly Mount[]): readonly Mount[] {
  return mounts.map((mount) => {
    if (!mount.volumeLabels.has(standbyLabel)) return mount;
    const others = [...mount.volumeLabels].filter(([name]) => name !== standbyLabel);
    return { ...mount, volumeLabels: new Map(others) };
  });
}

/**
 * Sorts secret or config references, because `docker stack deploy` sends them in a different order
 * each time.
 */
function byTarget(references: readonly FileReference[]): readonly FileReference[] {
  return references.toSorted((one, two) => compareText(one.target, two.target));
}
