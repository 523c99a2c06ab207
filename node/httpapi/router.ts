import { addRoute, createRouter, findRoute, type RouterContext } from 'rou3';

import { ShoalError, unlessThrown } from '../../common/pure/errors.ts';
import type { Route } from './call.ts';

/**
 * First path segments that never pass through to the engine, which may belong to a different swarm.
 */
const clusterRoots: ReadonlySet<string> = new Set([
  'configs',
  'nodes',
  'secrets',
  'services',
  'swarm',
  'tasks',
]);

interface Match {
  readonly route: Route;
  readonly params: Readonly<Record<string, string>>;
}

/** True if a path (without version prefix) belongs to the cluster, even if no route matches it. */
export function isClusterPath(path: string): boolean {
  const root = path.split('/').find((part) => part !== '' && part !== '.') ?? '';
  return clusterRoots.has(decoded(root)?.toLowerCase() ?? root);
}

/** Finds the route of a request. */
export class Router {
  readonly #routes: RouterContext<Route> = createRouter<Route>();

  constructor(routes: readonly Route[]) {
    for (const route of routes) addRoute(this.#routes, route.method, route.path, route);
  }

  /**
   * Matches a request to a route.
   * @param path without the version prefix, still percent-encoded
   * @throws ShoalError `invalidArgument` for an invalid percent escape
   */
  find(method: string, path: string): Match | undefined {
    const found = findRoute(this.#routes, method, path);
    if (found === undefined) return undefined;
    const params = Object.entries(found.params ?? {}).map(([name, value]): [string, string] => [
      name,
      decodePart(value),
    ]);
    return { route: found.data, params: Object.fromEntries(params) };
  }
}

function decodePart(part: string): string {
  const text = decoded(part);
  if (text !== undefined) return text;
  throw new ShoalError('invalidArgument', `invalid URL escape in ${JSON.stringify(part)}`);
}

function decoded(part: string): string | undefined {
  return unlessThrown(() => decodeURIComponent(part));
}
