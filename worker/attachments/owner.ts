import type { ContainerSummary } from '../../common/ports/engine-api.ts';
import { taskLabels } from '../../common/pure/docker/task-labels.ts';
import type { NodeAttachment } from '../../proto/gen/attachments.ts';

/**
 * Finds the container that owns a network attachment, or undefined when no container has its
 * address any more.
 *
 * Several containers on a node may have the same `--ip`, for example while Compose replaces one.
 * The engine runs only one of them at a time, and the running one is preferred.
 * The container of an ended task still names the address that it has given back.
 */
export function ownerOf(
  { address, spec }: NodeAttachment,
  engineName: string,
  containers: readonly ContainerSummary[],
): ContainerSummary | undefined {
  const users = containers.filter(({ FixedAddresses }) => FixedAddresses[engineName] === address);
  return (
    users.find(({ State }) => State === 'running') ??
    users.find(({ Id }) => Id === spec?.containerId) ??
    users.find(({ State, Labels }) => State !== 'exited' || Labels[taskLabels.taskId] === undefined)
  );
}

/** The container's own name. The engine also lists the names of legacy links, as `/parent/alias`. */
export function nameOf({ Names }: ContainerSummary): string {
  return Names.map((name) => name.slice(1)).find((name) => !name.includes('/')) ?? '';
}
