import { isShoalError } from '../../common/pure/errors.ts';
import { newDataPlaneFacts, type DataPlaneFacts } from '../../proto/gen/diagnosis.ts';
import type { NodeNetworks } from './node-networks.ts';
import type { SubnetGuard } from './subnet-guard.ts';

const repairsShown = 2;
const repairChars = 100;

/** Collects the state of the node's data plane for `shoal doctor`. Read-only. */
export async function auditDataPlane(
  networks: Pick<NodeNetworks, 'audit'>,
  guard: Pick<SubnetGuard, 'collisions'>,
  signal: AbortSignal,
): Promise<DataPlaneFacts> {
  const collisions = guard.collisions();
  try {
    const { failure, repairs } = await networks.audit(signal);
    return newDataPlaneFacts({
      collisions,
      reconcileError: failure,
      repairs: repairs.slice(0, repairsShown).map((line) => line.slice(0, repairChars)),
      repairCount: repairs.length,
    });
  } catch (error) {
    if (!isShoalError(error) || signal.aborted) throw error;
    return newDataPlaneFacts({ collisions, compareError: error.message });
  }
}
