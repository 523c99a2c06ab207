// The change sets of `shoal volume standby add`, `grow` and `rm`.
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { refused } from '../../../common/pure/errors.ts';
import { standbyLabel } from '../../../common/pure/labels/labels.ts';
import { Conversion, VolumeOperationKind } from '../../../proto/gen/objects.ts';
import type { StandbyChange } from '../../../proto/http/standbys.ts';
import type { StandbyOrder } from '../../../proto/ports/standby-api.ts';
import { refuserOf } from '../../operations/ruling.ts';
import type { Change } from '../../proposer/submit.ts';
import { stacksOfVolume } from '../../stacks/plan/rules/owners.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { offerPairs, offerReason } from '../placement/pair-offer.ts';
import { activeOperation, beginOperation, readVolume } from '../../volumes/rules/changes.ts';
import { homeName, homeNode } from '../../volumes/rules/copies.ts';
import { beginPairs } from '../rules/begin.ts';
import { liveReports, standbyName } from '../rules/pairs.ts';
import { standbyState } from '../rules/state.ts';
import { reservedBytes, tiedNames } from '../rules/wanted.ts';
import { possibleUsers } from '../../volumes/rules/users.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { isPreview } from '../../controlapi/services/standbys.ts';
import { checkpointWarnings, describeOffer, describePair, groupWarnings } from './standby-plans.ts';
import { whyNoCopy } from '../rules/room.ts';

/** An order with the rows of its volumes, and the operation that it may begin. */
export interface FoundOrder extends StandbyOrder {
  readonly rows: readonly VolumeRow[];
  readonly start: { readonly id: string; readonly startedAtMs: number };
}

export function addChange(view: StoreView, order: FoundOrder): Change<StandbyChange> {
  const { rows, sizeBytes, nodeRef } = order;
  const nodeId = nodeRef === '' ? undefined : findNode(view, nodeRef).id;
  for (const row of rows) {
    const { id } = row;
    const { standby } = row.home;
    if (stacksOfVolume(view, id).some((stack) => isPreview(view, stack)))
      throw refused(`volume ${id} cannot get a standby: a preview reserves no disk space`);
    if (
      standby &&
      (standby.sizeBytes !== sizeBytes || (nodeId ?? standby.nodeId) !== standby.nodeId)
    )
      throw refused(
        `volume ${id} already has a standby of ${humanBytes(standby.sizeBytes)} on ${standbyName(view, row)}: "shoal volume standby grow" enlarges it`,
      );
  }
  if (rows.some(({ home }) => home.standby === undefined)) return reserve(view, order);
  const Volumes = rows.map((row) => describePair(view, row, 'keep'));
  return unchanged({ Volumes, OperationID: runningId(rows, Conversion.conversionToPair) });
}

export function growChange(view: StoreView, order: FoundOrder): Change<StandbyChange> {
  const { rows, names, sizeBytes } = order;
  const larger = names.find((name) => reservedBytes(view, name) > sizeBytes);
  if (larger !== undefined)
    throw refused(
      `volume ${larger} has ${humanBytes(reservedBytes(view, larger))}, and cannot shrink: give the new total, or remove its standby and add a smaller one`,
    );
  if (names.some((name) => reservedBytes(view, name) < sizeBytes)) return reserve(view, order);
  const reports = rows.map((row) => liveReports(view, row));
  return unchanged({
    Volumes: rows.map((row) => describePair(view, row, 'keep')),
    Grown: reports.every(({ home }) => home?.isServing === true && home.sizeBytes >= sizeBytes),
    Warnings: reports.flatMap(({ home, standby }) => home?.error || standby?.error || []),
  });
}

function reserve(view: StoreView, order: FoundOrder): Change<StandbyChange> {
  const { sizeBytes, nodeRef, start } = order;
  checkOneHome(view, order.rows);
  const names = tiedNames(view, order.names);
  checkIdle(view, names);
  const sizes = new Map(order.names.map((name) => [name, sizeBytes]));
  const standby = nodeRef === '' ? undefined : findNode(view, nodeRef);
  const offer = offerPairs(view, { names, sizes, standby });
  if (typeof offer === 'string') throw refused(offer);
  const result = {
    Volumes: describeOffer(view, offer),
    OperationID: offer.added.size > 0 ? start.id : '',
    Warnings: [...groupWarnings(view, [...offer.added.keys()]), ...checkpointWarnings(view, offer)],
  };
  return { ...beginPairs(view, offer, start), reason: offerReason(offer), claims: [], result };
}

export function removeChange(view: StoreView, order: FoundOrder): Change<StandbyChange> {
  const { rows, names, start } = order;
  const conversion = Conversion.conversionToPlain;
  const Volumes = rows.map((row) => describePair(view, row, 'remove'));
  const running = runningId(rows, conversion);
  if (running !== '') return unchanged({ Volumes, OperationID: running });
  checkOneHome(view, rows);
  checkIdle(view, names);
  for (const row of rows) {
    const why = whyKept(view, row, rows);
    if (why !== undefined) throw refused(`volume ${row.id} keeps its standby: ${why}`);
  }
  const kind = VolumeOperationKind.operationMove;
  const toNodeId = rows[0]?.home.nodeId ?? '';
  return {
    reason: reasonWith('standby remove', names.join(', ')),
    reads: names.flatMap((name) => readVolume(view, name)),
    claims: [],
    ops: beginOperation(rows, { ...start, kind, conversion, toNodeId }),
    result: { Volumes, OperationID: start.id, Warnings: [] },
  };
}

function whyKept(view: StoreView, row: VolumeRow, all: readonly VolumeRow[]): string | undefined {
  const asking = possibleUsers(view, row.id).find(({ current }) =>
    current.spec.volumes?.standbys.has(row.id),
  );
  if (asking !== undefined)
    return `service ${asking.current.spec.name} mounts it with the label ${standbyLabel}, which would add the standby again. First remove the label and deploy, which restarts nothing`;
  const others = tiedNames(view, [row.id]).filter(
    (name) => reservedBytes(view, name) > 0 && !all.some(({ id }) => id === name),
  );
  if (others.length > 0)
    return `it fails over together with ${others.join(', ')}, so name all of them`;
  const { state, reason = '' } = standbyState(view, row) ?? {};
  const node = homeNode(view, row);
  if (state === 'waiting' || node === undefined)
    return `its data cannot be read, because ${reason}`;
  const usedOf = (one: VolumeRow): number =>
    (reservedBytes(view, one.id) * (liveReports(view, one).home?.usedPercent ?? 0)) / 100;
  const why = whyNoCopy(
    view,
    node,
    all.reduce((sum, one) => sum + usedOf(one), 0),
  );
  return why && `${homeName(view, row)} cannot take the plain copy: ${why}`;
}

/** The id of the conversion that all the volumes are in, or empty. */
function runningId(rows: readonly VolumeRow[], conversion: Conversion): string {
  const [first, ...rest] = rows.map(activeOperation);
  const isOne = first?.conversion === conversion && rest.every((one) => one?.id === first.id);
  return isOne ? first.id : '';
}

function checkOneHome(view: StoreView, [first, ...rest]: readonly VolumeRow[]): void {
  const other = rest.find(({ home }) => home.nodeId !== first?.home.nodeId);
  if (first === undefined || other === undefined) return;
  throw refused(
    `volume ${first.id} is on ${homeName(view, first)}, but ${other.id} is on ${homeName(view, other)}: name the volumes of one node at a time`,
  );
}

function checkIdle(view: StoreView, names: readonly string[]): void {
  const refuser = refuserOf(view, 'move', names);
  if (refuser === undefined) return;
  const ending = refuser.ending ? `, or end it with "${refuser.ending}"` : '';
  throw refused(`${refuser.title} is under way: wait for it${ending}`);
}

function unchanged(fields: Partial<StandbyChange>): Change<StandbyChange> {
  const result = { Volumes: [], OperationID: '', Warnings: [], ...fields };
  return { reason: '', reads: [], claims: [], ops: [], result };
}
