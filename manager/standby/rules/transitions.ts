// The changes of a pair's row. Each raises the epoch, so of two requests for one epoch only one commits.
import type { Op } from '../../../proto/gen/changeset.ts';
import {
  newStandbyCheck,
  VolumeOperationKind,
  type VolumeHome,
  type VolumeStandby,
} from '../../../proto/gen/objects.ts';
import { PairChange, type ChangePairsRequest } from '../../../proto/gen/standby.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { Draft } from '../../store/decider.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import {
  activeOperation,
  failOperation,
  putHome,
  readVolume,
} from '../../volumes/rules/changes.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { activeStandby, standbyGroup, standbyNode } from './pairs.ts';
import { givenUpMax, imagesOn, pairedIds } from './stray.ts';
import { checkOfNew, isDifferent, whyUntrusted } from './trust.ts';

export const staleCopiesMax = 16;

const actions: ReadonlyMap<PairChange, string> = new Map([
  [PairChange.pairBehind, 'standby behind'],
  [PairChange.pairInSync, 'standby in sync'],
  [PairChange.pairPromote, 'standby promoted'],
  [PairChange.pairHandedOver, 'standby took over'],
  [PairChange.pairRejoin, 'standby connects'],
  [PairChange.pairPrepare, 'standby lost its home'],
  [PairChange.pairSettled, 'standby settled'],
]);

const byStandby: ReadonlySet<PairChange> = new Set([
  PairChange.pairPromote,
  PairChange.pairRejoin,
  PairChange.pairPrepare,
]);

const ofWholeGroup: ReadonlySet<PairChange> = new Set([
  PairChange.pairPromote,
  PairChange.pairHandedOver,
  PairChange.pairPrepare,
]);

/** The change set for the request of node `nodeId`, or why it is refused. */
export function changePairs(
  view: StoreView,
  nodeId: string,
  request: ChangePairsRequest,
  clusterMs: number,
): Draft | { readonly refusal: string } {
  const { change, pairs } = request;
  const action = actions.get(change);
  const names = pairs.map(({ name }) => name);
  if (action === undefined) return { refusal: 'the manager does not know this change' };
  if (names.length === 0 || new Set(names).size < names.length)
    return { refusal: 'the request must name each of its volumes once' };
  const ops: Op[] = [];
  let where = '';
  for (const { name, copyId, epoch } of pairs) {
    const row = volumeRow(view, name);
    const pair = row?.home.standby;
    if (row === undefined || pair === undefined)
      return { refusal: `volume ${name} has no standby` };
    const hasRole = byStandby.has(change)
      ? pair.nodeId === nodeId && pair.standbyCopyId === copyId
      : row.home.nodeId === nodeId && pair.homeCopyId === copyId;
    if (!hasRole) return { refusal: `the node has another role for volume ${name}` };
    if (pair.epoch !== epoch) return { refusal: `the standby of volume ${name} has changed` };
    const refusal = refusalOf(view, row, pair, request);
    if (refusal !== '') return { refusal };
    ops.push(putHome(name, changed(row.home, pair, change, clusterMs)));
    if (change === PairChange.pairPromote && !movesTo(row, nodeId))
      ops.push(...interrupt(row, clusterMs));
    where = pair.nodeName;
  }
  const reads = names.flatMap((name) => readVolume(view, name));
  return { reason: `${action}: ${names.join(', ')} on ${where}`, reads, claims: [], ops };
}

function refusalOf(
  view: StoreView,
  row: VolumeRow,
  pair: VolumeStandby,
  { change, pairs }: ChangePairsRequest,
): string {
  if (change === PairChange.pairRejoin) return '';
  if (change === PairChange.pairSettled) return pair.isDoubted ? unknownCopy(view, row) : '';
  if (pair.isDoubted) return `the copies of volume ${row.id} have not been compared`;
  if (change === PairChange.pairInSync && isDifferent(row))
    return `the copies of volume ${row.id} differ`;
  if (!ofWholeGroup.has(change)) return '';
  if (activeStandby(row) === undefined || !pair.isInSync)
    return `the standby of volume ${row.id} is not in sync`;
  if (change === PairChange.pairHandedOver && !pair.isHandingOver)
    return `volume ${row.id} is to stay on its home`;
  // An admin may have asked for a swap.
  const doubt = change === PairChange.pairHandedOver ? undefined : whyUntrusted(view, row);
  if (doubt !== undefined) return doubt.why;
  const apart = standbyGroup(view, row).find(
    ({ id, home }) =>
      home.standby?.nodeId !== pair.nodeId || !pairs.some(({ name }) => name === id),
  );
  return apart === undefined ? '' : `volume ${row.id} cannot move without volume ${apart.id}`;
}

/** A row that went back in time does not know a later standby, which may have become the home. */
function unknownCopy(view: StoreView, { id, home }: VolumeRow): string {
  const known = [...home.staleCopyIds, ...pairedIds(home)];
  for (const node of view.nodes()) {
    if (imagesOn(node).some(({ name, copyId }) => name === id && !known.includes(copyId)))
      return `node ${nodeName(node)} has a third copy of volume ${id}, which may be the newest`;
  }
  return '';
}

function changed(
  home: VolumeHome,
  pair: VolumeStandby,
  change: PairChange,
  clusterMs: number,
): VolumeHome {
  const next = (fields: Partial<VolumeStandby>): VolumeStandby => raised(pair, fields, clusterMs);
  switch (change) {
    case PairChange.pairBehind:
    case PairChange.pairRejoin:
      return { ...home, standby: next({ isInSync: false }) };
    case PairChange.pairInSync:
      return { ...home, standby: next({ isInSync: true }) };
    case PairChange.pairPrepare:
      return { ...home, standby: next({}) };
    case PairChange.pairSettled:
      return { ...home, standby: next({ isInSync: false, isDoubted: false, isForced: false }) };
    case PairChange.pairPromote:
      return swapped(home, next({ isInSync: false, failedOverAtMs: clusterMs }), clusterMs);
    case PairChange.pairHandedOver:
      return swapped(home, next({}), clusterMs);
  }
}

function raised(
  pair: VolumeStandby,
  fields: Partial<VolumeStandby>,
  clusterMs: number,
): VolumeStandby {
  const sinceMs = (fields.isInSync ?? pair.isInSync) === pair.isInSync ? pair.sinceMs : clusterMs;
  return { ...pair, sinceMs, ...fields, epoch: pair.epoch + 1 };
}

function swapped(home: VolumeHome, pair: VolumeStandby, clusterMs: number): VolumeHome {
  return {
    ...home,
    nodeId: pair.nodeId,
    nodeName: pair.nodeName,
    generation: home.generation + 1,
    sinceMs: clusterMs,
    standby: {
      ...pair,
      nodeId: home.nodeId,
      nodeName: home.nodeName,
      homeCopyId: pair.standbyCopyId,
      standbyCopyId: pair.homeCopyId,
      isHandingOver: false,
      sinceMs: clusterMs,
    },
  };
}

function movesTo(row: VolumeRow, nodeId: string): boolean {
  const operation = activeOperation(row);
  return operation?.kind === VolumeOperationKind.operationMove && operation.toNodeId === nodeId;
}

/** Fails the operation that counted on the former home. The caller writes the home, with a new generation. */
function interrupt(row: VolumeRow, clusterMs: number): readonly Op[] {
  const error = 'a copy of the volume was promoted in the meantime';
  return failOperation(row, { code: 'failed', error }, clusterMs).slice(0, 1);
}

/** The home after a comparison has found a difference. The standby then disconnects, and keeps its image as it is. */
export function withDifference(home: VolumeHome, atBytes: number, clusterMs: number): VolumeHome {
  if (home.standby === undefined) return home;
  const found = { isDifferent: true, isTrusted: false, isRunning: false, comparedBytes: atBytes };
  const check = newStandbyCheck({ ...home.standby.check, ...found, error: '' });
  const fields = { isInSync: false, isHandingOver: false, check };
  return { ...home, standby: raised(home.standby, fields, clusterMs) };
}

/**
 * The home with a new, empty standby on `node`. The former standby's copy becomes stale, or diverged if it was not verified, so the
 * caller first checks that the pair is not doubted, and that the home serves from an `UpToDate` disk.
 */
export function replaceStandby(
  row: VolumeRow,
  { node, copyId }: { readonly node: NodeRow; readonly copyId: string },
  clusterMs: number,
): VolumeHome {
  const { home } = row;
  const pair = home.standby;
  if (pair === undefined) return home;
  const place = { nodeId: node.id, nodeName: nodeName(node), standbyCopyId: copyId };
  const check = checkOfNew(clusterMs);
  const state = { isInSync: false, isHandingOver: false, sinceMs: clusterMs, check };
  return {
    ...home,
    standby: raised(pair, { ...place, ...state }, clusterMs),
    ...(pair.check?.isTrusted === true
      ? { staleCopyIds: [...home.staleCopyIds, pair.standbyCopyId].slice(-staleCopiesMax) }
      : { givenUpCopyIds: [...home.givenUpCopyIds, pair.standbyCopyId].slice(-givenUpMax) }),
  };
}

/**
 * An admin's override: the copy on `nodeId`, one of the pair's two nodes, counts as it is. The other
 * node keeps its copy as diverged, and gets an empty one named `copyId`. The caller reads the row with `readVolume`.
 */
export function forcePromotion(
  view: StoreView,
  row: VolumeRow,
  { nodeId, copyId }: { readonly nodeId: string; readonly copyId: string },
  clusterMs: number,
): readonly Op[] {
  const { home } = row;
  if (home.standby === undefined) return [];
  const flags = { isInSync: false, isHandingOver: false, isDoubted: false, isForced: true };
  // A removed node cannot take part in the resync that would make the copies equal.
  const check = homeNode(view, row) && standbyNode(view, row) && checkOfNew(clusterMs);
  const pair = raised(home.standby, { ...flags, check, sinceMs: clusterMs }, clusterMs);
  const next =
    nodeId === home.nodeId
      ? { ...home, generation: home.generation + 1, standby: { ...pair, standbyCopyId: copyId } }
      : swapped(home, { ...pair, homeCopyId: copyId }, clusterMs);
  const other = nodeId === home.nodeId ? pair.standbyCopyId : pair.homeCopyId;
  const givenUpCopyIds = [...home.givenUpCopyIds, other].slice(-givenUpMax);
  return [putHome(row.id, { ...next, givenUpCopyIds }), ...interrupt(row, clusterMs)];
}
