import type { WaitingTasks } from '../../../proto/http/explanation.ts';
import { demandOf } from '../../scheduler/place-group.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow, SpecRevisionRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { counted, nodeName } from '../names.ts';
import { problemsOf } from './problems.ts';
import { suggestChanges } from './suggest.ts';
import { occupancyOf } from './trial.ts';

interface PlacementQuestion {
  readonly revision: SpecRevisionRow;
  /** True when the service's current spec differs from `revision` in a way that replaces tasks. */
  readonly isStale: boolean;
  readonly nodes: readonly NodeRow[];
}

/** Judges each node for a task of one spec revision, and suggests changes if none fits. */
export function explainPlacement(
  view: StoreView,
  { revision: { serviceId, spec }, isStale, nodes }: PlacementQuestion,
): Omit<WaitingTasks, 'Tasks' | 'TaskCount'> {
  const demand = demandOf(view, serviceId, spec);
  const judged = nodes
    .toSorted((left, right) => compareText(nodeName(left), nodeName(right)))
    .map((node) => {
      const trial = { view, node, spec, demand, ...occupancyOf(view, node) };
      return { trial, problems: problemsOf(trial) };
    });
  const fitting = judged.filter(({ problems }) => problems.length === 0).length;
  const fits = `fits on ${fitting} of ${counted(nodes.length, 'node')}`;
  return {
    Cause: 'placement',
    Blocked: fitting === 0,
    Message: isStale ? `has an outdated spec, which ${fits}` : fits,
    Nodes: judged.map(({ trial: { node }, problems }) => ({
      ID: node.id,
      Name: nodeName(node),
      Problems: problems.map(({ Verdict, Detail }) => ({ Verdict, Detail })),
    })),
    Changes: fitting === 0 ? suggestChanges(judged, !isStale) : [],
  };
}
