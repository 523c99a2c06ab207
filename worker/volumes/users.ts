import type { VolumeUser } from '../../common/ports/engine-api.ts';
import { isKeptName, taskLabels } from '../../common/pure/docker/task-labels.ts';

export function isHostPath(name: string): boolean {
  return name.startsWith('/');
}

/**
 * True when the container mounts the volume, or the host path or a part of it. A mount of a parent
 * directory does not count, because monitoring agents mount `/`.
 */
export function mounts(user: Pick<VolumeUser, 'mounts'>, name: string): boolean {
  return user.mounts.some((source) => source === name || source.startsWith(`${name}/`));
}

export function writesTo(user: VolumeUser, name: string): boolean {
  return mounts({ mounts: user.writableMounts ?? user.mounts }, name);
}

export function isTaskOf(user: VolumeUser, nodeId: string): boolean {
  return user.labels[taskLabels.nodeId] === nodeId && !isKeptName(user.containerName);
}

/** The running containers that are not tasks of the node, in order of name. */
export function foreignUsers(users: readonly VolumeUser[], nodeId: string): readonly VolumeUser[] {
  return users
    .filter((user) => user.isRunning && !isTaskOf(user, nodeId))
    .toSorted((left, right) => (left.containerName < right.containerName ? -1 : 1));
}
