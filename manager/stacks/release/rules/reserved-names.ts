// A service's name belongs to its stack from the start of its release, before the service is written.
import {
  ReleaseState,
  Table,
  type Release,
  type ReservedName,
} from '../../../../proto/gen/objects.ts';
import { networksOf } from '../../../specs/services/host-sharing.ts';
import type { StoreEvent } from '../../../store/events.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { activeRelease, isChanged, partsOf } from '../../rules/stack.ts';

/** The services that the stack's running release changes, and those that a failed one was to add. */
export function reservedNames(view: StoreView, stack: StackRow): readonly ReservedName[] {
  const active = activeRelease(stack);
  const parts = active === undefined ? [] : partsOf(view, active).filter(isChanged);
  const changed = parts.map(({ spec, before }) => ({
    name: spec.name,
    networkIds: [spec.service ?? [], before ?? []].flat().flatMap(networksOf),
  }));
  return [...(failedInPlace(stack)?.addedNames ?? []), ...changed];
}

/** The names that the stack's project declares. A deploy of Shoal 0.7.0 has recorded only those of the regular services. */
export function declaredNames(stack: StackRow | undefined): readonly string[] {
  const { names = [], updates } = stack?.memory ?? {};
  return names.length > 0 ? names : (updates?.services.map((name) => name.toLowerCase()) ?? []);
}

/** True if an event can change which names are reserved. */
export function affectsNames({ table, before, after }: StoreEvent): boolean {
  if (table !== Table.stacks) return false;
  if (declaredNames(before).join() !== declaredNames(after).join()) return true;
  return [activeRelease, failedInPlace].some((find) => find(before)?.id !== find(after)?.id);
}

/** The failed release whose services the stack still runs, because there was nothing to roll back to. */
function failedInPlace(stack: StackRow | undefined): Release | undefined {
  const last = stack?.releases.history.findLast(
    (one) =>
      !one.isCheckpointOnly && !one.isForOneOff && one.state !== ReleaseState.releaseRolledBack,
  );
  return last?.state === ReleaseState.releaseFailed && !last.isRemoved ? last : undefined;
}
