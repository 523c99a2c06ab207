import { UpdateState, type Canary, type ServiceLifecycle } from '../../proto/gen/objects.ts';

/** The canary of an update in progress, until it is promoted. */
export function openCanary(status: ServiceLifecycle | undefined): Canary | undefined {
  const canary = status?.updateState === UpdateState.updating ? status.traffic?.canary : undefined;
  return canary?.endedAtMs === 0 ? canary : undefined;
}
