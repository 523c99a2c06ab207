import { expect, test } from 'vitest';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import { explainService } from '../../../../manager/reports/explain/explain-service.ts';
import { GlobalDecider } from '../../../../manager/orchestrator/global/global.ts';
import { ReplicatedDecider } from '../../../../manager/orchestrator/replicated/replicated.ts';
import { Scheduler } from '../../../../manager/scheduler/scheduler.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';

/** Schedules a service on three nodes in three zones. The disk of n1 is nearly full. */
function scheduled(words) {
  const rig = new DeciderRig();
  for (const id of ['n1', 'n2', 'n3'])
    rig.node(id, {
      spec: { labels: new Map([['zone', id]]) },
      description: { diskNearlyFull: id === 'n1' },
    });
  rig.service('web', parseServiceSpec(new Map(Object.entries({ replicas: '4', ...words }))));
  rig.converge([new ReplicatedDecider(), new GlobalDecider(), new Allocator(), new Scheduler()]);
  const nodes = rig.tasks('web').map(({ nodeId }) => nodeId);
  return {
    nodes: nodes.toSorted().join(' '),
    notes: explainService(rig.view, rig.view.service('web'), 0).Notes,
  };
}

test.each([
  [{}, 'n2 n2 n3 n3'],
  [{ spread: 'node.labels.zone' }, 'n2 n2 n3 n3'],
  [{ replicas: '3', max: '1' }, 'n1 n2 n3'],
  [{ replicas: '3', max: '1', spread: 'node.labels.zone' }, 'n1 n2 n3'],
  [{ constraints: 'node.labels.zone==n1' }, 'n1 n1 n1 n1'],
])('a nearly full node gets only the tasks that fit nowhere else: %j', (words, nodes) => {
  const note =
    'the disk is nearly full on n1: a new task goes there only if it can run nowhere else';
  expect(scheduled(words)).toEqual({ nodes, notes: [note] });
});

test('a global service runs there', () => {
  expect(scheduled({ mode: 'global' })).toEqual({ nodes: 'n1 n2 n3', notes: [] });
});
