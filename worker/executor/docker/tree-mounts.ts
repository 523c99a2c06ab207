import type { ContainerCreateBody, MountBody } from '../../../common/ports/engine-api.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { Assignment } from '../../../proto/gen/dispatcher.ts';
import type { PrepareFilesRequest } from '../../../proto/gen/images.ts';

/** Provides a task's file trees; see `NodeTrees`. */
export interface TaskTrees {
  prepare(
    request: PrepareFilesRequest,
    mountsOf: (assignment: Assignment) => readonly MountBody[],
    work: Pick<TreeParts, 'progress'> & { readonly signal: AbortSignal },
  ): Promise<void>;
  provide(
    assignment: Assignment,
    mounts: readonly MountBody[],
    signal: AbortSignal,
    progress: (message: string) => void,
  ): Promise<{ readonly mounts: readonly MountBody[]; readonly notice: string }>;
}

interface TreeParts {
  readonly trees?: TaskTrees | undefined;
  readonly progress: (message: string) => void;
  readonly notify: ((notice: string) => void) | undefined;
}

/** `body` with the mounts of the task's file trees, once their files are on the node. */
export async function withTrees(
  body: ContainerCreateBody,
  assignment: Assignment,
  { trees, progress, notify }: TreeParts,
  signal: AbortSignal,
): Promise<ContainerCreateBody> {
  if (trees === undefined) return body;
  try {
    const { mounts, notice } = await trees.provide(
      assignment,
      body.HostConfig?.Mounts ?? [],
      signal,
      progress,
    );
    // A repeated attempt finds the files updated.
    if (notice !== '') notify?.(notice);
    return mounts.length === 0
      ? body
      : { ...body, HostConfig: { ...body.HostConfig, Mounts: mounts } };
  } catch (error) {
    if (isShoalError(error, 'unavailable')) progress(error.message);
    throw error;
  }
}
