// Runs jobs through random histories of reports, node failures, updates and passing time. New decider objects take every step, as after a
// change of leader.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { systemCalendar } from '../../../../common/platform/calendar.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { CronDecider } from '../../../../manager/orchestrator/job/cron.ts';
import { hasJobCompleted, latestRun } from '../../../../manager/specs/services/job.ts';
import { isActiveRun } from '../../../../manager/store/job.ts';
import type { ServiceRow } from '../../../../manager/store/rows.ts';
import { isLive, isPlaced, isTerminal } from '../../../../manager/store/task-state.ts';
import { JobRunState, NodeState, TaskState } from '../../../../proto/gen/objects.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';
import { isLongRun } from '../../../lib/long-run.ts';
import { allDeciders } from '../../../lib/manager/loop-bench.ts';

const runs = { numRuns: isLongRun ? 500 : 80 };
const nodeIds = ['n1', 'n2', 'n3'];
const minuteMs = 60_000;

const small = fc.nat({ max: 30 });
const step = fc.oneof(
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('decide' as const), at: small }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('converge' as const) }) },
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant('report' as const),
      at: small,
      state: fc.constantFrom(TaskState.running, TaskState.complete, TaskState.failed),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('node' as const), at: small }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('update' as const) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('wait' as const), ms: fc.nat(150_000) }) },
);
const history = fc.array(step, { minLength: 20, maxLength: 60 });
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

const job = fc.record({
  mode: fc.constantFrom('replicated-job', 'global-job'),
  replicas: fc.integer({ min: 1, max: 5 }),
  concurrent: fc.integer({ min: 1, max: 3 }),
  attempts: fc.nat(2),
});

function deciders() {
  return [...allDeciders(), new CronDecider(systemCalendar)];
}

function newRig(options: object): DeciderRig {
  const rig = new DeciderRig();
  for (const id of nodeIds) rig.node(id);
  const words = Object.entries(options).map(([name, value]) => [name, String(value)] as const);
  rig.service('job', parseServiceSpec(new Map(words)));
  return rig;
}

function serviceOf(rig: DeciderRig): ServiceRow {
  const service = rig.view.service(asId('job'));
  if (service === undefined) throw new Error('the job is gone');
  return service;
}

function perform(rig: DeciderRig, next: Step): void {
  if (next.kind === 'converge') rig.converge(deciders());
  else if (next.kind === 'wait') rig.advance(next.ms);
  else if (next.kind === 'update') rig.update('job', serviceOf(rig).current.spec);
  else if (next.kind === 'node') {
    const id = nodeIds[next.at % nodeIds.length] ?? '';
    const isDown = rig.view.node(asId(id))?.status.state === NodeState.nodeDown;
    rig.nodeState(id, isDown ? NodeState.nodeReady : NodeState.nodeDown);
  } else if (next.kind === 'report') {
    const open = rig.tasks('job').filter((task) => isPlaced(task) && !isTerminal(task));
    const task = open[next.at % open.length];
    if (task !== undefined && task.desiredState !== TaskState.ready) rig.report(task, next.state);
  } else {
    const all = deciders();
    const decider = all[next.at % all.length];
    if (decider === undefined) return;
    // A budget of one row per call forces every decision to be split across calls.
    for (const key of [...decider.allKeys(rig.view)].flat())
      rig.apply(rig.ask(decider, key, 1).sets);
  }
}

/** Groups the tasks of one job run by slot. */
function slotsOf(rig: DeciderRig, iteration: number) {
  const tasks = rig.tasks('job').filter((task) => task.jobIteration === iteration);
  return [...Map.groupBy(tasks, (task) => task.slot || task.nodeId).values()];
}

test('a job keeps to its limits, and its last run ends as its slots did', async () => {
  const property = fc.property(job, history, (options, steps) => {
    const rig = newRig(options);
    const isGlobal = options.mode === 'global-job';
    const total = isGlobal ? nodeIds.length : options.replicas;
    const lastSlots = () => slotsOf(rig, latestRun(serviceOf(rig))?.iteration ?? -1);
    for (const next of steps) {
      perform(rig, next);
      const slots = lastSlots();
      const live = slots.map((tasks) => tasks.filter(isLive).length);
      expect(Math.max(0, ...live)).toBeLessThanOrEqual(1);
      expect(slots.length).toBeLessThanOrEqual(total);
      if (!isGlobal) expect(live.filter(Boolean).length).toBeLessThanOrEqual(options.concurrent);
      const attempts = Math.max(0, ...slots.map((tasks) => tasks.filter(isPlaced).length));
      if (options.attempts > 0) expect(attempts).toBeLessThanOrEqual(options.attempts + 1);
    }
    for (const id of nodeIds) rig.nodeState(id, NodeState.nodeReady);
    for (let round = 0; round < 8; round += 1) {
      rig.advance(2 * minuteMs);
      rig.converge(deciders());
      for (const task of rig.tasks('job').filter((one) => isPlaced(one) && !isTerminal(one))) {
        if (task.desiredState === TaskState.running) rig.report(task, TaskState.complete);
        else if (!isLive(task)) rig.report(task, TaskState.shutdown);
      }
    }
    const completed = lastSlots().filter((tasks) =>
      tasks.some((task) => task.reportedState === TaskState.complete),
    );
    const service = serviceOf(rig);
    expect(rig.tasks('job').filter(isLive)).toEqual([]);
    expect(lastSlots()).toHaveLength(total);
    expect(latestRun(service)?.state).not.toBe(JobRunState.runActive);
    if (options.attempts === 0) expect(completed).toHaveLength(total);
    if (hasJobCompleted(service)) expect(completed).toHaveLength(total);
    if (completed.length < total) expect(latestRun(service)?.state).toBe(JobRunState.runFailed);
    expect(new Set(rig.tasks('job').map((task) => task.jobIteration)).size).toBeLessThanOrEqual(5);
  });
  await fc.assert(property, runs);
});

test('a schedule fires once for a minute, never early, and leaves nothing due', async () => {
  const overlap = fc.constantFrom('skip', 'replace', 'allow');
  const property = fc.property(job, overlap, history, (options, policy, steps) => {
    const rig = newRig({ ...options, schedule: '* * * * *', overlap: policy });
    const minuteOf = (atMs: number) => Math.floor(atMs / minuteMs);
    let last = { iteration: -1, startedAtMs: rig.fixture.wallMs };
    for (const next of steps) {
      perform(rig, next);
      const { runs: kept = [], nextRunAtMs = 0 } = serviceOf(rig).job ?? {};
      for (const run of kept.filter(({ iteration }) => iteration > last.iteration)) {
        expect(run.iteration).toBe(last.iteration + 1);
        expect(run.scheduledAtMs % minuteMs).toBe(0);
        expect(run.scheduledAtMs).toBeLessThanOrEqual(run.startedAtMs);
        expect(minuteOf(run.scheduledAtMs)).toBeGreaterThan(minuteOf(last.startedAtMs));
        last = run;
      }
      const active = kept.filter(isActiveRun).length;
      if (policy !== 'allow') expect(active).toBeLessThanOrEqual(1);
      expect(kept.length - active).toBeLessThanOrEqual(5);
      if (next.kind === 'converge' && (policy !== 'skip' || active === 0))
        expect(minuteOf(nextRunAtMs)).toBe(minuteOf(rig.fixture.wallMs) + 1);
    }
  });
  await fc.assert(property, runs);
});
