// The tasks of a service that `shoal compose stop` has stopped.
import { labelWord, VerbLabel } from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { isStopped } from '../../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { isStoppedForReboot } from '../../specs/tasks/exits.ts';

export function isOfStopped(view: StoreView, { serviceId }: TaskRow): boolean {
  const service = view.service(serviceId);
  return service !== undefined && isStopped(service.current.spec);
}

/** True once the node has confirmed that the container of a stopped service has ended, and is kept. */
export function isKeptStopped(view: StoreView, task: TaskRow): boolean {
  return isStoppedForReboot(task) && isOfStopped(view, task);
}

/** True if the service's spec before the current one was stopped. */
export function wasStopped({ previous }: ServiceRow): boolean {
  return previous !== undefined && isStopped(previous.spec);
}

/** The seconds of `compose stop --timeout`; undefined unless the label has a valid number. */
export function stopTimeoutOf({ labels }: ServiceSpec): number | undefined {
  const word = labelWord(labels, VerbLabel.stopTimeout) ?? '';
  return /^\d{1,6}$/.test(word) ? Number(word) : undefined;
}
