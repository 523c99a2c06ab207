import type { RouteSettings } from '../../proto/gen/specs.ts';
import type { RouteDetails, RouteSummary } from '../../proto/http/routes.ts';
import type { RequestContext } from './api-call.ts';

/** HTTP routes and their settings. Lookups and errors are as `ClusterApi` describes them. */
export interface RouteApi {
  list(context: RequestContext): Promise<readonly RouteSummary[]>;
  /** Describes a service's route, with what every node reports about it. Fails with `notFound` if the service has no route. */
  inspect(context: RequestContext, serviceRef: string): Promise<RouteDetails>;
  /** Returns the settings with the default ports filled in. */
  settings(context: RequestContext): Promise<RouteSettings>;
  /** Changes the given settings, keeps the others, and returns all like `settings`. Fails with `invalidArgument` for a bad value. */
  updateSettings(context: RequestContext, changed: Partial<RouteSettings>): Promise<RouteSettings>;
}
