import type { Service } from '../../../proto/http/docker-objects.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { renderService } from './render/service-text.ts';
import type { CommandContext } from '../context.ts';
import { inspect, type InspectFlags } from '../inspect.ts';
import { apiPath, findSwarmNetwork } from '../resources.ts';

export interface ServiceInspectArgs {
  readonly services: readonly string[];
  readonly flags: InspectFlags;
}

/** `service inspect`: prints services as the API returns them, with defaults filled in. */
export function runServiceInspect(
  context: CommandContext,
  { services, flags }: ServiceInspectArgs,
  signal: AbortSignal,
): Promise<void> {
  const nowMs = context.clock.wallMs();
  const networkNames = new Map<string, string>();
  const get = async (ref: string): Promise<Sparse<Service>> => {
    const path = apiPath('services', ref);
    const query = { insertDefaults: 'true' };
    const service = (await context.api.call(
      { method: 'GET', path, query },
      signal,
    )) as Sparse<Service>;
    if (flags.pretty !== true) return service;
    for (const network of service?.Spec?.TaskTemplate?.Networks ?? []) {
      const id = network?.Target ?? '';
      if (networkNames.has(id)) continue;
      networkNames.set(id, (await findSwarmNetwork(context, id, signal))?.Name || id);
    }
    return service;
  };
  return inspect(context, {
    kind: 'service',
    refs: services,
    flags,
    get,
    render: (value) => renderService(value, nowMs, networkNames),
  });
}
