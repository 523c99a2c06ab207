import type { ClusterApi, RequestContext } from '../../proto/ports/cluster-api.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';

/**
 * Builds the error for `swarm leave` on a manager without `--force`. It carries the manager counts,
 * if available, to explain the effect on quorum.
 */
export async function leaveRefusal(
  api: ClusterApi | undefined,
  context: RequestContext,
): Promise<ShoalError> {
  const counts = await countManagers(api, context);
  const isLast = counts.managers === 1;
  return new ShoalError(
    'failedPrecondition',
    isLast
      ? 'removing the last manager erases all state of the swarm'
      : 'this node is one of the managers of the swarm',
    { fields: { ...counts, ...(isLast ? { reason: 'lastManager' } : {}) } },
  );
}

/** Counts all managers and the reachable ones. Both are 0 if the cluster cannot be read. */
async function countManagers(
  api: ClusterApi | undefined,
  context: RequestContext,
): Promise<{ readonly managers: number; readonly reachable: number }> {
  try {
    const nodes = (await api?.listNodes(context, new Map())) ?? [];
    const managers = [...nodes].flatMap(({ manager }) => manager ?? []);
    const reachable = managers.filter((manager) => manager.reachable).length;
    return { managers: managers.length, reachable };
  } catch (error) {
    context.signal.throwIfAborted();
    if (!isShoalError(error)) throw error;
    return { managers: 0, reachable: 0 };
  }
}
