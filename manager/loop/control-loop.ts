import { TaskGroup } from '../../common/run/task-group.ts';
import { LeaderTerm } from './leader-term.ts';
import type { LoopPorts } from './ports.ts';

/**
 * The reconciliation loop that runs all deciders (controllers) while this manager is the leader. It
 * is level-triggered, with a deduplicating work queue and a slow periodic resync. Deciders see the
 * store plus the change sets in flight, so the loop does not wait for commits.
 */
export class ControlLoop {
  readonly #ports: LoopPorts;

  constructor(ports: LoopPorts) {
    this.#ports = ports;
  }

  /**
   * Runs the controllers for one Raft term until `signal` aborts. Change sets still in flight are
   * then fenced by their term. No state carries over from earlier terms: all is read from the
   * store.
   * @throws whatever a decider throws, which is a bug.
   */
  async lead(term: number, signal: AbortSignal): Promise<void> {
    await using group = new TaskGroup(signal);
    const leadership = new LeaderTerm(this.#ports, { term, group });
    try {
      group.spawn('control loop', (inner) => leadership.run(inner));
      await group.settle();
    } finally {
      leadership.close();
    }
  }
}
