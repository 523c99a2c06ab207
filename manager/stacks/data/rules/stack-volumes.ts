import { Table } from '../../../../proto/gen/objects.ts';
import { MountType, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import { imageVolumesOfStack } from '../../../volumes/rules/slots.ts';
import { compareText } from '../../../store/order.ts';
import type { StoreView } from '../../../store/view.ts';
import { servicesOfStack, stackOf } from '../../rules/stack.ts';

/**
 * The volumes that belong to a stack: those that it remembers, and those that its services or
 * `added` mount with its label. An external volume has no such label, and belongs to the user even
 * if it once was the stack's.
 */
export function volumesOfStack(
  view: StoreView,
  stack: string,
  added: readonly ServiceSpec[] = [],
): readonly string[] {
  const names = new Set(view.row(Table.stacks, stack)?.memory.volumes);
  for (const name of imageVolumesOfStack(view, stack)) names.add(name);
  const specs = [...servicesOfStack(view, stack).map(({ current }) => current.spec), ...added];
  const mounts = specs.flatMap(({ task }) => task?.container?.mounts ?? []);
  const external = new Set<string>();
  for (const { type, source, volumeLabels } of mounts) {
    if (type !== MountType.volume || source === '' || source.includes('{{')) continue;
    if (stackOf({ labels: volumeLabels }) === stack) names.add(source);
    else external.add(source);
  }
  return [...names.difference(external)].toSorted(compareText);
}

/** Another stack that remembers a volume as its own: two projects can give a volume the same name. */
export function otherOwnerOf(view: StoreView, stack: string, volume: string): string | undefined {
  return view
    .rows(Table.stacks)
    .find(({ id, memory }) => id !== stack && memory.volumes.includes(volume))?.id;
}

/** The volumes with a pending seed from a deploy of the stack. That deploy may have stopped before the stack remembered them. */
export function seededByStack(view: StoreView, stack: string): readonly string[] {
  return view
    .rows(Table.fileTrees)
    .flatMap(({ spec }) => spec.seeds)
    .filter((seed) => seed.stack !== '' && seed.stack === stack)
    .map(({ volume }) => volume);
}
