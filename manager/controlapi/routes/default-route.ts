import { Capability } from '../../../common/pure/capabilities.ts';
import { defaultHost } from '../../../common/pure/default-host.ts';
import type { HttpRoute } from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeName } from '../../volumes/rules/copies.ts';

/** Names the nodes of an older release, if `route` is the default route. */
export function defaultRouteWarnings(view: StoreView, route: HttpRoute | undefined): string[] {
  if (route?.hosts.includes(defaultHost) !== true) return [];
  return view
    .nodes()
    .filter(
      ({ status }) => status.description?.capabilities.includes(Capability.defaultRoute) === false,
    )
    .map(
      (node) =>
        `node ${nodeName(node)} cannot serve the default route and answers 404: upgrade Shoal there`,
    );
}
