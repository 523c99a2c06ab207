import { UpdateState, type ServiceLifecycle } from '../../../proto/gen/objects.ts';

/** True while a rolling update or a rollback is in progress. */
export function isInProgress(status: ServiceLifecycle | undefined): boolean {
  return (
    status?.updateState === UpdateState.updating ||
    status?.updateState === UpdateState.rollbackStarted
  );
}
