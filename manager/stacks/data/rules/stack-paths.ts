import { forLastRelease } from '../../../../common/pure/cluster/last-release.ts';
import { Table } from '../../../../proto/gen/objects.ts';
import type { StackPaths } from '../../../../proto/http/stack-paths.ts';
import { isReporting } from '../../../store/node-status.ts';
import type { StoreView } from '../../../store/view.ts';
import { copiesOf, homeNode } from '../../../volumes/rules/copies.ts';
import { hashesOf, pendingSeed } from '../../../volumes/rules/file-trees.ts';
import { volumeRow } from '../../../volumes/rules/users.ts';
import { hasVanished } from '../../../volumes/rules/vanished.ts';
import { volumesOfStack } from './stack-volumes.ts';
import { servicesOfStack } from '../../rules/stack.ts';

const firstEngineWithSubpaths = 26;

/** What the cluster knows about a project's paths. The stack need not exist. */
export function stackPaths(view: StoreView, name: string): StackPaths {
  const nodes = view.nodes().flatMap(({ status }) => status.description ?? []);
  return {
    States: Object.fromEntries(view.row(Table.stacks, name)?.memory.pathStates ?? []),
    // The client of 0.7.0 reads this field.
    ...forLastRelease.stackPaths,
    Subpaths: !nodes.some(
      ({ engineVersion }) => Number.parseInt(engineVersion, 10) < firstEngineWithSubpaths,
    ),
    Trees: servicesOfStack(view, name).flatMap(({ current }) => hashesOf(current.spec)),
    FilledVolumes: volumesOfStack(view, name).filter((volume) => mayHaveData(view, volume)),
    Others: view
      .rows(Table.stacks)
      .filter(({ id }) => id !== name)
      .flatMap(({ id, memory }) =>
        [...memory.pathClasses.keys()].map((Path) => ({ Stack: id, Path })),
      ),
  };
}

function mayHaveData(view: StoreView, volume: string): boolean {
  if (pendingSeed(view, volume) || copiesOf(view, volume).some(({ copy }) => !copy.empty))
    return true;
  const row = volumeRow(view, volume);
  return row !== undefined && (!isReporting(homeNode(view, row)) || hasVanished(view, row));
}
