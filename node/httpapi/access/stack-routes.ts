// The routes that a stack token may call. Every other route is closed to it, and so is a new one until it is listed here.
import type { ApiRole } from '../../../common/pure/access/api-roles.ts';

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
const inView: StackRule = { limit: 'view' };
/** `stack-exec.ts` has the further checks. */
const inContainer: StackRule = { limit: 'view', role: 'operator' };
const ofStack: StackRule = { limit: 'stack' };

/** The key is a route's method and path. */
export const stackRules: Readonly<Record<string, StackRule>> = {
  // The cluster.
  'GET /_ping': shared,
  'HEAD /_ping': shared,
  'GET /version': shared,
  'GET /shoal/cluster': shared,
  'GET /shoal/managers': shared,
  'GET /shoal/whoami': shared,
  'GET /nodes': shared,
  'GET /nodes/:id': shared,
  'GET /shoal/node-versions': shared,
  'GET /shoal/usage/hosts': shared,
  'GET /shoal/route-ca': shared,
  'GET /info': { limit: 'handler' },
  'GET /events': { limit: 'handler' },

  // Services and their tasks.
  'GET /services': inView,
  'GET /services/:id': inView,
  'GET /services/:id/logs': inView,
  'DELETE /services/:id': inView,
  'GET /tasks': inView,
  'GET /tasks/:id': inView,
  'GET /tasks/:id/logs': inView,
  'GET /shoal/jobs': inView,
  'GET /shoal/jobs/:id': inView,
  'POST /shoal/jobs/:id/run': inView,
  'POST /shoal/jobs/:id/stop': inView,
  'POST /shoal/services/:id/promote': inView,
  'GET /shoal/services/:id/explain': inView,
  'GET /shoal/services/:id/changes': inView,
  'GET /shoal/services/:id/history': inView,
  'GET /containers/:id/json': inView,
  'GET /containers/:id/logs': inView,
  'GET /containers/:id/stats': inView,
  'POST /containers/:id/exec': inContainer,
  'POST /containers/:id/kill': inContainer,
  'POST /containers/:id/resize': inContainer,
  'POST /exec/:id/start': inContainer,
  'POST /exec/:id/resize': inContainer,
  'GET /exec/:id/json': inContainer,
  'POST /shoal/one-offs/:id/follow': inContainer,
  'POST /shoal/one-offs/tasks/:id/start': inContainer,

  // What services use.
  'GET /networks': inView,
  'GET /networks/:id': inView,
  'GET /secrets': inView,
  'GET /secrets/:id': inView,
  'GET /configs': inView,
  'GET /configs/:id': inView,
  'GET /shoal/secrets': inView,
  'GET /shoal/routes': inView,
  'GET /shoal/routes/:id': inView,
  'GET /shoal/maintenance': inView,
  'GET /shoal/volumes': inView,
  'GET /shoal/volumes/inspect': inView,
  'GET /shoal/volumes/problems': inView,
  'GET /shoal/volumes/snapshots': inView,
  'GET /shoal/volumes/log': inView,
  'GET /shoal/volumes/backup': inView,
  'POST /shoal/volumes/backup': inView,

  // Reports.
  'GET /shoal/summary': inView,
  'GET /shoal/problems': inView,
  'GET /shoal/conditions': inView,
  'GET /shoal/timeline': inView,
  'GET /shoal/usage': inView,
  'GET /shoal/nodes/:id/history': inView,

  // Stacks.
  'GET /shoal/stacks': inView,
  'GET /shoal/stacks/:name': ofStack,
  'GET /shoal/stacks/:name/logs': ofStack,
  'GET /shoal/stacks/:name/releases/:number/logs': ofStack,
  'GET /shoal/stacks/:name/logs/search': ofStack,
  'GET /shoal/stacks/:name/releases/:number': ofStack,
  'GET /shoal/variables': { limit: 'handler' },
  'GET /shoal/stacks/:name/variables': ofStack,

  // Requests that change a stack, or that carry specs, files or images.
  'POST /shoal/stacks/:name/builds/platform': ofStack,
  'POST /shoal/stacks/:name/builds/find': ofStack,
  'POST /shoal/stacks/:name/builds/record': ofStack,
  'POST /shoal/stacks/:name/keep': ofStack,
  'POST /shoal/stacks/:name/maintenance': ofStack,
  'POST /shoal/stacks/:name/commands': ofStack,
  'POST /shoal/stacks/:name/variables': ofStack,
  'POST /shoal/stacks/:name/variables/generate': ofStack,
  'DELETE /shoal/stacks/:name': ofStack,
  'POST /shoal/stacks/:name/plan': ofStack,
  'POST /shoal/stacks/:name/releases': ofStack,
  'POST /shoal/stacks/:name/rollback': ofStack,
  'GET /shoal/stacks/:name/outdated': ofStack,
  'POST /shoal/stacks/:name/outdated': ofStack,
  'POST /shoal/stacks/:name/update': ofStack,
  'POST /shoal/stacks/:name/one-offs': { limit: 'stack', role: 'operator' },
  'POST /shoal/stacks/:name/checkpoints': { limit: 'stack', role: 'operator' },
  'POST /shoal/stacks/:name/images': ofStack,
  'GET /shoal/stacks/:name/paths': ofStack,
  'POST /services/create': { limit: 'handler' },
  'POST /services/:id/update': { limit: 'handler' },
  'POST /shoal/images/layers/find': { limit: 'handler' },
  'POST /shoal/images/layers/index': { limit: 'handler' },
  'POST /shoal/images/layers/stage': { limit: 'handler' },
  'POST /shoal/images/layers': { limit: 'handler' },
  'GET /shoal/images': { limit: 'handler' },
  'POST /shoal/trees/missing': { limit: 'handler' },
  'GET /shoal/trees/:hash/chunks': { limit: 'handler' },
  'POST /shoal/trees/:hash/upload': { limit: 'handler' },
  'GET /shoal/seeds': { limit: 'handler' },
  'POST /shoal/seeds': { limit: 'handler' },
  'POST /shoal/volumes/import': { limit: 'handler' },
  'POST /shoal/stacks/:name/resume-removal': ofStack,
};
