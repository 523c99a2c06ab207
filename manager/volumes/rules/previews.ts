// Which volumes may be deleted with a preview, as far as the store knows. Only a node can prove who created a copy.
import { isNamedAfter } from '../../../common/pure/stacks/previews.ts';
import { Table, type Preview } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { copiesOf } from './copies.ts';
import { imageVolumesOfStack } from './slots.ts';
import { slotsUsing } from './users.ts';

/** True after a restore or a forced recovery, whose state may lack a later deploy or `stack keep`. */
export function isSuspended(view: StoreView, preview: Preview): boolean {
  const incarnation = view.cluster()?.lifecycle.incarnation ?? 0;
  return preview.removingSinceMs === 0 && preview.incarnation !== incarnation;
}

export function runsAsPreview(view: StoreView, stack: string): boolean {
  const releases = view.row(Table.stacks, stack)?.releases;
  return releases?.preview !== undefined && releases.history.length > 0;
}

/** Why a volume of a preview outlasts it; undefined if it does not. */
export function whyOutlasts(
  view: StoreView,
  stack: string,
  { priorVolumes }: Preview,
  name: string,
): string | undefined {
  if (!isNamedAfter(stack, name)) return "its name lacks the stack's, so others may share it";
  if (priorVolumes.includes(name)) return 'it existed before';
  const isOthers = (spec: ServiceSpec | undefined): boolean =>
    spec?.labels.get(stackNamespaceLabel) !== stack;
  const mounts = (spec: ServiceSpec | undefined): boolean =>
    spec?.task?.container?.mounts.some(({ source }) => source === name) === true;
  const isShared =
    slotsUsing(view, name).some(({ service }) => isOthers(service.current.spec)) ||
    view.rows(Table.stacks).some((one) => one.id !== stack && one.memory.volumes.includes(name)) ||
    view.rows(Table.releaseParts).some(({ spec }) => spec.stack !== stack && mounts(spec.service));
  return isShared ? 'another stack or service uses it' : undefined;
}

export function rememberedVolumes(view: StoreView, { id, memory }: StackRow): readonly string[] {
  return [...new Set([...memory.volumes, ...imageVolumesOfStack(view, id)])];
}

function expiringWith(view: StoreView, stack: StackRow): readonly string[] {
  const { preview } = stack.releases;
  if (preview === undefined || isSuspended(view, preview)) return [];
  return rememberedVolumes(view, stack).filter(
    (name) => whyOutlasts(view, stack.id, preview, name) === undefined,
  );
}

/** The volumes that are going to be deleted with their previews. */
export function expiringVolumes(view: StoreView): ReadonlySet<string> {
  return new Set(view.rows(Table.stacks).flatMap((stack) => expiringWith(view, stack)));
}

/** The unused volumes of removed previews. They only wait to expire, so their loss is no harm. */
export function discardedVolumes(view: StoreView): ReadonlySet<string> {
  const isUnused = (name: string): boolean =>
    slotsUsing(view, name).length === 0 &&
    copiesOf(view, name).every(({ copy }) => copy.foreignContainer === '');
  const removed = view.rows(Table.stacks).filter(({ id }) => !runsAsPreview(view, id));
  return new Set(removed.flatMap((stack) => expiringWith(view, stack)).filter(isUnused));
}
