import { UpdateState, type Canary, type ServiceLifecycle } from '../../../proto/gen/objects.ts';

/** The spec version from which tasks belong to an update that has not completed; 0 without one. */
export function trialVersion(status: ServiceLifecycle | undefined): number {
  const isOpen =
    status?.updateState === UpdateState.updating || status?.updateState === UpdateState.paused;
  return isOpen ? status.specVersion : 0;
}

/** The share that a canary gets. While fewer of its tasks run than it needs, each gets what one old task got before. */
export function canaryShareOf(
  { share, takesAll }: Canary,
  tasks: { readonly fresh: number; readonly old: number },
): number {
  return takesAll ? 1 : Math.min(share, Math.max(1, tasks.fresh) / Math.max(1, tasks.old));
}

/** The canary of an update in progress, until it is promoted. */
export function openCanary(status: ServiceLifecycle | undefined): Canary | undefined {
  const canary = status?.updateState === UpdateState.updating ? status.traffic?.canary : undefined;
  return canary?.endedAtMs === 0 ? canary : undefined;
}
