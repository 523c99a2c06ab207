import type { TaskSpec } from '../../proto/gen/specs.ts';

/** True when the task has privileges, swap settings, generic resources or host options. Nodes of cluster level 1 would ignore them. */
export function hasContainerOptions(task: TaskSpec | undefined): boolean {
  if (task === undefined) return false;
  const { container, reservations, swapBytes, memorySwappiness } = task;
  return (
    [container?.privileges, swapBytes, memorySwappiness].some((value) => value !== undefined) ||
    (container?.hostOptions.size ?? 0) > 0 ||
    (reservations?.genericResources.length ?? 0) > 0
  );
}

/** True when a tmpfs of the task has options that releases before 0.3.0 would ignore. */
export function hasTmpfsOptions(task: TaskSpec | undefined): boolean {
  return task?.container?.mounts.some(({ tmpfsOptions }) => tmpfsOptions.length > 0) === true;
}

/** Index key of the services that have shares. It is not a bucket. */
export const sharesKey = 'shares';

/** True when the task has settings that releases before 0.4.0 would ignore. */
export function hasSharesOrHooks(task: TaskSpec | undefined): boolean {
  const { shares = [], hooks = [] } = task?.container ?? {};
  return shares.length + hooks.length > 0;
}
