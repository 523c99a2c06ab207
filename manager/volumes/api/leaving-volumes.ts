import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { Table, type VolumeCopy } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import type { LeavingVolume } from '../../../proto/http/node-removal.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow } from '../../store/rows.ts';
import { homeKey, type VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { loadOf } from '../placement/destination.ts';
import { activeOperation } from '../rules/changes.ts';
import { copiesOf, copyOn, homeName, homeNode, standingOf } from '../rules/copies.ts';
import { isHostPath } from '../rules/policy.ts';
import { discardedVolumes } from '../rules/previews.ts';
import { slotsBoundTo, slotsUsing, volumeRow } from '../rules/users.ts';
import { hasVanished } from '../rules/vanished.ts';
import { whyBlocked } from './drained-volumes.ts';
import { recoverCommands } from '../rules/remedies.ts';
import { pickTarget } from '../../standby/placement/standby-swap.ts';
import { holdText } from '../rules/holds.ts';
import { leftCopies, type LeftCopy } from '../../standby/rules/figures.ts';
import { pairHold } from '../../standby/rules/hold.ts';
import { isPaired } from '../../standby/rules/pairs.ts';
import { leavingStandbys } from '../../standby/placement/leaving-pairs.ts';
import { isDown, isReporting } from '../../store/node-status.ts';

type VolumeOutcome = Pick<LeavingVolume, 'Fate' | 'To' | 'Reason'>;

const leftToExpire: VolumeOutcome = {
  Fate: 'stays',
  Reason: 'its preview was removed, and it only waited to expire',
};

/** Says what the removal of a node means for each volume that has its home or some data there. */
export function leavingVolumes(view: StoreView, node: NodeRow): readonly LeavingVolume[] {
  const homes = view.rowsBy(Table.volumes, homeKey(node.id));
  const standbys = leavingStandbys(view, node);
  const copies = (node.status.description?.volumes?.copies ?? []).filter(
    ({ name, empty, isReplaceable }) =>
      !empty &&
      !isReplaceable &&
      !standbys.some(({ Name }) => Name === name) &&
      volumeRow(view, name)?.home.nodeId !== node.id,
  );
  const discarded = discardedVolumes(view);
  const fateOf = (row: VolumeRow): VolumeOutcome | undefined =>
    !isReporting(node) && discarded.has(row.id) ? leftToExpire : judgeHome(view, node, row);
  const describe = (Name: string, verdict: VolumeOutcome | undefined): readonly LeavingVolume[] => {
    const users = slotsUsing(view, Name).map(({ service }) => service.current.spec.name);
    return verdict ? [{ Name, Services: [...new Set(users)].toSorted(), ...verdict }] : [];
  };
  const listed = [
    ...homes.flatMap((row) => describe(row.id, fateOf(row))),
    ...standbys,
    ...copies.flatMap((copy) => describe(copy.name, judgeCopy(view, node, copy))),
  ];
  for (const left of leftCopies(view))
    if (left.node.id === node.id && !listed.some(({ Name }) => Name === left.copy.name))
      listed.push(...describe(left.copy.name, judgeLeft(view, left)));
  return listed.toSorted((left, right) => compareText(left.Name, right.Name));
}

/** Judges what a pair has left on the node, which is no volume of its engine. */
function judgeLeft(view: StoreView, { copy, standing }: LeftCopy): VolumeOutcome | undefined {
  const row = volumeRow(view, copy.name);
  if (row === undefined || isDown(homeNode(view, row)) || hasVanished(view, row))
    return blocked(`${copy.path} may be its last copy. See "shoal status"`);
  const Reason = `the copy on ${homeName(view, row)} counts, though ${copy.path} may differ`;
  return standing === 'stale' ? undefined : { Fate: 'stays', Reason };
}

function blocked(Reason: string): VolumeOutcome {
  return { Fate: 'blocked', Reason };
}

function judgeHome(view: StoreView, node: NodeRow, row: VolumeRow): VolumeOutcome {
  const recover = `give up its data with ${recoverCommands(view, row)}`;
  const hold = isPaired(row) && !isReporting(node) ? pairHold(view, row) : undefined;
  if (hold !== undefined) return blocked(holdText(hold));
  if (!isReporting(node)) return blocked(`the node is down. Bring the node back, or ${recover}`);
  if (activeOperation(row) !== undefined) return { Fate: 'moves' };
  if (hasVanished(view, row)) return blocked(`its data is missing from the node; ${recover}`);
  if (isHostPath(row.id))
    return blocked(
      `Shoal never moves a host path. Copy it, and run "shoal volume adopt ${shellQuote(row.id)} NODE"`,
    );
  if (slotsBoundTo(view, row.id).length === 0) return judgeUnused(view, node, row.id);
  const why = whyBlocked(view, row, node);
  if (why === undefined) return { Fate: 'moves' };
  return blocked(`${why}. Change that, or try "shoal volume move ${shellQuote(row.id)} NODE"`);
}

/** Judges a copy with data that is not a home. Undefined for the leftover of a move. */
function judgeCopy(view: StoreView, node: NodeRow, copy: VolumeCopy): VolumeOutcome | undefined {
  const { name } = copy;
  const row = volumeRow(view, name);
  const writers = slotsUsing(view, name).filter(({ uses }) =>
    uses.some((use) => use.name === name && use.bond === 'per-node' && !use.isReadOnly),
  );
  if (row !== undefined && writers.length === 0) return judgeFormerHome(view, row, copy);
  const isGlobal =
    writers.length > 0 &&
    writers.every(({ service }) => service.current.spec.mode?.mode?.kind.startsWith('global'));
  if (isGlobal && copiesOf(view, name).some((one) => one.node.id !== node.id && !one.copy.empty))
    return { Fate: 'stays', Reason: 'each node has its own' };
  if (!isReporting(node)) return blocked('the node is down. Bring the node back');
  if (writers.length > 0)
    return blocked(
      'it is per-node, so a task on another node starts without its data. The service label shoal.volumes=exclusive lets the volume of a single replica move',
    );
  return judgeUnused(view, node, name);
}

function judgeFormerHome(
  view: StoreView,
  row: VolumeRow,
  copy: VolumeCopy,
): VolumeOutcome | undefined {
  const standing = standingOf(row, copy);
  const home = homeName(view, row);
  if (standing === 'partial') return undefined;
  if (isDown(homeNode(view, row)) || hasVanished(view, row))
    return blocked(
      `its home on ${home} is lost, so this older copy may be the last. See "shoal volume recover"`,
    );
  return standing === 'stale'
    ? undefined
    : { Fate: 'stays', Reason: `the copy on ${home} counts, though this one may differ` };
}

function judgeUnused(view: StoreView, node: NodeRow, name: string): VolumeOutcome {
  const row = volumeRow(view, name);
  const { foreignContainer = '' } = copyOn(node, name) ?? {};
  if (foreignContainer !== '')
    return blocked(
      `container ${foreignContainer} mounts it and is not a task. Stop that container`,
    );
  if (row?.home.standby !== undefined) {
    const next = pickTarget(view, [row], []);
    return typeof next === 'string' ? blocked(next) : { Fate: 'unused', To: next.id };
  }
  const isFree = (other: NodeRow): boolean => {
    const copy = copyOn(other, name);
    if (copy === undefined || (copy.empty && copy.record === undefined)) return true;
    return row !== undefined && standingOf(row, copy) !== 'diverged';
  };
  const others = view.nodes().filter(({ id }) => id !== node.id);
  const remove = `If you do not need it, run "shoal volume rm ${shellQuote(name)} --node ${node.id}"`;
  // An adoption would decide which of the copies counts.
  if (row === undefined && !others.every(isFree))
    return blocked(`other nodes have different volumes of this name. ${remove}`);
  const [target] = others
    .filter((other) => other.spec.availability === NodeAvailability.active)
    .filter((other) => isReporting(other) && isFree(other))
    .toSorted((left, right) => loadOf(view, left) - loadOf(view, right));
  if (target === undefined) return blocked('no other active node can take it. Add a node first');
  return { Fate: row === undefined ? 'homeless' : 'unused', To: target.id };
}
