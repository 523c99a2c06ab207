// What a drain and the removal of a node mean for the volumes whose standby it holds.
import { refused } from '../../../common/pure/errors.ts';
import type { LeavingVolume } from '../../../proto/http/node-removal.ts';
import type { DrainedVolume } from '../../../proto/http/volumes.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { nextStandby } from './standby-care.ts';
import { whyStandbyNeeded } from './standby-swap.ts';
import { activeOperation } from '../../volumes/rules/changes.ts';
import { homeName } from '../../volumes/rules/copies.ts';
import { usersOf } from '../../volumes/rules/groups/group-volumes.ts';
import { activeStandby, standbyGroup, standbyNode } from '../rules/pairs.ts';
import { standbyState } from '../rules/state.ts';
import { pairsOn } from '../rules/room.ts';
import { isDown } from '../../store/node-status.ts';

type Fate =
  | { readonly kind: 'moves' }
  /** A `needed` copy may be the only current one. No other node can take a standby that `stays`. */
  | { readonly kind: 'needed' | 'stays'; readonly why: string };

export function drainedStandbys(
  view: StoreView,
  node: NodeRow,
  isKept: boolean,
): readonly DrainedVolume[] {
  return standbysOn(view, node).map((row) => {
    const about = describe(view, row);
    const fate = fateOf(view, row);
    const stays = 'keeps its standby here, and cannot fail over while the node is drained';
    if (fate.kind === 'needed')
      return {
        ...about,
        Fate: 'blocked',
        Text: `may have its only current copy here: ${fate.why}`,
      };
    if (isKept) return { ...about, Fate: 'stays', Text: stays };
    if (fate.kind === 'moves')
      return { ...about, Fate: 'moves', Text: 'gets its standby on another node' };
    return { ...about, Fate: 'stays', Text: `${stays}: ${fate.why}` };
  });
}

export function leavingStandbys(view: StoreView, node: NodeRow): readonly LeavingVolume[] {
  return standbysOn(view, node).map((row) => {
    const about = describe(view, row);
    const fate = fateOf(view, row);
    const counts = `this is its standby, and the copy on ${homeName(view, row)} counts`;
    if (fate.kind === 'moves')
      return isDown(node)
        ? { ...about, Fate: 'stays', Reason: `${counts}. Another node gets a new standby` }
        : { ...about, Fate: 'moves', IsStandby: true };
    return fate.kind === 'needed'
      ? {
          ...about,
          Fate: 'blocked',
          Reason: `the standby here may have the latest writes, and ${fate.why}. See "shoal status"`,
        }
      : {
          ...about,
          Fate: 'stays',
          Reason: `${counts}. It cannot fail over afterwards: ${fate.why}`,
        };
  });
}

/** @throws ShoalError `failedPrecondition` if the node may have the only current copy of a pair */
export function refuseIfCopyNeeded(view: StoreView, node: NodeRow): void {
  const row = pairsOn(view, node.id).find(
    (one) => activeStandby(one) && whyStandbyNeeded(view, [one]),
  );
  if (row === undefined) return;
  throw refused(
    `the node may have the only current copy of volume ${row.id}: bring it back, choose the other copy with "shoal volume standby promote", or give --force`,
  );
}

function standbysOn(view: StoreView, { id }: NodeRow): readonly VolumeRow[] {
  return pairsOn(view, id).filter(({ home }) => home.nodeId !== id);
}

function describe(view: StoreView, row: VolumeRow): Pick<LeavingVolume, 'Name' | 'Services'> {
  const Services = usersOf(view, [row]).map(({ current }) => current.spec.name);
  return { Name: row.id, Services: Services.toSorted() };
}

/** A state that passes by itself counts as `moves`, so that the caller waits for its end. */
function fateOf(view: StoreView, row: VolumeRow): Fate {
  if (activeStandby(row) === undefined || activeOperation(row) !== undefined)
    return { kind: 'moves' };
  const pairs = standbyGroup(view, row);
  const unsure = pairs.find((one) => whyStandbyNeeded(view, [one]) !== undefined);
  const state = unsure && standbyState(view, unsure);
  if (state !== undefined) {
    const passes = state.remedy === '' && !isDown(standbyNode(view, row));
    return passes ? { kind: 'moves' } : { kind: 'needed', why: state.reason };
  }
  const next = nextStandby(view, pairs);
  return typeof next === 'string' ? { kind: 'stays', why: next } : { kind: 'moves' };
}
