import type { ApiRole } from '../../common/pure/access/api-roles.ts';
import type { RequestContext } from '../../proto/ports/cluster-api.ts';
import type { Caller, Request, Response } from './http.ts';
import { deadlines } from '../deadlines.ts';

/** An API request with its routing results, as a route handler receives it. */
export interface Call {
  readonly request: Request;
  readonly caller: Caller;
  /** The decoded path parameters, by their names in the route. */
  readonly params: Readonly<Record<string, string>>;
  /** The minor API version of the response: 41 for 1.41. */
  readonly minor: number;
  /**
   * The context for calls to the cluster and the node. Its signal aborts when the client
   * disconnects or the route's deadline passes.
   */
  readonly context: RequestContext;
}

/**
 * Handles an API request. Returning undefined passes the request through to the engine, which is
 * allowed only while the body is unread.
 */
export type RouteHandler = (call: Call) => Promise<Response | undefined>;

export interface Route {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE';
  /** The path pattern, such as `/services/:id`. `**:name` matches several segments. */
  readonly path: string;
  /** The lowest role that may call the route. Whatever passes through to the engine needs `admin` regardless. */
  readonly role: ApiRole;
  readonly handle: RouteHandler;
  /**
   * Time limit until the response starts, in milliseconds. Undefined: as long as the client waits.
   * With any number, `Infinity` included, interim responses keep Shoal's CLI waiting.
   */
  readonly deadlineMs: number | undefined;
}

/** A route that must begin its response within the usual time of an API request. */
export function timedRoute(
  method: Route['method'],
  path: string,
  role: ApiRole,
  handle: RouteHandler,
): Route {
  return { method, path, role, handle, deadlineMs: deadlines.apiRequestMs };
}

/** A route that may take as long as its client waits. */
export function untimedRoute(
  method: Route['method'],
  path: string,
  role: ApiRole,
  handle: RouteHandler,
): Route {
  return { method, path, role, handle, deadlineMs: undefined };
}
