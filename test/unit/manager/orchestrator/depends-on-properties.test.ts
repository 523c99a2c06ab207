// Runs the control loop on random stacks with failures, redeployments and changes of leader, and checks the start order.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { shownError } from '../../../../manager/orchestrator/slot/hold-reason.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { isLive, isPlaced, isTerminal } from '../../../../manager/store/task-state.ts';
import {
  JobRunState,
  newCluster,
  newClusterLifecycle,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import { parseCommand, parseServiceSpec } from '../../../lib/deciders/decider-words.ts';
import { holdReason } from '../../../lib/deciders/hold-reason.ts';
import { allDeciders, LoopBench } from '../../../lib/manager/loop-bench.ts';

const count = 4;
const member = fc.record({
  mode: fc.constantFrom('replicated', 'replicated', 'global', 'replicated-job'),
  order: fc.constantFrom('stop-first', 'start-first'),
  needs: fc.uniqueArray(fc.nat(count - 2)),
});
const step = fc.record({
  kind: fc.constantFrom('deploy', 'deploy', 'work', 'work', 'work', 'fail', 'wait', 'wait', 'lead'),
  at: fc.nat(count - 1),
});

/** Service `at` depends only on services with lower numbers, so there is no cycle. */
class Stack {
  bench = new LoopBench();
  rig = this.bench.rig;
  readonly #members;
  #serial = 0;

  constructor(members) {
    this.#members = members;
    this.rig.fixture.wallMs = this.bench.clock.wallMs();
    const value = newCluster({
      id: 'cluster',
      lifecycle: newClusterLifecycle({ level: newestLevel }),
    });
    this.rig.fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
    this.rig.node('n1');
    this.rig.node('n2');
    this.bench.lead();
  }

  tasks = (at) => this.rig.tasks(`s_${at}`);
  service = (at) => this.rig.view.service(`s_${at}`);
  isJob = (at) => this.#members[at].mode === 'replicated-job';
  needs = (at) => this.#members[at].needs.filter((other) => other < at);

  deploy(at) {
    const { mode, order } = this.#members[at];
    const depends = this.needs(at).map(
      (other) => `${other}${this.isJob(other) ? ':completed' : ''}`,
    );
    const line = `service stack=s replicas=2 mode=${mode} order=${order} delay=1s monitor=1s onfailure=continue`;
    const { options } = parseCommand(
      `${line} image=v${(this.#serial += 1)} depends=${depends.join()}`,
    );
    if (this.service(at) === undefined) this.rig.service(`s_${at}`, parseServiceSpec(options));
    else this.rig.update(`s_${at}`, parseServiceSpec(options));
  }

  work(at) {
    for (const task of this.tasks(at).filter((one) => isPlaced(one) && !isTerminal(one))) {
      if (!isLive(task)) this.rig.report(task, TaskState.shutdown);
      else if (task.desiredState === TaskState.running)
        this.rig.report(task, this.isJob(at) ? TaskState.complete : TaskState.running);
    }
  }

  fail(at) {
    for (const task of this.tasks(at).filter((one) => isPlaced(one) && isLive(one)))
      this.rig.report(task, TaskState.failed);
  }

  async lead() {
    await this.bench.stop();
    // A leader's clock starts from the last change in the store.
    this.rig.nodeSpec('n1', {});
    this.bench.controller = new AbortController();
    this.bench.lead();
  }

  async wait(_, ms = 3000) {
    await this.bench.clock.advance(ms);
    this.rig.fixture.wallMs = this.bench.clock.wallMs();
  }

  isMet(at) {
    if (this.isJob(at)) return this.service(at)?.job.runs.at(-1).state === JobRunState.runComplete;
    return this.tasks(at).some(isRunning);
  }

  /** Applies one random step to the stack, and checks the control loop's reaction. */
  async take({ kind, at }) {
    await this[kind](at);
    const before = this.#members.map((_, index) => this.tasks(index));
    for (let proposed = -1; proposed !== this.bench.proposer.sets.length;) {
      proposed = this.bench.proposer.sets.length;
      await this.wait(at, 100);
    }
    for (const [index, tasks] of before.entries()) this.#check(index, tasks);
    // No event was missed: deciders that look at everything find nothing to do.
    for (const decider of allDeciders().filter(({ name }) => /scheduler|update/.test(name))) {
      for (const key of [...decider.allKeys(this.rig.view)].flat())
        expect(this.rig.ask(decider, key).sets).toEqual([]);
    }
  }

  #check(at, before) {
    const unmet = this.needs(at).filter((other) => !this.isMet(other));
    const placedBefore = before.filter(isPlaced);
    for (const task of this.tasks(at)) {
      if (isPlaced(task) && !placedBefore.some(({ id }) => id === task.id)) {
        const isFirst = !placedBefore.some(({ revision }) => revision === task.revision);
        expect(unmet.filter((other) => isFirst || !this.isJob(other))).toEqual([]);
      }
      if (isPlaced(task) || !isLive(task)) continue;
      const reason = holdReason(this.rig.view, task, this.rig.fixture.wallMs);
      expect(reason).toMatch(/^waiting for /);
      expect(shownError(task, this.rig.view)).toContain(reason);
    }
    // While a dependency is not met, no slot loses its running task.
    for (const old of unmet.length > 0 ? before.filter(isRunning) : [])
      expect(this.tasks(at).some((task) => task.slot === old.slot && isRunning(task))).toBe(true);
  }
}

function isRunning(task) {
  return isLive(task) && task.reportedState === TaskState.running;
}

test('no task starts or is replaced before its dependencies are met, and in the end all run', async () => {
  const members = fc.array(member, { minLength: count, maxLength: count });
  await fc.assert(
    fc.property(members, fc.array(step, { minLength: 30, maxLength: 60 }), async (given, steps) => {
      const stack = new Stack(given);
      const all = given.map((_, at) => at);
      for (const one of steps) await stack.take(one);
      for (const at of all.filter((one) => stack.service(one) === undefined)) stack.deploy(at);
      const isDone = (at) =>
        stack.isMet(at) &&
        stack
          .tasks(at)
          .filter(isLive)
          .every((task) => isRunning(task) && task.revision === stack.service(at).current);
      for (let round = 0; round < 100 && !all.every(isDone); round += 1) {
        for (const at of all) await stack.take({ kind: 'work', at });
        await stack.take({ kind: 'wait', at: 0 });
      }
      expect(all.filter(isDone)).toEqual(all);
      await stack.bench.stop();
    }),
    { numRuns: 25 },
  );
});
