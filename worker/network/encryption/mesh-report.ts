import type { Topology } from '../../../proto/gen/dispatcher.ts';
import { MeshStage, newMeshReport, type MeshReport } from '../../../proto/gen/objects.ts';
import type { NodePlan } from '../../dataplane/kernel/node-plan.ts';

interface MeshFacts {
  readonly topology: Topology | undefined;
  /** The last plan that was written to the kernel. */
  readonly plan: NodePlan | undefined;
  /** Why the kernel or WireGuard cannot be set up, or empty. */
  readonly error: string;
  readonly results: Partial<MeshReport>;
}

/** What the managers learn about the node's encryption; undefined while the node and the cluster are clear. */
export function meshReport({ topology, plan, error, results }: MeshFacts): MeshReport | undefined {
  const wanted = topology?.meshStage ?? MeshStage.meshClear;
  const stage = plan?.meshStage ?? MeshStage.meshClear;
  if (wanted === MeshStage.meshClear && stage === MeshStage.meshClear) return undefined;
  const report = newMeshReport({ ...results, stage, round: plan?.meshRound ?? 0 });
  return error === '' ? report : { ...report, error };
}
