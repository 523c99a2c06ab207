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
  return copyOf(view, spec.labels.get(stackNamespaceLabel) ?? '')?.allowed.includes(what) === false;
}
