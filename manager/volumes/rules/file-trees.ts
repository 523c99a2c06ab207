// Who uses a file tree, who has a copy, and which volumes get a seed.
import { asId } from '../../../common/pure/ids.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import { seedKey, type TreeRow } from '../../store/tables/file-trees.ts';
import { isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { adoptionOf } from './adoption.ts';
import { copiesOf, homeName, homeNode } from './copies.ts';
import { tasksMounting, volumeRow } from './users.ts';
import { hasVanished, vanishedText } from './vanished.ts';

export function hashesOf(spec: ServiceSpec | undefined): readonly string[] {
  return spec?.task?.container?.trees.map(({ hash }) => hash) ?? [];
}

/** The trees of every spec that runs or can be rolled back to, and the pending seeds. */
export function treesInUse(view: StoreView): ReadonlySet<string> {
  const ofServices = view.rows(Table.services).flatMap((service) => {
    const { id, current, previous, earlier = previous } = service;
    const running = view.tasksOfService(id).filter((task) => !isTerminal(task));
    return [current.spec, earlier?.spec, ...new Set(running.map(({ revision }) => revision.spec))];
  });
  const ofReleases = view
    .rows(Table.releaseParts)
    .flatMap(({ spec, before }) => [spec.service, before]);
  const seeds = view.rows(Table.fileTrees).filter(({ spec }) => spec.seeds.length > 0);
  return new Set([
    ...[...ofServices, ...ofReleases].flatMap(hashesOf),
    ...seeds.map(({ id }) => id),
  ]);
}

/** The managers that have the tree's archive. A demoted node's copy does not count. */
export function holdersOfTree(view: StoreView, { spec }: TreeRow): readonly NodeRow[] {
  return spec.holders.flatMap((id) => view.node(asId(id)) ?? []).filter(isManager);
}

export function isOnMajority(view: StoreView, tree: TreeRow): boolean {
  return 2 * holdersOfTree(view, tree).length > view.nodes().filter(isManager).length;
}

function isManager({ lifecycle }: NodeRow): boolean {
  return lifecycle.managerAddress !== '';
}

export function pendingSeed(view: StoreView, volume: string): TreeRow | undefined {
  return view.rowsBy(Table.fileTrees, seedKey(volume))[0];
}

/** Why the volume cannot get a seed; empty if it has no data anywhere. */
export function seedRefusal(view: StoreView, name: string): string {
  const filled = copiesOf(view, name).find(({ copy }) => !copy.empty);
  if (filled !== undefined) return `volume ${name} already has data on ${nodeName(filled.node)}`;
  // No container starts on a volume while its seed is pending.
  if (pendingSeed(view, name) !== undefined) return '';
  const busy = view.nodes().find(({ id }) => tasksMounting(view, name, id).length > 0);
  if (busy !== undefined) return `volume ${name} is in use by a task on ${nodeName(busy)}`;
  const row = volumeRow(view, name);
  if (row !== undefined && !isReporting(homeNode(view, row)))
    return `volume ${name} may have data on ${homeName(view, row)}, which cannot be reached`;
  // A project's old files must not take the place of data that a service waits for.
  if (row !== undefined && hasVanished(view, row) && !row.home.vanishedUnused)
    return vanishedText(view, row);
  const adoption = adoptionOf(view, name);
  if (adoption.kind === 'new') return '';
  if (adoption.kind === 'choose') return `volume ${name} ${adoption.why}`;
  return `volume ${name} may have data on ${nodeName(adoption.node)}`;
}
