import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';

/** The stack of a service of `shoal deploy`. A stack of `docker stack deploy` has a row only during a command. */
export function deployedStack(view: StoreView, { labels }: ServiceSpec): StackRow | undefined {
  const stack = view.row(Table.stacks, labels.get(stackNamespaceLabel) ?? '');
  return stack?.releases.isForCommands === true ? undefined : stack;
}

export function isDeployed(view: StoreView, spec: ServiceSpec): boolean {
  return deployedStack(view, spec) !== undefined;
}
