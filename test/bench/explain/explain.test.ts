/**
 * The time of `shoal explain` on a manager, up to the JSON text, when a task fits on none of 500 nodes.
 * `SHOAL_BENCH=full` measures; results are in docs/development/benchmarks.md.
 */
import { expect, it } from 'vitest';

import { Allocator } from '../../../manager/allocator/allocator.ts';
import { ReplicatedDecider } from '../../../manager/orchestrator/replicated/replicated.ts';
import { explainService } from '../../../manager/reports/explain/explain-service.ts';
import { Scheduler } from '../../../manager/scheduler/scheduler.ts';
import { DeciderRig } from '../../lib/deciders/decider-rig.ts';
import { parseServiceSpec } from '../../lib/deciders/decider-words.ts';

const [nodes, rounds] = process.env['SHOAL_BENCH'] === 'full' ? [500, 11] : [20, 2];
const specOf = (options) => parseServiceSpec(new Map(Object.entries(options)));

it('explains a task that fits on no node', () => {
  const rig = new DeciderRig();
  for (let index = 0; index < nodes; index += 1) rig.node(`n${index}`);
  for (let index = 0; index < 20; index += 1)
    rig.service(`other${index}`, specOf({ replicas: nodes, memory: 40, cpus: 0.1 }));
  const constraints = 'node.labels.disk==ssd';
  rig.service('web', specOf({ replicas: 100, memory: 512, cpus: 3, constraints }));
  rig.converge([new ReplicatedDecider(), new Allocator(), new Scheduler()]);
  const times = Array.from({ length: rounds }, () => {
    const startMs = performance.now();
    const text = JSON.stringify(explainService(rig.view, rig.view.service('web'), 0));
    const tookMs = performance.now() - startMs;
    expect(text).toContain(`fits on 0 of ${nodes} nodes`);
    expect(text).toContain('lower the memory reservation to 224MiB');
    return Math.round(tookMs);
  });
  const median = times.toSorted((left, right) => left - right)[rounds >> 1];
  console.log(`explain on ${nodes} nodes: first ${times[0]} ms, median ${median} ms`);
});
