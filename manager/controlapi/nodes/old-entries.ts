// A node that joins again gets a new id, and its old entry stays until an admin removes it. A node chooses its own
// hostname, so a shared name never passes labels to the newcomer and never removes an entry.
import { refused } from '../../../common/pure/errors.ts';
import { keepVolumesLabel, rebootLabel } from '../../../common/pure/labels/labels.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { copyOn } from '../../volumes/rules/copies.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { isDown } from '../../store/node-status.ts';

export interface Rejoined {
  readonly current: NodeRow;
  readonly old: readonly NodeRow[];
}

/** Splits the entries of one name. Undefined unless one is not down and all others are workers that are down. */
export function rejoinedOf(named: readonly NodeRow[]): Rejoined | undefined {
  const [current, ...alsoUp] = named.filter((row) => !isDown(row));
  const old = named.filter(isDown);
  const areWorkers = old.every(({ lifecycle }) => lifecycle.role === NodeRole.worker);
  if (current === undefined || alsoUp.length > 0 || old.length === 0 || !areWorkers)
    return undefined;
  return { current, old };
}

/** @throws ShoalError `failedPrecondition` if `old` has a label or a volume that `current` lacks */
export function checkSuperseded(view: StoreView, old: NodeRow, current: NodeRow): void {
  const refuse = (what: string, remedy: string): never => {
    throw refused(
      `the node's old entry ${old.id} has ${what}, unlike its new entry ${current.id}: ${remedy}, or remove the old entry by its id`,
    );
  };
  const labels = [...old.spec.labels]
    .filter(
      ([name]) => ![keepVolumesLabel, rebootLabel].includes(name) && !current.spec.labels.has(name),
    )
    .map(([name, value]) => `${name}=${value}`);
  if (labels.length > 0)
    refuse(`the labels ${labels.join(', ')}`, 'add them with "shoal node update --label-add"');
  const homes = view.rows(Table.volumes).filter(({ home }) => home.nodeId === old.id);
  const copies = (old.status.description?.volumes?.copies ?? []).filter(
    ({ name, empty }) => !empty && copyOn(current, name)?.empty !== false,
  );
  const volumes = new Set([...homes.map(({ id }) => id), ...copies.map(({ name }) => name)]);
  if (volumes.size > 0) refuse(`the volumes ${[...volumes].join(', ')}`, 'see "shoal volume ls"');
}
