import type { LogSelector } from '../../../proto/ports/cluster-api.ts';
import type { LogTarget } from '../../agents/logbroker/log-reader.ts';
import { shortName, stackOf } from '../../releases/stack.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { findTask } from '../tasks/task.ts';
import { findService } from './service.ts';

/** Resolves the names in a request for logs. @throws ShoalError `notFound` */
export function logTarget(view: StoreView, selector: LogSelector): LogTarget {
  if (selector.kind === 'task') return { kind: 'task', id: findTask(view, selector.ref).id };
  const refs = selector.kind === 'services' ? selector.refs : [selector.ref];
  const ids = refs.map((ref) => findService(view, ref).id);
  if (selector.kind !== 'services' || selector.later === undefined)
    return { kind: 'services', ids };
  const { stack, names } = selector.later;
  const admits = ({ current: { spec } }: ServiceRow): boolean =>
    stackOf(spec) === stack &&
    spec.oneOff === undefined &&
    (names.length === 0 || names.includes(spec.name) || names.includes(shortName(stack, spec)));
  return { kind: 'services', ids, admits };
}
