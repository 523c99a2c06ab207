import type { ContainerDetails } from '../../../common/ports/engine-api.ts';
import type { MemoryKills } from '../../../common/ports/host-memory.ts';
import { taskLabels } from '../../../common/pure/docker/task-labels.ts';
import type { ContainerView } from '../contract.ts';

/** A container that outlives the kill of one of its processes by this long has not ended because of it. */
const aftermathMs = 30_000;

/**
 * Adds a kill for lack of memory, and corrects the cause of an exit for which the host's memory is to blame.
 * The engine sets `OOMKilled` for any kill by the kernel, and older engines do so only when the container exits.
 * @param eventMs the time of the container's last `oom` event, or 0
 */
export function withMemoryCause(
  view: ContainerView,
  { State, Labels, HasMemoryLimit: hasLimit = false }: ContainerDetails,
  kills: MemoryKills | undefined,
  eventMs = 0,
): ContainerView {
  const hasFailed = view.state === 'exited' && view.exitCode !== 0;
  if (hasFailed && kills?.hasKilled(view) === true)
    return {
      ...view,
      memoryKill: { atMs: view.finishedAtMs, isAtLimit: false },
      exitCause: 'the node ran out of memory, and Shoal killed the container that took it',
    };
  const atMs = eventMs >= view.startedAtMs ? eventMs : 0;
  if (!State.OOMKilled && atMs === 0) return view;
  const serviceId = Labels[taskLabels.serviceId] ?? '';
  const finishedAtMs = atMs || (hasFailed ? view.finishedAtMs : 0);
  const isByHost = finishedAtMs > 0 && kills?.noteKill({ serviceId, hasLimit, finishedAtMs });
  const memoryKill = { atMs, isAtLimit: hasLimit && isByHost !== true };
  if (atMs > 0 && hasFailed && view.finishedAtMs - atMs > aftermathMs)
    return { ...view, memoryKill, exitCause: undefined };
  if (!hasFailed || isByHost !== true) return { ...view, memoryKill };
  const exitCause = 'the node ran out of memory, and its kernel killed the container';
  return { ...view, memoryKill, exitCause };
}
