import type { ApiRole } from '../../../common/pure/access/api-roles.ts';
import type { Route } from '../call.ts';

/** The name of the stream handler that serves these operations. See `proto/containers.proto`. */
export const containerStreamName = 'task-container';

export interface ContainerOperation {
  readonly method: Route['method'];
  readonly path: `/${'containers' | 'exec'}/:id/${string}`;
  readonly role: ApiRole;
  /** The operation also works on the container of a task that has ended. */
  readonly worksOnEnded?: true;
  /** The stream carries the request's body. */
  readonly hasBody?: true;
  /** A successful response is relayed as it arrives. */
  readonly isStreamed?: true;
}

export type OperationName =
  | 'inspect'
  | 'logs'
  | 'stats'
  | 'top'
  | 'kill'
  | 'attach'
  | 'resize'
  | 'statPath'
  | 'copyOut'
  | 'copyIn'
  | 'execCreate'
  | 'execStart'
  | 'execResize'
  | 'execInspect';

/** The Engine API routes that reach a task on any node. A node serves no others. The keys travel between nodes: never rename one. */
export const containerOperations: Readonly<Record<OperationName, ContainerOperation>> = {
  // Below admin, the response has only the three fields that `docker logs` needs.
  inspect: { method: 'GET', path: '/containers/:id/json', role: 'monitor', worksOnEnded: true },
  logs: {
    method: 'GET',
    path: '/containers/:id/logs',
    role: 'read-only',
    worksOnEnded: true,
    isStreamed: true,
  },
  stats: { method: 'GET', path: '/containers/:id/stats', role: 'monitor', isStreamed: true },
  top: { method: 'GET', path: '/containers/:id/top', role: 'admin' },
  kill: { method: 'POST', path: '/containers/:id/kill', role: 'admin' },
  // Only the route that starts a one-off uses it.
  attach: { method: 'POST', path: '/containers/:id/attach', role: 'admin' },
  resize: { method: 'POST', path: '/containers/:id/resize', role: 'admin' },
  statPath: { method: 'HEAD', path: '/containers/:id/archive', role: 'admin', worksOnEnded: true },
  copyOut: {
    method: 'GET',
    path: '/containers/:id/archive',
    role: 'admin',
    worksOnEnded: true,
    isStreamed: true,
  },
  copyIn: { method: 'PUT', path: '/containers/:id/archive', role: 'admin', hasBody: true },
  execCreate: { method: 'POST', path: '/containers/:id/exec', role: 'admin', hasBody: true },
  execStart: { method: 'POST', path: '/exec/:id/start', role: 'admin' },
  execResize: { method: 'POST', path: '/exec/:id/resize', role: 'admin' },
  execInspect: { method: 'GET', path: '/exec/:id/json', role: 'admin', worksOnEnded: true },
};

export function isOperationName(name: string): name is OperationName {
  return Object.hasOwn(containerOperations, name);
}

export function isOnExec(name: OperationName): boolean {
  return containerOperations[name].path.startsWith('/exec/');
}
