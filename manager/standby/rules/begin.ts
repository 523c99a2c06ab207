// The change set that begins new pairs and grows existing ones.
import {
  Conversion,
  newVolume,
  newVolumeHome,
  newVolumeOperation,
  newVolumeStandby,
  Table,
  VolumeOperationKind,
  VolumeOperationState,
  type VolumeOperation,
  type VolumeStandby,
} from '../../../proto/gen/objects.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { createOp, homeOf, readBucket, readOf } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { putHome, putOperation, readVolume } from '../../volumes/rules/changes.ts';
import { copyOn } from '../../volumes/rules/copies.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { checkOfNew } from './trust.ts';
import type { Sizes } from './wanted.ts';
import { standbyPorts } from '../../../common/pure/net/data-plane.ts';
import { routeSettingsOf } from '../../specs/routes/routes.ts';
import type { Draft } from '../../store/decider.ts';

/** A pair's minor is also its port. */
const firstMinor = standbyPorts.first;
export const pairsMax: number = standbyPorts.last - firstMinor + 1;
const volumesBucket = 'volumes';

/** What volumes that fail over together are to get. */
export interface PairOffer {
  readonly home: NodeRow;
  readonly standby: NodeRow;
  readonly added: Sizes;
  readonly grown: Sizes;
}

/** The numbers that no pair, host or published port uses, those above the highest pair's first. */
export function freeMinors(view: StoreView): readonly number[] {
  const used = view.rows(Table.volumes).flatMap(({ home }) => home.standby?.minor ?? []);
  const reports = view.nodes().flatMap(({ status }) => status.description?.standby ?? []);
  const { httpPort, httpsPort } = routeSettingsOf(view);
  const ports = [
    httpPort,
    httpsPort,
    ...reports.flatMap(({ foreignPorts }) => foreignPorts.map(Number)),
    ...view
      .rows(Table.services)
      .flatMap(({ current }) => current.spec.endpoint?.ports ?? [])
      .map(({ publishedPort }) => publishedPort),
  ];
  const taken = new Set([
    ...used,
    ...reports.flatMap(({ foreignMinors }) => foreignMinors.map(Number)),
    ...ports,
  ]);
  const start = Math.max(firstMinor - 1, ...used) + 1 - firstMinor;
  return Array.from(
    { length: pairsMax },
    (_, index) => firstMinor + ((start + index) % pairsMax),
  ).filter((minor) => !taken.has(minor));
}

/** Says why no wildcard listener may have the TCP port; undefined if no pair uses it. */
export function whyPairPort(view: StoreView, port: number): string | undefined {
  const { first, last } = standbyPorts;
  if (port < first || port > last) return undefined;
  const isUsed = view.rows(Table.volumes).some(({ home }) => home.standby?.port === port);
  return isUsed ? `a standby replicates on it; choose a port outside ${first}-${last}` : undefined;
}

/** The set reads every home, so that of two concurrent sets only one takes a minor, or the last of a disk. */
export function beginPairs(
  view: StoreView,
  offer: PairOffer,
  start: Pick<VolumeOperation, 'id' | 'startedAtMs'> & Partial<VolumeOperation>,
): Pick<Draft, 'reads' | 'ops'> {
  const { home: node, added, grown } = offer;
  const operation = newVolumeOperation({
    ...start,
    kind: VolumeOperationKind.operationMove,
    conversion: Conversion.conversionToPair,
    toNodeId: node.id,
  });
  const minors = freeMinors(view);
  const adding = [...added].flatMap(([id, sizeBytes], index) => {
    const minor = minors[index] ?? 0;
    const check = checkOfNew(start.startedAtMs);
    const standby = newPair(offer.standby, { minor, sizeBytes, check, sinceMs: start.startedAtMs });
    const home = { ...rowAt(view, id, node).home, standby };
    return volumeRow(view, id) === undefined
      ? [createOp({ kind: 'volume', value: newVolume({ id, home, operation }) })]
      : [putHome(id, home), putOperation(id, operation)];
  });
  const growing = [...grown].flatMap(([id, sizeBytes]) => {
    const home = volumeRow(view, id)?.home;
    if (home?.standby === undefined) return [];
    const standby = { ...home.standby, sizeBytes, epoch: home.standby.epoch + 1 };
    return putHome(id, { ...home, standby });
  });
  const names = [...added.keys(), ...grown.keys()];
  const others = view.rows(Table.volumes).filter(({ id }) => !names.includes(id));
  const reads = [
    readBucket(volumesBucket, view.bucketVersion(volumesBucket)),
    ...names.flatMap((name) => readVolume(view, name)),
    ...others.map((row) => readOf({ ...homeOf.volumeHome, key: row.id }, row.placementVersion)),
  ];
  return { reads, ops: [...adding, ...growing] };
}

function newPair(
  node: NodeRow,
  fields: Pick<VolumeStandby, 'minor' | 'sizeBytes' | 'check' | 'sinceMs'>,
): VolumeStandby {
  const pairId = `${Math.floor(fields.sinceMs).toString(36)}${fields.minor}`;
  return newVolumeStandby({
    ...fields,
    pairId,
    nodeId: node.id,
    nodeName: nodeName(node),
    epoch: 1,
    port: fields.minor,
    homeCopyId: `${pairId}a`,
    standbyCopyId: `${pairId}b`,
  });
}

/** The volume's row as it would be with `node` as its home. */
export function rowAt(view: StoreView, id: string, node: NodeRow): VolumeRow {
  const place = { nodeId: node.id, nodeName: nodeName(node) };
  const row = volumeRow(view, id);
  if (row !== undefined) return { ...row, home: { ...row.home, ...place } };
  const copy = copyOn(node, id);
  const home = newVolumeHome({
    ...place,
    generation: (copy?.record?.generation ?? 0) + 1,
    lineage: copy?.record?.lineage ?? `${view.clusterId() ?? ''}-${view.clusterMs}`,
    sinceMs: view.clusterMs,
    established: copy?.empty === false,
  });
  const versions = { rowVersion: 0, statusVersion: 0, placementVersion: 0, desiredVersion: 0 };
  const absent = { operation: undefined, backups: undefined, unknown: undefined };
  return { id, home, createdAtMs: 0, updatedAtMs: 0, ...versions, ...absent };
}

/** The volume's latest operation, if it was to give the volume a standby. */
export function pairingOf(row: VolumeRow | undefined): VolumeOperation | undefined {
  return row?.operation?.conversion === Conversion.conversionToPair ? row.operation : undefined;
}

export function failedPairing(row: VolumeRow | undefined): VolumeOperation | undefined {
  const operation = pairingOf(row);
  return operation?.state === VolumeOperationState.operationFailed ? operation : undefined;
}
