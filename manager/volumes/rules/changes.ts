import { refused, type ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { Op, Read } from '../../../proto/gen/changeset.ts';
import {
  newVolume,
  newVolumeHome,
  newVolumeOperation,
  VolumeOperationKind,
  VolumeOperationState,
  type VolumeHome,
  type VolumeOperation,
  Table,
} from '../../../proto/gen/objects.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { holderId } from '../../store/node-machines.ts';
import { createOp, homeOf, putOp, readOf } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { copiesOf, copyOn } from './copies.ts';
import { volumeGroup, volumeRow } from './users.ts';
import { operationErrorCode } from '../../../common/pure/cluster/older-texts.ts';

/** Preconditions: the volume's home and operation are unchanged, or it still has no home. */
export function readVolume(view: StoreView, name: string): readonly Read[] {
  const row = volumeRow(view, name);
  return [
    readOf({ ...homeOf.volumeHome, key: name }, row?.placementVersion ?? 0),
    readOf({ ...homeOf.volumeOperation, key: name }, row?.desiredVersion ?? 0),
  ];
}

export function putHome(name: string, value: VolumeHome): Op {
  return putOp({ ...homeOf.volumeHome, key: name }, { kind: 'volumeHome', value });
}

export function putOperation(name: string, value: VolumeOperation): Op {
  return putOp({ ...homeOf.volumeOperation, key: name }, { kind: 'volumeOperation', value });
}

/**
 * Makes `node` the volume's home, with a generation above that of every known copy. A volume
 * without a home continues the lineage of the node's copy, if that has one. The copy counts as it
 * is, which ends the wait for vanished data.
 * @throws ShoalError `failedPrecondition` if that would take a volume with a standby away from its pair
 */
export function setHome(view: StoreView, name: string, node: NodeRow, clusterMs: number): Op {
  const before = volumeRow(view, name)?.home;
  const home = plainHome(view, name, node, clusterMs);
  if (before === undefined)
    return createOp({ kind: 'volume', value: newVolume({ id: name, home }) });
  if (before.standby !== undefined && before.nodeId !== node.id) {
    const where = `its home is ${before.nodeName}, not ${nodeName(node)}`;
    throw refused(`volume ${name} has a standby, and ${where}`);
  }
  return putHome(name, { ...home, standby: before.standby });
}

/** The home that `setHome` writes, without a standby. Storing it gives up a pair, whose copies are then diverged. */
export function plainHome(
  view: StoreView,
  name: string,
  node: NodeRow,
  clusterMs: number,
): VolumeHome {
  const before = volumeRow(view, name)?.home;
  const copy = copyOn(node, name);
  const lineage =
    before?.lineage ?? copy?.record?.lineage ?? `${view.clusterId() ?? ''}-${clusterMs}`;
  const generations = copiesOf(view, name)
    .flatMap((each) => each.copy.record ?? [])
    .filter((record) => record.lineage === lineage)
    .map(({ generation }) => generation);
  return newVolumeHome({
    nodeId: node.id,
    nodeName: nodeName(node),
    machineId: holderId(node),
    generation: Math.max(before?.generation ?? 0, ...generations) + 1,
    lineage,
    sinceMs: before?.nodeId === node.id ? before.sinceMs : clusterMs,
    established: copy !== undefined,
    givenUpCopyIds: before?.givenUpCopyIds ?? [],
    missedRuns: before?.missedRuns ?? [],
    missedSinceMs: before?.missedSinceMs ?? 0,
    staleCopyIds: before?.staleCopyIds ?? [],
    discardedCopyIds: before?.discardedCopyIds ?? [],
  });
}

/** Replaces fields in an op that puts a home. */
export function withHomeFields(put: Op, fields: Partial<VolumeHome>): Op {
  const { key = '', value } = put.op?.kind === 'put' ? put.op.value : {};
  return value?.kind === 'volumeHome' ? putHome(key, { ...value.value, ...fields }) : put;
}

/** The volume's operation while it has not ended. */
export function activeOperation(volume: VolumeRow | undefined): VolumeOperation | undefined {
  const operation = volume?.operation;
  const isActive =
    operation !== undefined && operation.state <= VolumeOperationState.operationStopping;
  return isActive ? operation : undefined;
}

/** The active operation, unless it waits for other work. */
export function begunOperation(volume: VolumeRow | undefined): VolumeOperation | undefined {
  const operation = activeOperation(volume);
  return operation?.waitingSinceMs ? undefined : operation;
}

/** The volumes of an active operation. */
export function volumesOfOperation(view: StoreView, id: string): readonly VolumeRow[] {
  return view.rows(Table.volumes).filter((row) => activeOperation(row)?.id === id);
}

export function operationKindOf({ kind }: VolumeOperation): 'move' | 'restore' | 'backup' {
  if (kind === VolumeOperationKind.operationMove) return 'move';
  return kind === VolumeOperationKind.operationRestore ? 'restore' : 'backup';
}

export function operationVerb(operation: VolumeOperation): string {
  return operation.importSource === '' ? operationKindOf(operation) : 'import';
}

/** A volume that the services of a moving volume have gained since the move began. They could start on neither node after it. */
export function leftOutOfMove(view: StoreView, row: VolumeRow): VolumeRow | undefined {
  const move = activeOperation(row);
  if (move?.kind !== VolumeOperationKind.operationMove || stopsTasks(row)) return undefined;
  if (move.toNodeId === row.home.nodeId || row.home.standby !== undefined) return undefined;
  return volumeGroup(view, row).find(({ operation }) => operation?.id !== move.id);
}

/** True while an operation needs the tasks at the volume's home to be stopped. */
export function stopsTasks(volume: VolumeRow | undefined): boolean {
  return volume?.operation?.state === VolumeOperationState.operationStopping;
}

/** Begins one operation on all of `volumes`, in place of one that has ended or gives way. The caller reads them with `readVolume`. */
export function beginOperation(
  volumes: readonly VolumeRow[],
  fields: Partial<VolumeOperation> & Pick<VolumeOperation, 'id' | 'kind' | 'startedAtMs'>,
): readonly Op[] {
  return volumes.map((row) =>
    putOperation(row.id, newVolumeOperation({ ...fields, followsId: succeededId(row) })),
  );
}

function succeededId({ operation }: VolumeRow): string {
  return operation?.state === VolumeOperationState.operationDone ? operation.id : '';
}

/**
 * Ends the volume's active operation as failed. A move may have sealed the home's copy, so the
 * generation rises, which lets tasks start on that copy again.
 */
export function failOperation(
  volume: VolumeRow,
  { code: errorCode, error }: Failure,
  clusterMs: number,
): readonly Op[] {
  const { id, home } = volume;
  const operation = activeOperation(volume);
  if (operation === undefined) return [];
  const state = VolumeOperationState.operationFailed;
  const failed = putOperation(id, { ...operation, state, error, errorCode, endedAtMs: clusterMs });
  const maySeal = operation.kind === VolumeOperationKind.operationMove && stopsTasks(volume);
  return maySeal ? [failed, putHome(id, { ...home, generation: home.generation + 1 })] : [failed];
}

/** Why an operation has failed. `damaged` concerns its snapshot, and only after `failed` may another attempt succeed. */
type FailureCode = 'cancelled' | 'damaged' | 'lasting' | 'failed';

interface Failure {
  readonly code: FailureCode;
  readonly error: string;
}

export function failureCode({ errorCode, error }: VolumeOperation): FailureCode {
  return errorCode === '' ? operationErrorCode(error) : (errorCode as FailureCode);
}

/** The failure that `thrown` means for an operation. */
export function failureOf({ kind, snapshot }: VolumeOperation, thrown: ShoalError): Failure {
  const error = thrown.message.slice(0, limits.taskTextLength);
  const readsSnapshot = kind === VolumeOperationKind.operationRestore && snapshot !== '';
  if (thrown.code === 'corrupt' && readsSnapshot) return { code: 'damaged', error };
  const isLasting = thrown.code === 'diskFull' || thrown.fields['isLasting'] === true;
  return { code: isLasting ? 'lasting' : 'failed', error };
}

/** True for a backup with stopped tasks for which no user has asked. */
export function isScheduledBackup(row: VolumeRow | undefined): boolean {
  const { requested = 0, served = 0 } = row?.backups ?? {};
  return activeOperation(row)?.kind === VolumeOperationKind.operationBackup && requested <= served;
}
