// Where volumes with a standby can move. They move by a swap of roles, to a third node after the standby has gone there.
import { followersOf } from '../../volumes/rules/groups/group-volumes.ts';
import { whyNotTogether } from '../../scheduler/fit-together.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { activeStandby, isInSync, liveReports, standbyNode } from '../rules/pairs.ts';
import { standbyState } from '../rules/state.ts';
import { isDifferent, whyUntrusted } from '../rules/trust.ts';
import { pickDestination, whyNotDestination } from '../../volumes/placement/destination.ts';
import { pickStandby, whyNotStandby } from './standby-node.ts';

export function pairsAmong(volumes: readonly VolumeRow[]): readonly VolumeRow[] {
  return volumes.filter((row) => activeStandby(row) !== undefined);
}

export function sizesOf(pairs: readonly VolumeRow[]): readonly number[] {
  return pairs.map(({ home }) => home.standby?.sizeBytes ?? 0);
}

/** Returns why the standby's copy of one of the pairs must not be given up: it may be the only good one. */
export function whyStandbyNeeded(view: StoreView, pairs: readonly VolumeRow[]): string | undefined {
  const unsure = pairs.find((row) => {
    const pair = activeStandby(row);
    const { home } = liveReports(view, row);
    if (pair === undefined || pair.isDoubted || pair.isForced || pair.isHandingOver) return true;
    if (isDifferent(row)) return true;
    return home?.isServing !== true || home.holdsWrites || home.disk !== 'UpToDate';
  });
  return unsure && `the home's copy of ${unsure.id} is not known to be current`;
}

/** Like `whyNotDestination`, for volumes of which some may have a standby. */
export function whyNotTarget(
  view: StoreView,
  volumes: readonly VolumeRow[],
  node: NodeRow,
): string | undefined {
  const converted = volumes.find((row) => row.home.standby && !activeStandby(row));
  if (converted !== undefined) return `the standby of ${converted.id} is being added or removed`;
  const damaged = volumes.find(isDifferent);
  if (damaged !== undefined) return `the two copies of ${damaged.id} differ; see "shoal status"`;
  const apart = pairsAmong(volumes).filter(({ home }) => home.standby?.nodeId !== node.id);
  if (apart.length === 0) return whyNotDestination(view, volumes, node);
  return (
    whyStandbyNeeded(view, apart) ??
    whyNotStandby(view, apart, sizesOf(apart), node) ??
    whyNotDestination(view, volumes, node)
  );
}

/** Like `pickDestination`. Volumes with a standby go to its node, if their services can. */
export function pickTarget(
  view: StoreView,
  volumes: readonly VolumeRow[],
  failedNodeIds: readonly string[],
): NodeRow | string {
  const pairs = volumes.filter(({ home }) => home.standby !== undefined);
  if (pairs[0] === undefined) return pickDestination(view, volumes, failedNodeIds);
  const whyNot = (node: NodeRow): string | undefined => whyNotTarget(view, volumes, node);
  const doubt = pairsAmong(pairs)
    .map((row) => whyUntrusted(view, row))
    .find(Boolean);
  if (doubt !== undefined) return `${doubt.why}: ${doubt.remedy}`;
  const own = standbyNode(view, pairs[0]);
  return own && whyNot(own) === undefined ? own : pickStandby(view, pairs, sizesOf(pairs), whyNot);
}

/** Returns why the home could not pass its role on now. A home whose disk has failed writes to the standby's alone. */
export function whyNoHandOver(view: StoreView, row: VolumeRow): string | undefined {
  const pair = activeStandby(row);
  const { home, standby } = liveReports(view, row);
  const isOnStandby = home?.disk === 'Diskless' && home.isConnected && standby?.disk === 'UpToDate';
  if (isInSync(view, row) || (isOnStandby && pair?.isInSync && !pair.isDoubted)) return undefined;
  return `the standby of volume ${row.id} is not in sync: ${standbyState(view, row)?.reason}`;
}

/** The node that can take the volumes and their services at once, with nothing to copy. */
export function readyStandby(view: StoreView, volumes: readonly VolumeRow[]): NodeRow | undefined {
  const node = volumes[0] && standbyNode(view, volumes[0]);
  const isReady = (row: VolumeRow): boolean =>
    row.home.standby?.nodeId === node?.id &&
    (whyNoHandOver(view, row) ?? whyUntrusted(view, row)) === undefined;
  if (node === undefined || !volumes.every(isReady)) return undefined;
  return whyNotTogether(view, followersOf(view, volumes), node) === undefined ? node : undefined;
}
