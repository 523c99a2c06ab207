import type { TaskContainer, TaskContainerApi } from '../../../proto/ports/task-container-api.ts';
import { attempt, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { StackScope } from '../../../common/pure/access/stack-scope.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import type { Call } from '../call.ts';
import { readEngine } from '../engine-calls.ts';
import type { ApiParts } from '../parts.ts';
import { splitExecId } from './exec-id.ts';
import { containerOperations, isOnExec, type OperationName } from './operations.ts';

/** The task that a request is for. */
export interface Resolved {
  readonly container: TaskContainer;
  /** The engine's id of the container or of the exec. */
  readonly id: string;
  /** True if the local engine knows the task's container by the name in the request. */
  readonly isLocal: boolean;
}

/**
 * Finds the task that the request's `:id` names. Returns undefined on a worker, and for anything
 * that belongs to the local engine. Only a name that could mean a task costs a request to the engine.
 *
 * @throws ShoalError `notFound` for a slot that does not exist
 */
export async function resolveTask(
  parts: ApiParts,
  call: Call,
  operation: OperationName,
): Promise<Resolved | undefined> {
  const ref = call.params['id'] ?? '';
  const { controlAvailable, nodeId } = parts.control.facts();
  const containers = controlAvailable ? containersOf(parts) : undefined;
  if (containers === undefined) return undefined;
  const { scope } = call.caller;
  if (scope !== undefined) return resolveInScope(containers, scope, ref, operation);
  if (isOnExec(operation)) return resolveExec(containers, ref);
  let container: TaskContainer | undefined;
  try {
    container = containers.find(ref);
  } catch (error) {
    // No task has this name, so the request may wait for a slow engine.
    if (await isLocalContainer(parts, call, ref).catch(() => true)) return undefined;
    throw error;
  }
  if (container === undefined) return undefined;
  const { fullName, containerId: id } = container;
  const isLocal = container.nodeId === nodeId && (ref === fullName || id.startsWith(ref));
  if (!isLocal && (await isLocalContainer(parts, call, ref))) return undefined;
  return { container, id, isLocal };
}

/** @throws ShoalError that says why the task's node cannot do the operation */
export function requireReachable(
  { container }: Pick<Resolved, 'container'>,
  operation: OperationName,
  ref: string,
): void {
  const { name, nodeName, containerId, stateText } = container;
  if (container.isNodeDown)
    throw new ShoalError('unavailable', `task ${name} is on node ${nodeName}, which is down`);
  if (container.isRunning || (containerId !== '' && containerOperations[operation].worksOnEnded))
    return;
  if (container.isKept && operation === 'copyIn') return;
  // After a 404, `docker inspect` goes on to show the task of that name.
  const code = containerId === '' && ref === container.fullName ? 'notFound' : 'conflict';
  throw new ShoalError(code, `task ${name} is not running: its state is ${stateText}`);
}

function containersOf({ control }: ApiParts): TaskContainerApi | undefined {
  const cluster = attempt(() => control.cluster());
  return isShoalError(cluster) ? undefined : cluster.containers;
}

/** A stack token never reaches the local engine, so that engine's containers have no say. */
function resolveInScope(
  containers: TaskContainerApi,
  scope: StackScope,
  ref: string,
  operation: OperationName,
): Resolved {
  if (isOnExec(operation)) {
    const exec = resolveExec(containers, ref, scope);
    if (exec === undefined) throw new ShoalError('notFound', `No such exec instance: ${ref}`);
    return exec;
  }
  const container = containers.find(ref, scope);
  if (container === undefined) throw new ShoalError('notFound', `No such container: ${ref}`);
  return { container, id: container.containerId, isLocal: false };
}

function resolveExec(
  containers: TaskContainerApi,
  ref: string,
  scope?: StackScope,
): Resolved | undefined {
  const ids = splitExecId(ref);
  const container = ids && containers.ofTask(ids.taskId, scope);
  return ids && container && { container, id: ids.engineId, isLocal: false };
}

/**
 * A manager whose engine is down still reaches the tasks of other nodes. One whose engine hangs does
 * not, because the name may belong to a running local container.
 */
async function isLocalContainer(
  { engine, clock }: ApiParts,
  call: Call,
  ref: string,
): Promise<boolean> {
  const path = `/containers/${encodeURIComponent(ref)}/json`;
  const deadline = { clock, durationMs: limits.streamOpenMs, signal: call.request.signal };
  try {
    return await withStallLimit(deadline, async (signal) => {
      const { status } = await readEngine(engine, path, signal);
      return status !== 404;
    });
  } catch (cause) {
    if (isShoalError(cause, 'engineUnavailable')) return false;
    if (!isShoalError(cause, 'timeout')) throw cause;
    const message = 'the Docker Engine of this manager does not respond: use another manager';
    throw new ShoalError('engineUnavailable', message, { cause });
  }
}
