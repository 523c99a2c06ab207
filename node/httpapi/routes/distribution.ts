import { relayAnswer } from '../engine-calls.ts';
import type { RegistryLookups } from '../registry-lookups.ts';
import { type Route, untimedRoute } from '../call.ts';

/**
 * `/distribution/{name}/json`: the engine queries the registry. Clients can continue without the
 * result, so the lookup times out early.
 */
export function distributionRoutes(registries: RegistryLookups): readonly Route[] {
  return [
    // An operator may call it, because the docker client does before it creates or updates a service.
    untimedRoute('GET', '/distribution/**:name/json', 'operator', async (call) =>
      relayAnswer(await registries.ask(call, call.params['name'] ?? '')),
    ),
  ];
}
