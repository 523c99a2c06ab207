import { runSteps } from '../../../common/pure/steps.ts';
import { ProblemList } from '../../../manager/reports/problems/problem-list.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { HomesRig } from './homes-rig.ts';

/** Three nodes with all deciders, and their list of problems. */
export class ProblemsRig extends HomesRig {
  list = new ProblemList();

  create(name, options) {
    super.create(name, { mounts: [], ...options });
  }

  change(name, options) {
    return super.change(name, { mounts: [], ...options });
  }

  all(sources = {}) {
    return runSteps(this.steps(sources));
  }

  steps(sources = {}) {
    const { view, wallMs: nowMs } = this.fixture;
    const usual = {
      hasLeader: true,
      isReachable: () => true,
      nodeId: 'n1',
      warnings: [],
      certificates: [],
    };
    return this.list.compute({ view, nowMs, ...usual, ...sources }, { suggests: true });
  }

  kinds(sources = {}) {
    return this.all(sources).map(({ Kind, Subject }) => `${Kind} ${Subject.Name}`.trim());
  }

  /** Ends the service's newest task. */
  end(name, state = TaskState.failed) {
    this.report(this.live(name), state, state === TaskState.failed ? 'exit 1' : '');
    this.run();
  }

  /** Collects the problems that appear after any change of the store. */
  record() {
    const seen = new Set();
    const watcher = this.fixture.store.watch(undefined, () => {
      while (watcher.take().kind === 'events');
      for (const { Cause } of this.all()) seen.add(Cause);
    });
    return seen;
  }
}
