// Tells what an interrupted removal has left of a stack from what was deployed since.
import { ShoalError } from '../../../common/pure/errors.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { StackContents } from '../../../proto/http/stacks.ts';
import { isStored } from '../data/rules/data-record.ts';
import { seededByStack, volumesOfStack } from '../data/rules/stack-volumes.ts';
import { latestRelease, servicesOfStack } from '../rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { objectsOfStack } from '../release/cleanup.ts';

export function contentsOf(view: StoreView, stack: string): StackContents {
  const release = latestRelease(view.row(Table.stacks, stack));
  const volumes = volumesOfStack(view, stack);
  const homed = volumes.flatMap((name) => volumeRow(view, name) ?? []);
  return {
    Versions: [
      ...(release === undefined ? [] : [release.id]),
      ...servicesOfStack(view, stack).map((row) => `${row.id}@${row.current.version}`),
      ...objectsOfStack(view, stack).map(({ id }) => id),
      ...volumes,
      ...seededByStack(view, stack).map((name) => `${name}@seed`),
      ...homed.map(({ id, home }) => `${id}@${home.lineage}`),
    ],
    StoredVolumes: volumes.filter((name) => isStored(view, name)),
    VolumesWithHome: homed.map(({ id }) => id),
  };
}

/** @throws ShoalError `conflict` if the stack has anything that `before` lacks */
export function checkNothingNew(view: StoreView, stack: string, before: StackContents): void {
  if (new Set(contentsOf(view, stack).Versions).isSubsetOf(new Set(before.Versions))) return;
  throw new ShoalError(
    'conflict',
    `the stack ${stack} was deployed or changed after its removal began, so the removal has stopped`,
  );
}
