import { hasCredentials, loginRegistryOf } from '../../../common/pure/images/registry-auth.ts';
import { Table, TaskState } from '../../../proto/gen/objects.ts';
import type { TaskSpec } from '../../../proto/gen/specs.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** The registry whose cluster login the task needs. Undefined if the task is to stop, has a login of its own, or runs a pushed image. */
export function registryNeededBy(task: TaskRow): string | undefined {
  return task.desiredState > TaskState.running ? undefined : registryOf(task.revision.spec.task);
}

function registryOf(spec: TaskSpec | undefined): string | undefined {
  const container = spec?.container;
  if (container === undefined) return undefined;
  if (container.pushedImage || hasCredentials(container.registryAuth)) return undefined;
  return loginRegistryOf(container.image);
}

/** Adds the cluster's login to the spec that a node receives. */
export function withLogin(view: StoreView, task: TaskRow, spec: TaskSpec): TaskSpec {
  return withLoginFor(view, registryNeededBy(task), spec);
}

/** Like `withLogin`, for a container that is no task. */
export function withClusterLogin(view: StoreView, spec: TaskSpec): TaskSpec {
  return withLoginFor(view, registryOf(spec), spec);
}

function withLoginFor(view: StoreView, registry: string | undefined, spec: TaskSpec): TaskSpec {
  if (registry === undefined || spec.container === undefined) return spec;
  const [login] = view.named(Table.registryLogins, registry);
  if (login === undefined) return spec;
  return { ...spec, container: { ...spec.container, registryAuth: login.spec.auth } };
}
