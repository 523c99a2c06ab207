import { Table, type StackCopy } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { Allowance } from '../../../proto/http/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';

/** Present for a stack that `deploy --data-from` has started. */
export function copyOf(view: StoreView, stack: string): StackCopy | undefined {
  return stack === '' ? undefined : view.row(Table.stacks, stack)?.memory.copy;
}

/** True while a copy's unguarded routes do not serve, and its ports are open only on loopback. */
export function isClosedCopy(view: StoreView, stack: string): boolean {
  return copyOf(view, stack)?.isClosed === true;
}

export function isBarred(view: StoreView, spec: ServiceSpec, what: Allowance): boolean {
  return lacks(copyOf(view, spec.labels.get(stackNamespaceLabel) ?? ''), what);
}

/** True for a copy without that allowance. */
export function lacks(copy: StackCopy | undefined, what: string): boolean {
  if (copy === undefined || copy.allowed.includes(what)) return false;
  return copy.isQuiet || (what !== 'backups' && what !== 'alerts');
}
