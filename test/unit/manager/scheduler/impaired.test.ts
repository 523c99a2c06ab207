import { expect, test } from 'vitest';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import { ReplicatedDecider } from '../../../../manager/orchestrator/replicated/replicated.ts';
import { Scheduler } from '../../../../manager/scheduler/scheduler.ts';
import { Impairment } from '../../../../proto/gen/objects.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';

test.each([
  ['diskStalled engineSlow unimpaired', {}, 'n3 n3 n3'],
  ['diskStalled engineSlow unimpaired', { spread: 'node.labels.zone' }, 'n3 n3 n3'],
  ['engineStalled diskSlow unimpaired', { max: '2' }, 'n2 n3 n3'],
  ['diskSlow engineSlow daemonSlow', {}, 'n1 n2 n3'],
  ['diskStalled', {}, 'n1 n1 n1'],
])('tasks go to the healthiest nodes that fit: %s %j', (impairments, words, expected) => {
  const rig = new DeciderRig();
  for (const [at, name] of impairments.split(' ').entries())
    rig.node(`n${at + 1}`, {
      spec: { labels: new Map([['zone', name]]) },
      description: { impairment: Impairment[name] },
    });
  rig.service('web', parseServiceSpec(new Map(Object.entries({ replicas: '3', ...words }))));
  rig.converge([new ReplicatedDecider(), new Allocator(), new Scheduler()]);
  const nodes = rig.tasks('web').map(({ nodeId }) => nodeId);
  expect(nodes.toSorted().join(' ')).toBe(expected);
});
