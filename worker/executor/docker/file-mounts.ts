import type { ContainerCreateBody, MountBody } from '../../../common/ports/engine-api.ts';
import type { TaskFiles } from '../../../common/ports/task-files.ts';
import { containerPath, fileReferences } from '../../../common/pure/docker/file-references.ts';
import type { Assignment } from '../../../proto/gen/dispatcher.ts';

/**
 * `body` with a read-only bind mount for each secret and config of the task.
 *
 * They go in `Mounts`, not in `Binds`: there the engine refuses a missing source instead of creating a directory in its place.
 */
export function withFileMounts(
  body: ContainerCreateBody,
  { taskId, spec }: Assignment,
  files: Pick<TaskFiles, 'pathOf'>,
): ContainerCreateBody {
  const mounts = fileReferences(spec?.container).map(({ kind, target }, index): MountBody => ({
    Type: 'bind',
    Source: files.pathOf(taskId, index),
    Target: containerPath(kind, target),
    ReadOnly: true,
  }));
  if (mounts.length === 0) return body;
  const Mounts = [...(body.HostConfig?.Mounts ?? []), ...mounts];
  return { ...body, HostConfig: { ...body.HostConfig, Mounts } };
}
