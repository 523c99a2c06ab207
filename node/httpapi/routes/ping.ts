import type { NodeFacts } from '../../../proto/ports/node-control.ts';
import type { EngineProbe } from '../engine-probe.ts';
import type { ApiParts } from '../parts.ts';
import { type Route, type RouteHandler, untimedRoute } from '../call.ts';

/**
 * `/_ping`: reports the API version and the swarm state. It responds in every state of the node and
 * the engine.
 */
export function pingRoutes(parts: ApiParts, probe: EngineProbe): readonly Route[] {
  const handle: RouteHandler = async ({ request }) => {
    await probe.refresh();
    const body = request.method === 'HEAD' ? '' : 'OK';
    return { status: 200, headers: pingHeaders(parts.control.facts(), probe), body };
  };
  return [
    untimedRoute('GET', '/_ping', 'monitor', handle),
    untimedRoute('HEAD', '/_ping', 'monitor', handle),
  ];
}

function pingHeaders(facts: NodeFacts, probe: EngineProbe): ReadonlyMap<string, string> {
  const headers = new Map([
    ['content-type', 'text/plain; charset=utf-8'],
    ['cache-control', 'no-cache, no-store, must-revalidate'],
    ['pragma', 'no-cache'],
    ['swarm', swarmHeader(facts)],
  ]);
  if (probe.builderVersion !== undefined) headers.set('builder-version', probe.builderVersion);
  return headers;
}

/**
 * The `Swarm` header, such as `active/manager`. The Docker CLI uses it to show or hide commands.
 */
function swarmHeader({ swarmState, controlAvailable }: NodeFacts): string {
  if (swarmState !== 'active') return swarmState;
  return controlAvailable ? 'active/manager' : 'active/worker';
}
