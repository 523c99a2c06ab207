import type { TaskSpec } from '../../proto/gen/specs.ts';

/** True when a tmpfs of the task has options that releases before 0.3.0 would ignore. */
export function hasTmpfsOptions(task: TaskSpec | undefined): boolean {
  return task?.container?.mounts.some(({ tmpfsOptions }) => tmpfsOptions.length > 0) === true;
}

/** Index key of the services that have shares. It is not a bucket. */
export const sharesKey = 'shares';
