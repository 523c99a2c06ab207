import type { RequestContext } from '../../common/ports/api-call.ts';
import type { TaskContainer, TaskContainerApi } from '../../proto/ports/task-container-api.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { asId } from '../../common/pure/ids.ts';
import { ComposeLabel } from '../../common/pure/labels/labels.ts';
import { TaskState, taskStateName } from '../../proto/gen/objects.ts';
import { accessReason } from '../reports/timeline/reasons.ts';
import { nodeNameOf } from '../specs/nodes/names.ts';
import { shownSlot } from '../specs/services/job.ts';
import { taskName as shortName } from '../specs/tasks/task-name.ts';
import type { TaskRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { serviceNamed } from '../controlapi/services/service.ts';
import { submitAnyway, type SubmitParts } from '../proposer/submit.ts';
import { taskView } from '../controlapi/tasks/task-view.ts';
import { taskName } from '../controlapi/tasks/task.ts';
import { isUp, shownState } from '../store/task-state.ts';
import { awaitsRestart } from '../specs/tasks/exits.ts';
import { isKeptStopped } from '../stacks/rules/stopped.ts';
import type { StackScope } from '../../common/pure/access/stack-scope.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { viewFor } from './scope/scoped-view.ts';
import { usesForeign } from './stack-tokens/references.ts';
import { isDown } from '../store/node-status.ts';

/** Finds the containers of tasks by the names that users type, and records who uses them. */
export class TaskContainers implements TaskContainerApi {
  readonly #parts: SubmitParts;

  constructor(parts: SubmitParts) {
    this.#parts = parts;
  }

  find(ref: string, scope?: StackScope): TaskContainer | undefined {
    const view = viewFor(this.#parts.proposer.view, { scope });
    const found = ref.includes('.') ? findByName(view, ref) : findById(view, ref);
    return found ?? findByContainerName(view, ref);
  }

  firstRunning(ref: string): TaskContainer | undefined {
    const { view } = this.#parts.proposer;
    const service = serviceNamed(view, ref) ?? view.service(asId<'service'>(ref));
    if (service === undefined) return undefined;
    const [first] = view
      .tasksOfService(service.id)
      .filter((task) => isUp(task) && isLive(view, task))
      .filter((task) => task.desiredState <= TaskState.complete)
      .toSorted((a, b) => a.slot - b.slot || (a.id < b.id ? -1 : 1));
    if (first !== undefined) return containerOf(view, first);
    const { name } = service.current.spec;
    throw new ShoalError(
      'conflict',
      `service ${name} has no running task; "shoal explain ${name}" says why`,
    );
  }

  ofTask(taskId: string, scope?: StackScope): TaskContainer | undefined {
    const view = viewFor(this.#parts.proposer.view, { scope });
    const task = view.task(asId<'task'>(taskId));
    return task && containerOf(view, task);
  }

  specToEnter({ scope }: RequestContext, taskId: string): ServiceSpec | undefined {
    const { view } = this.#parts.proposer;
    const spec = viewFor(view, { scope }).task(asId(taskId))?.revision.spec;
    if (spec && scope && usesForeign(view, scope, spec))
      throw new ShoalError(
        'permissionDenied',
        `this task of ${spec.name} uses a network, secret, config or volume from outside the token's stacks: entering it needs a token with a --grant for that`,
      );
    return spec;
  }

  /** The change set is empty: the timeline keeps its actor and reason. */
  recordAccess(context: RequestContext, serviceId: string, text: string): Promise<void> {
    const reason = accessReason(serviceId, text);
    const change = { reason, reads: [], claims: [], ops: [], result: undefined };
    return submitAnyway(this.#parts, context, () => change);
  }
}

function findById(view: StoreView, ref: string): TaskContainer | undefined {
  if (!/^[0-9a-f]{12,64}$/.test(ref)) return undefined;
  for (const task of view.tasks())
    if (task.containerId.startsWith(ref)) return containerOf(view, task);
  return undefined;
}

function findByName(view: StoreView, ref: string): TaskContainer | undefined {
  const named = view.task(asId<'task'>(ref.slice(ref.lastIndexOf('.') + 1)));
  if (named !== undefined && taskName(named) === ref) return containerOf(view, named);
  // A node's name may contain dots, and a service's name cannot.
  const name = ref.slice(0, ref.indexOf('.'));
  const slot = ref.slice(ref.indexOf('.') + 1);
  const service = serviceNamed(view, name);
  if (service === undefined) return undefined;
  const tasks = view.tasksOfService(service.id).filter((task) => isInSlot(view, task, slot));
  const best = bestOf(view, tasks);
  if (best === undefined)
    throw new ShoalError('notFound', `No such container: ${ref}: service ${name} has no such task`);
  if (best.slot === 0 && tasks.some((task) => task.nodeId !== best.nodeId && isLive(view, task)))
    throw new ShoalError('invalidArgument', `several nodes are named ${slot}: use the node's id`);
  return containerOf(view, best);
}

/** Finds the best task of the service whose `shoal.container-name` is `ref`. */
function findByContainerName(view: StoreView, ref: string): TaskContainer | undefined {
  const specs = view
    .services()
    .map(({ current }) => current)
    .filter(({ spec }) => spec.behaviours.get(ComposeLabel.containerName) === ref);
  if (specs.length > 1) {
    const names = specs.map(({ spec }) => `${spec.name}.1`).toSorted();
    const message = `several services have the container name ${ref}: use ${names.join(' or ')}`;
    throw new ShoalError('invalidArgument', message);
  }
  const tasks = specs.flatMap(({ serviceId }) => view.tasksOfService(serviceId));
  const best = bestOf(view, tasks);
  return best && containerOf(view, best);
}

function bestOf(view: StoreView, tasks: readonly TaskRow[]): TaskRow | undefined {
  return tasks.toSorted((a, b) => rank(view, b) - rank(view, a) || b.rowVersion - a.rowVersion)[0];
}

function isInSlot(view: StoreView, task: TaskRow, slot: string): boolean {
  const number = shownSlot(task);
  if (task.slot !== 0 && String(number) === slot) return true;
  if (number !== 0 || task.nodeId === '') return false;
  return task.nodeId === slot || nodeNameOf(view, task.nodeId) === slot;
}

/** A slot means its running task. Without one it means the last that had a container, whose logs say why it ended. */
function rank(view: StoreView, task: TaskRow): number {
  if (task.containerId === '' || !isLive(view, task)) return 0;
  if (isUp(task)) return 4;
  if (shownState(task) === TaskState.starting) return 3;
  return task.reportedState > TaskState.running ? 2 : 1;
}

function isLive(view: StoreView, task: TaskRow): boolean {
  return !isDown(view.node(task.nodeId));
}

function containerOf(view: StoreView, task: TaskRow): TaskContainer {
  const { status, spec } = taskView(task, view);
  const { state, error, containerId } = status;
  return {
    taskId: task.id,
    serviceId: task.serviceId,
    name: shortName(view, task),
    fullName: taskName(task),
    containerId,
    nodeId: task.nodeId,
    nodeName: nodeNameOf(view, task.nodeId),
    isNodeDown: task.nodeId !== '' && !isLive(view, task),
    isRunning:
      containerId !== '' &&
      !awaitsRestart(task) &&
      (state === TaskState.starting || state === TaskState.running),
    isKept: isKeptStopped(view, task),
    stateText: `${taskStateName(state)}${error === '' ? '' : ` (${error})`}`,
    tty: spec.container?.tty === true,
  };
}
