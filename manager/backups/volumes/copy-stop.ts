import { refused } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { deadlines } from '../../deadlines.ts';
import type { Write } from '../../leader/leader-writer.ts';
import { onVolumes, rulingOn, titlesOf } from '../../operations/ruling.ts';
import { putDesired, readDesired } from '../../orchestrator/slot/drafts.ts';
import { codedReason } from '../../reports/timeline/reasons.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isLive } from '../../store/task-state.ts';
import { tasksMounting } from '../../volumes/rules/users.ts';
import type { NodeJobParts } from '../repository/node-jobs.ts';

const pollMs = 1000;

interface CopyStop {
  readonly kind: 'backup' | 'restore';
  /** A `copyName`. */
  readonly name: string;
  readonly nodeId: string;
  /** Tries once. */
  readonly submit: (write: Write, signal: AbortSignal) => Promise<unknown>;
}

/**
 * Stops the tasks on a node's copy for `job`, which waits on the node until they have ended. The node keeps their
 * successors waiting only while the job runs, so a manager that dies leaves nothing stopped.
 */
export async function withTasksStopped<Result>(
  { proposer, clock }: NodeJobParts,
  { kind, name, nodeId, submit }: CopyStop,
  job: (signal: AbortSignal) => Promise<Result>,
  signal: AbortSignal,
): Promise<Result> {
  const { awaited } = rulingOn(proposer.view, onVolumes(proposer.view, kind, [volumeOfCopy(name)]));
  if (awaited.length > 0) throw refused(`it would interrupt ${titlesOf(awaited)}: try again later`);
  const node = proposer.view.node(asId<'node'>(nodeId));
  const isUsed = tasksMounting(proposer.view, name, nodeId).some(isLive);
  if (node?.spec.availability === NodeAvailability.pause && isUsed)
    throw refused(`node ${nodeName(node)} is paused, so a task that stops could not start again`);
  await using group = new TaskGroup(signal);
  group.spawn('stop tasks', async (inner) => {
    for (;;) {
      // A job that the node refuses at once stops nothing.
      await clock.sleep(pollMs, inner);
      const tasks = tasksMounting(proposer.view, name, nodeId).filter(
        (task) => isLive(task) && task.reportedState === TaskState.running,
      );
      const reason = codedReason(proposer.view, 'volume-copy-stop', { name, kind });
      const ops = tasks.map((task) => putDesired(task, { state: TaskState.shutdown }));
      if (ops.length > 0) await submit({ reason, reads: tasks.map(readDesired), ops }, inner);
    }
  });
  const error = (): Error => refused(`the tasks were stopped for too long for the ${kind}`);
  const durationMs = kind === 'backup' ? deadlines.backupStoppedMs : deadlines.backupRunMs;
  return await withDeadline({ clock, durationMs, signal, error }, job);
}
