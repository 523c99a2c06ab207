import { healthOf } from '../../lifecycle/node-health.ts';
import { whyNeverMoved } from '../../lifecycle/overlap.ts';
import { isRebalancing, whyUnsettled } from '../../orchestrator/rebalance/movable.ts';
import { hasRoom } from '../../scheduler/has-room.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { replicasOf } from '../../store/replicas.ts';
import type { NodeRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import { serviceSubject } from '../problems/finding.ts';
import type { RiskFinding, RiskSources } from './finding.ts';

/** Services whose replicas all run on one node, although a rebalance could spread them. */
export function crowdedReplicaRisks({ view }: RiskSources): readonly RiskFinding[] {
  return view.services().flatMap((service) => {
    if ((replicasOf(service) ?? 0) < 2 || isRebalancing(service)) return [];
    const tasks = view.tasksOfService(service.id).filter(isLive);
    const only = tasks[1] && view.node(tasks[1].nodeId);
    if (only === undefined || tasks.some(({ nodeId }) => nodeId !== only.id)) return [];
    if ((whyNeverMoved(view, service) ?? whyUnsettled(view, service)) !== undefined) return [];
    const isFree = (node: NodeRow): boolean =>
      node.id !== only.id &&
      healthOf(node) === 'healthy' &&
      hasRoom(view, service, { nodeId: node.id, without: [] });
    if (!view.nodes().some(isFree)) return [];
    const { name } = service.current.spec;
    return {
      kind: 'replicas-on-one-node',
      subject: serviceSubject(service),
      instance: service.id,
      cause: `all ${tasks.length} replicas of service ${name} run on ${nodeName(only)}, and would stop with that node`,
      remedy: `run "shoal rebalance ${name}"`,
    };
  });
}
