import { expect, test } from 'vitest';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import { ReplicatedDecider } from '../../../../manager/orchestrator/replicated/replicated.ts';
import { Scheduler } from '../../../../manager/scheduler/scheduler.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';

test('another node that does not fit costs one write, however many tasks wait', () => {
  const rig = new DeciderRig();
  const words = { replicas: '20', constraints: 'node.labels.nowhere==true' };
  rig.node('n1');
  rig.service('web', parseServiceSpec(new Map(Object.entries(words))));
  rig.converge([new ReplicatedDecider(), new Allocator(), new Scheduler()]);
  rig.node('n2');
  expect(rig.settle(new Scheduler(), 'service/web').flatMap(({ ops }) => ops)).toHaveLength(1);
});
