import type { RequestContext } from '../../common/ports/api-call.ts';
import type { StackScope } from '../../common/pure/access/stack-scope.ts';
import type { ServiceSpec } from '../gen/specs.ts';

/** A task, as the container routes need it. */
export interface TaskContainer {
  readonly taskId: string;
  readonly serviceId: string;
  /** `web.3`, or `web.NODE` for a global service. */
  readonly name: string;
  /** The container's name, which ends with the task id. */
  readonly fullName: string;
  /** Empty until the node has created the container. */
  readonly containerId: string;
  readonly nodeId: string;
  readonly nodeName: string;
  readonly isNodeDown: boolean;
  /** True also while the task waits for its health check. */
  readonly isRunning: boolean;
  /** Its service is stopped, and will start this container again. */
  readonly isKept: boolean;
  /** The task's state and its error, if it has one. */
  readonly stateText: string;
  readonly tty: boolean;
}

/** Finds the containers of tasks. Lookups read this manager's own state, so they need no leader. With a `scope`, they find only its tasks. */
export interface TaskContainerApi {
  /**
   * Resolves `SERVICE.SLOT`, `SERVICE.NODE`, a container's full name, or at least 12 digits of its id.
   * @returns undefined if `ref` names no service and no task's container
   * @throws ShoalError `notFound` if the service has no such task, `invalidArgument` if `ref` is ambiguous
   */
  find(ref: string, scope?: StackScope): TaskContainer | undefined;
  /**
   * The running task with the lowest slot, of the service with this name or id.
   * @returns undefined if there is no such service
   * @throws ShoalError `conflict` if no task runs
   */
  firstRunning(service: string): TaskContainer | undefined;
  ofTask(taskId: string, scope?: StackScope): TaskContainer | undefined;
  /**
   * The spec from which the task was created, for a caller who wants to run a command in it.
   * @throws ShoalError `permissionDenied` if the task reaches something that a stack token may not
   */
  specToEnter(context: RequestContext, taskId: string): ServiceSpec | undefined;
  /** Adds `text` to the timeline of the service, under the caller's name. */
  recordAccess(context: RequestContext, serviceId: string, text: string): Promise<void>;
}
