// Which stacks own the objects that carry no label. A name never decides: `shop_eu_db` may be of `shop` or of `shop_eu`.
import { isInScope, type StackScope } from '../../../../common/pure/access/stack-scope.ts';
import { Table } from '../../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../../proto/gen/specs.ts';
import { mountsKey } from '../../../store/buckets.ts';
import { volumeKey } from '../../../store/tables/slots.ts';
import type { StoreView } from '../../../store/view.ts';
import { hashesOf } from '../../../volumes/rules/file-trees.ts';
import { keptSpecs, stackOf } from '../../rules/stack.ts';
import { volumeOfCopy } from '../../../../common/pure/volumes/copy-names.ts';

/** The stacks that have created a volume, also removed ones. Two projects can give a volume the same name. */
export function stacksOfVolume(view: StoreView, name: string): readonly string[] {
  const mounting = view
    .rowsBy(Table.services, mountsKey)
    .filter(({ current }) => declaredVolumes(current.spec).includes(name));
  const stacks = new Set([
    ...view
      .rows(Table.stacks)
      .flatMap(({ id, memory }) => (memory.volumes.includes(name) ? id : [])),
    ...view.rowsBy(Table.slots, volumeKey(name)).map(({ identity }) => identity.stack),
    ...mounting.map(({ current }) => stackOf(current.spec)),
  ]);
  // A restore or an import comes before the stack's first release.
  const filledFor = view.row(Table.volumes, name)?.operation?.stack;
  return stacks.size === 0 && filledFor ? [filledFor] : [...stacks];
}

/** The volumes that a spec mounts as its stack's own, and not as external ones. */
export function declaredVolumes(spec: ServiceSpec): readonly string[] {
  const stack = stackOf(spec);
  return (spec.task?.container?.mounts ?? [])
    .filter(({ volumeLabels: labels }) => stack !== '' && stackOf({ labels }) === stack)
    .map(({ source }) => source);
}

/** True when the volume belongs to the caller's stacks and to no other. */
export function ownsVolume(view: StoreView, scope: StackScope | undefined, name: string): boolean {
  if (scope === undefined) return true;
  const stacks = stacksOfVolume(view, volumeOfCopy(name));
  return stacks.length > 0 && stacks.every((stack) => isInScope(scope, stack));
}

/** Knowing a hash is not enough: a stack token must have uploaded the tree, unless its stacks have it already. */
export function mayUseTree(view: StoreView, scope: StackScope | undefined, hash: string): boolean {
  if (scope === undefined) return true;
  const { uploaders = [], seeds = [] } = view.row(Table.fileTrees, hash)?.spec ?? {};
  return (
    uploaders.some((stack) => isInScope(scope, stack)) ||
    seeds.some(({ volume }) => ownsVolume(view, scope, volume)) ||
    storedSpecs(view).some(
      (spec) => isInScope(scope, stackOf(spec)) && hashesOf(spec).includes(hash),
    )
  );
}

/** The specs that services run or can roll back to. They give stack tokens rights, which end with the stack. */
export function storedSpecs(view: StoreView): readonly ServiceSpec[] {
  const running = view
    .services()
    .flatMap(({ current, previous, earlier }) => [current, earlier ?? previous ?? current]);
  return [...new Set(running.map(({ spec }) => spec)), ...keptSpecs(view, { withRemoved: false })];
}
