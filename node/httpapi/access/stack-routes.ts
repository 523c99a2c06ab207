// The routes that a stack token may call. Every other route is closed to it, and so is a new one until it is listed here.
import type { ApiRole } from '../../../common/pure/api-roles.ts';

export interface StackRule {
  /**
   * What keeps the token inside its stacks:
   * - `shared`: the route shows and changes nothing of any stack.
   * - `stack`: the path's `:name` must be one of the token's stacks.
   * - `view`: the route finds its objects through `ClusterApi`, which hides those of other stacks.
   * - `handler`: the handler, or the manager behind it, checks `context.scope`.
   */
  readonly limit: 'shared' | 'stack' | 'view' | 'handler';
  /** The role that a stack token needs, where that is lower than the route's. */
  readonly role?: ApiRole;
}

const shared: StackRule = { limit: 'shared' };
const ofStack: StackRule = { limit: 'stack' };

/** The key is a route's method and path. */
export const stackRules: Readonly<Record<string, StackRule>> = {
  // The cluster.
  'GET /_ping': shared,
  'HEAD /_ping': shared,
  'GET /version': shared,
  'GET /shoal/whoami': shared,

  // Stacks.
  'GET /shoal/stacks/:name': ofStack,
  'GET /shoal/stacks/:name/logs': ofStack,
  'GET /shoal/stacks/:name/logs/search': ofStack,
  'GET /shoal/stacks/:name/releases/:number': ofStack,

  // Requests that change a stack, or that carry specs, files or images.
  'DELETE /shoal/stacks/:name': ofStack,
  'POST /shoal/stacks/:name/resume-removal': ofStack,
};
