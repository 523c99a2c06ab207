// Keeps the tasks of a stack from running on data that is not theirs, during `stack rollback --data` and after its failure.
import { DataPhase, Table } from '../../proto/gen/objects.ts';
import type { StoreEvent } from '../store/events.ts';
import type { ServiceRow, SpecRevisionRow } from '../store/rows.ts';
import type { StackRow } from '../store/tables/stacks.ts';
import type { StoreView } from '../store/view.ts';
import { deployedStack } from './deployed.ts';
import { isSameVersion } from './same-container.ts';

/** How far the stack's data rollback has come; undefined unless one is running. */
export function dataPhaseOf(stack: StackRow | undefined): DataPhase | undefined {
  const release = stack?.releases.history.at(-1);
  return release?.endedAtMs === 0 && !release.failure ? release.data?.phase : undefined;
}

/** True while no task of the stack may run, whether or not it mounts a volume. */
export function stopsStack(stack: StackRow | undefined): boolean {
  const isMixed = (stack?.releases.hold?.mixedVolumes.length ?? 0) > 0;
  return isMixed || dataPhaseOf(stack) === DataPhase.dataStopping;
}

/** True if the service's tasks of that revision get no node. */
export function isHeldByData(
  view: StoreView,
  service: ServiceRow,
  { spec }: SpecRevisionRow,
): boolean {
  const stack = deployedStack(view, spec);
  const hold = stack?.releases.hold;
  if (stopsStack(stack) || hold?.serviceIds.includes(service.id)) return true;
  return hold !== undefined && !isSameVersion(spec, service.current.spec);
}

/** The services whose hold the event may begin or end. */
export function servicesWithNewHold(view: StoreView, event: StoreEvent): readonly ServiceRow[] {
  if (event.table !== Table.stacks) return [];
  if (![event.before, event.after].some((one) => one?.releases.hold ?? stopsStack(one))) return [];
  return view
    .services()
    .filter(({ current }) => deployedStack(view, current.spec)?.id === event.key);
}
