// What a manager does for the client of a one-off: it reports the status, starts the task, and renews the lease.
import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import type { OneOff } from '../../../proto/gen/specs.ts';
import type { OneOffStatus } from '../../../proto/http/one-offs.ts';
import { putJob, readJob } from '../../orchestrator/job/runs.ts';
import { putDesired, readDesired } from '../../orchestrator/slot/drafts.ts';
import { submitAnyway, type Change, type SubmitParts } from '../../proposer/submit.ts';
import { deadlines } from '../../deadlines.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { reportedCode } from '../../specs/tasks/task-code.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isOver, isPlaced, taskError } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { findService, removeServiceChange } from '../../controlapi/services/service.ts';
import { taskName } from '../../controlapi/tasks/task.ts';
import { isDown } from '../../store/node-status.ts';

const reason = 'one-off progress';
const renewalMs = deadlines.oneOffLeaseMs / 4;
/** The pause between two looks at the store grows with the time since the last change. */
const pollMsMin = 5;
const pollMsMax = 200;

/** Yields each new status, and repeats it with every renewal, so that a dead connection fails. Ends the one-off with the request. */
export async function* followOneOff(
  parts: SubmitParts & { readonly clock: Clock },
  context: RequestContext,
  id: string,
  oneOff: OneOff,
): AsyncGenerator<OneOffStatus> {
  const { clock, proposer } = parts;
  let shown = '';
  let changedAtMs = clock.nowMs();
  let renewedAtMs = clock.nowMs();
  try {
    for (;;) {
      const status = statusOf(proposer.view, id);
      const isDue = clock.nowMs() - renewedAtMs >= renewalMs;
      if (isDue || JSON.stringify(status) !== shown) {
        [shown, changedAtMs] = [JSON.stringify(status), clock.nowMs()];
        yield status;
      }
      if (isDue) {
        renewedAtMs = clock.nowMs();
        await attempt(
          submitAnyway(parts, context, (view) => renewal(view, id)),
          'unavailable',
        );
      }
      const pauseMs = Math.ceil((clock.nowMs() - changedAtMs) / 20);
      await clock.sleep(Math.min(pollMsMax, Math.max(pollMsMin, pauseMs)), context.signal);
    }
  } finally {
    const isKept = !oneOff.isRemoved && statusOf(proposer.view, id).State === 'ended';
    const lasting = { ...context, signal: new AbortController().signal };
    if (oneOff.isAttached && !isKept)
      await attempt(submitAnyway(parts, lasting, (view) => removeServiceChange(view, id)));
  }
}

/**
 * A renewal is repeated, and the lease stands in for a removal.
 * @param final the code of a manager that has stopped, as after a demotion, and whose store no longer changes
 */
async function attempt(write: Promise<void>, final?: 'unavailable'): Promise<void> {
  try {
    await write;
  } catch (error) {
    if (!isShoalError(error) || error.code === final) throw error;
  }
}

/** Raises the version of the job's state, which `OneOffDecider` watches. */
function renewal(view: StoreView, id: string): Change<void> {
  const service = findService(view, id);
  const ops = service.job === undefined ? [] : [putJob(service, service.job)];
  return {
    reason,
    reads: readJob(service),
    claims: [],
    ops,
    result: undefined,
    needsFreshView: true,
  };
}

/** @throws ShoalError `conflict` unless the task is a one-off's that waits for its client */
export function startChange(view: StoreView, taskId: string): Change<void> {
  const task = view.task(asId<'task'>(taskId));
  if (task?.revision.spec.oneOff === undefined || task.desiredState !== TaskState.ready)
    throw new ShoalError('conflict', 'the task is no one-off that waits for its start');
  const ops = [putDesired(task, { state: TaskState.running })];
  return { reason, reads: [readDesired(task)], claims: [], ops, result: undefined };
}

function statusOf(view: StoreView, id: string): OneOffStatus {
  const [task] = view.tasksOfService(asId<'service'>(id));
  if (task !== undefined)
    return { ...stateOf(view, task), TaskID: task.id, Container: taskName(task) };
  return view.service(asId<'service'>(id)) === undefined
    ? { State: 'ended', Message: 'it was removed' }
    : { State: 'waiting', Message: '' };
}

function stateOf(view: StoreView, task: TaskRow): OneOffStatus {
  const { reportedState: state, exitCode } = task;
  const hasExited = reportedCode(task) === 'exited' || task.errorCode === 'not-runnable';
  if (state === TaskState.complete || hasExited)
    return { State: 'ended', Message: '', ExitCode: exitCode };
  const Message = taskError(task, view);
  if (isOver(task)) {
    return { State: 'ended', Message: Message || 'a command has stopped it: see "shoal timeline"' };
  }
  if (isPlaced(task) && isDown(view.node(task.nodeId)))
    return { State: 'ended', Message: `its node ${nodeNameOf(view, task.nodeId)} is down` };
  if (state < TaskState.ready)
    return {
      State: 'waiting',
      Message: Message || (state > TaskState.assigned ? task.message : ''),
    };
  if (state > TaskState.starting) return { State: 'started', Message: '' };
  return { State: task.desiredState === TaskState.ready ? 'created' : 'waiting', Message: '' };
}
