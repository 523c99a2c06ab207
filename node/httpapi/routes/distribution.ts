import type { Route } from '../call.ts';
import { relayAnswer } from '../engine-calls.ts';
import type { RegistryLookups } from '../registry-lookups.ts';

/**
 * `/distribution/{name}/json`: the engine queries the registry. Clients can continue without the
 * result, so the lookup times out early.
 */
export function distributionRoutes(registries: RegistryLookups): readonly Route[] {
  return [
    {
      method: 'GET',
      // The docker client calls it before it creates or updates a service.
      role: 'operator',
      path: '/distribution/**:name/json',
      deadlineMs: undefined,
      handle: async (call) => relayAnswer(await registries.ask(call, call.params['name'] ?? '')),
    },
  ];
}
