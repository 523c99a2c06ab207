import { Capability } from '../../../common/pure/capabilities.ts';
import { hasCredentials, loginRegistryOf } from '../../../common/pure/registry-auth.ts';
import { Table, TaskState } from '../../../proto/gen/objects.ts';
import type { TaskSpec } from '../../../proto/gen/specs.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** The registry whose cluster login the task needs. Undefined if the task is to stop, has a login of its own, or runs a pushed image. */
export function registryNeededBy(task: TaskRow): string | undefined {
  const container = task.revision.spec.task?.container;
  if (container === undefined || task.desiredState > TaskState.running) return undefined;
  if (container.pushedImage || hasCredentials(container.registryAuth)) return undefined;
  return loginRegistryOf(container.image);
}

/** Adds the cluster's login to the spec that a node receives. A node of an older release gets none, because it might write it to disk. */
export function withLogin(view: StoreView, task: TaskRow, spec: TaskSpec): TaskSpec {
  const registry = registryNeededBy(task);
  if (registry === undefined || spec.container === undefined) return spec;
  const [login] = view.named(Table.registryLogins, registry);
  const capabilities = view.node(task.nodeId)?.status.description?.capabilities ?? [];
  if (login === undefined || !capabilities.includes(Capability.images)) return spec;
  return { ...spec, container: { ...spec.container, registryAuth: login.spec.auth } };
}
