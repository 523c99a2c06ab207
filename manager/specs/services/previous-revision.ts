import { UpdateState } from '../../../proto/gen/objects.ts';
import { isForced, restorableRevision, withStopOf } from '../../store/earlier-spec.ts';
import { isStopped } from '../../store/replicas.ts';
import type { ServiceRow, SpecRevisionRow } from '../../store/rows.ts';

/** Returns the revision that a rollback restores. A rollback neither stops nor starts the service, and undoes a restart only if that has failed on a spec that had worked. */
export function previousRevision(service: ServiceRow): SpecRevisionRow | undefined {
  const { current, previous, lifecycle } = service;
  const isPaused = lifecycle?.updateState === UpdateState.paused;
  const isFailedRestart = isPaused && previous && isForced(previous.spec, current.spec);
  const earlier = restorableRevision(service);
  // The retry of an unfinished update keeps that update's `rollbackVersion`.
  const target =
    isFailedRestart && lifecycle.rollbackVersion !== earlier?.version ? previous : earlier;
  if (target === undefined || isStopped(target.spec) === isStopped(current.spec)) return target;
  return { ...target, spec: withStopOf(target.spec, current.spec) };
}
