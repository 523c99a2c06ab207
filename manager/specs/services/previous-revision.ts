import { UpdateState } from '../../../proto/gen/objects.ts';
import { isForced, restorableRevision, withStopOf } from '../../store/earlier-spec.ts';
import { isStopped } from '../../store/replicas.ts';
import type { ServiceRow, SpecRevisionRow } from '../../store/rows.ts';

/** Returns the revision that a rollback restores. A rollback neither stops nor starts the service, and undoes a restart only if that has failed. */
export function previousRevision(service: ServiceRow): SpecRevisionRow | undefined {
  const { current, previous, lifecycle } = service;
  const isPaused = lifecycle?.updateState === UpdateState.paused;
  const isFailedRestart = isPaused && previous && isForced(previous.spec, current.spec);
  const target = isFailedRestart ? previous : restorableRevision(service);
  if (target === undefined || isStopped(target.spec) === isStopped(current.spec)) return target;
  return { ...target, spec: withStopOf(target.spec, current.spec) };
}
