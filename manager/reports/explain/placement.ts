import { counted } from '../../../common/pure/text/phrases.ts';
import type { WaitingTasks } from '../../../proto/http/explanation.ts';
import { demandOf } from '../../scheduler/place-group.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow, SpecRevisionRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { DataPlace } from './data-place.ts';
import { problemsOf } from './problems.ts';
import { suggestChanges } from './suggest.ts';
import { occupancyOf } from './trial.ts';

interface PlacementQuestion {
  readonly revision: SpecRevisionRow;
  /** True when the service's current spec differs from `revision` in a way that replaces tasks. */
  readonly isStale: boolean;
  readonly nodes: readonly NodeRow[];
  /** Where the task's data is. No suggestion leads the task to another node. */
  readonly data?: DataPlace;
}

/** Judges each node for a task of one spec revision, and suggests changes if none fits. */
export function explainPlacement(
  view: StoreView,
  { revision: { serviceId, spec }, isStale, nodes, data }: PlacementQuestion,
): Omit<WaitingTasks, 'Tasks' | 'TaskCount'> {
  const demand = demandOf(view, serviceId, spec);
  const judged = nodes
    .toSorted((left, right) => compareText(nodeName(left), nodeName(right)))
    .map((node) => {
      const trial = { view, node, spec, demand, ...occupancyOf(view, node) };
      return { trial, problems: problemsOf(trial) };
    });
  const fitting = judged.filter(({ problems }) => problems.length === 0).length;
  const fits =
    data?.home === undefined
      ? `fits on ${fitting} of ${counted(nodes.length, 'node')}`
      : `${fitting === 0 ? 'does not fit' : 'fits'} on ${data.home}`;
  const withData = judged.filter(
    ({ trial }) => (data?.nodeIds.length ?? 0) === 0 || data?.nodeIds.includes(trial.node.id),
  );
  return {
    Cause: 'placement',
    Blocked: fitting === 0,
    Message: isStale ? `has an outdated spec, which ${fits}` : fits,
    Nodes: judged.map(({ trial: { node }, problems }) => ({
      ID: node.id,
      Name: nodeName(node),
      Problems: problems.map(({ Verdict, Detail }) => ({ Verdict, Detail })),
    })),
    Changes: fitting === 0 ? suggestChanges(withData, !isStale) : [],
  };
}
