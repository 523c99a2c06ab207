// Tells the user how to undo what a failed release has done to the data.
import { asId } from '../../../../common/pure/ids.ts';
import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import {
  type Release,
  type CheckpointVolume,
  VolumeOperationKind,
  Table,
} from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { nodeNameOf, nodeRef } from '../../../specs/nodes/names.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { allReleases, keptCheckpoints } from '../../rules/stack.ts';
import { defaultCheckpoint, endsFailures, failuresBefore, unrepairedFailure } from './retention.ts';
import type { VolumeRow } from '../../../store/tables/volumes.ts';
import { activeOperation } from '../../../volumes/rules/changes.ts';
import { volumeRow, volumeGroup } from '../../../volumes/rules/users.ts';

const hourMs = 3_600_000;

/** Says how a stack returns to the checkpoint that a release has taken. */
export function dataRollbackAdvice(
  view: StoreView,
  stack: string,
  { number, checkpoint }: Release,
): string {
  const back = wayBack(view, checkpoint?.volumes ?? []);
  const first = checkpoint?.release
    ? ''
    : 'deploy the version of that time or only its database, then ';
  const hours = Math.floor((view.clusterMs - (checkpoint?.createdAtMs ?? 0)) / hourMs);
  const cost = hours > 1 ? `, which sets aside what was written in the last ${hours} hours` : '';
  return `${back && `${back}, then `}${first}run "shoal stack rollback ${stack} --data --before ${number}"${cost}`;
}

type Place = Pick<CheckpointVolume, 'name' | 'nodeId'>;

/** A checkpoint stays on its node. Says how its volumes return there, if one has moved or is about to; otherwise empty. */
export function wayBack(view: StoreView, volumes: readonly Place[]): string {
  const moved = volumes.filter((one) => hasLeft(volumeRow(view, one.name), one));
  const commands = moved.flatMap(({ name, nodeId }) => {
    const node = view.node(asId<'node'>(nodeId));
    const row = volumeRow(view, name);
    // Volumes that services tie together move with the first of them.
    const first =
      row && volumeGroup(view, row).find(({ id }) => moved.some((one) => one.name === id));
    if (!node || first !== row) return [];
    const ref = nodeRef(view, node);
    const isClosed = node.spec.availability !== NodeAvailability.active;
    return [
      ...(isClosed ? [`node update --availability active ${ref}`] : []),
      `volume move ${shellQuote(name)} ${ref}`,
    ];
  });
  const list = [...new Set(commands)].map((one) => `"shoal ${one}"`).join(' and ');
  return list && `run ${list}`;
}

function hasLeft(row: VolumeRow | undefined, { nodeId }: Place): boolean {
  const operation = activeOperation(row);
  const next = operation?.kind === VolumeOperationKind.operationMove ? operation.toNodeId : nodeId;
  return row !== undefined && (row.home.nodeId !== nodeId || next !== nodeId);
}

/** What a move of the volume means for the undo of a failed migration. */
export function leftCheckpointNotes(view: StoreView, row: VolumeRow): readonly string[] {
  return view.rows(Table.stacks).flatMap(({ id, releases }) => {
    const failed = unrepairedFailure(releases);
    const copy = failed?.checkpoint.volumes.find(({ name }) => name === row.id);
    if (!failed || !copy || !hasLeft(row, copy)) return [];
    return `the checkpoint of the failed release ${failed.number} of stack ${id} stays on ${nodeNameOf(view, copy.nodeId)}, and "shoal volume prune" or the removal of that node deletes it. To undo that release's changes to the data, ${dataRollbackAdvice(view, id, failed)}`;
  });
}

/** Empty unless the release has its checkpoint, and a one-off or its own failure may have changed the data. A later good release ends the advice about a failure. */
export function failureAdvice(
  view: StoreView,
  { id, releases }: StackRow,
  release: Release,
): string {
  if (release.isCheckpointOnly && keptCheckpoints(releases).some((one) => one === release))
    return `to return to it, ${dataRollbackAdvice(view, id, release)}`;
  const own = keptCheckpoints(releases).find((one) => one === release && one.failure);
  const first = own && defaultCheckpoint(releases, own);
  if (!first || first.checkpoint.changedNothing) return '';
  const isOutdated = allReleases(releases).some(
    (one) => one.number > release.number && endsFailures(one) && !one.isForOneOff,
  );
  if (isOutdated) return '';
  const [earlier] = failuresBefore(releases, first.number);
  const further = earlier ? `; --before ${earlier.number} also undoes that earlier failure` : '';
  const advice = dataRollbackAdvice(view, id, first) + further;
  if (first !== own)
    return `if the failed releases since ${first.number} have damaged the data, ${advice}; --before ${own.number} undoes only this one`;
  return own.checkpoint.ranNoJob
    ? `if the new version has damaged the data although no job ran, ${advice}`
    : `if the release has damaged the data, ${advice}`;
}
