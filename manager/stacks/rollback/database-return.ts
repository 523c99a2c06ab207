// Returns a database to its old version if the new one fails before any client could reach it.
// `CheckpointKeeper` copies its volumes between the two versions, and the dispatcher keeps clients away until the new one listens.
import { asId } from '../../../common/pure/ids.ts';
import {
  newCheckpointCopy,
  newReleaseExtension,
  ReturnPhase,
  VolumeOperationKind,
  VolumeOperationState,
  type DatabaseReturn,
  type Release,
} from '../../../proto/gen/objects.ts';
import { hasMetClients, isUpgrading, newTasksOf } from '../rules/data-hold.ts';
import { putRelease, readReleases } from '../rules/stack.ts';
import type { Draft } from '../../store/decider.ts';
import { nodeIs } from '../../store/node-status.ts';
import { isPlaced, isTerminal } from '../../store/task-state.ts';
import {
  activeOperation,
  beginOperation,
  failOperation,
  readVolume,
  volumesOfOperation,
} from '../../volumes/rules/changes.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { deadlineOf } from '../release/rules/deadline.ts';
import { hasUnseenClients } from './rules/returnable.ts';
import type { Next } from '../release/stages.ts';
import type { Scope } from '../release/steps.ts';
import { backupAfterUpgrade, upgradeIn, withUpgrade } from '../postgres-upgrade/rules/progress.ts';

/** The end of a volume's operation does not wake the decider. */
const pollMs = 200;

/** Advances the release's returns. A rollback goes on only once each is done or given up. */
export function nextReturn(scope: Scope): Next {
  const { view, release, nowMs } = scope;
  const open = release.returns.filter(({ phase }) => phase !== ReturnPhase.returnDone);
  const reached = open.find((one) => hasMetClients(view, release, one));
  if (reached) return closing(scope, reached);
  if (!release.failure || open.length === 0) return undefined;
  return open.map((one) => stepBack(scope, one)).find(Boolean) ?? nowMs + pollMs;
}

/** Ends the way back, because a client may have reached the new version. */
function closing(scope: Scope, way: DatabaseReturn): Draft {
  const release = withUpgrade(scope.release, way.serviceId, { endedAtMs: scope.nowMs });
  const draft = replacing({ ...scope, release }, way, undefined);
  const { reads, ops } = backupAfterUpgrade(scope, way.serviceId);
  return { ...draft, reads: [...draft.reads, ...reads], ops: [...draft.ops, ...ops] };
}

/** Undefined while it waits. Without its return, the database stays on the new version. */
function stepBack(scope: Scope, way: DatabaseReturn): Draft | undefined {
  const { view, release, nowMs } = scope;
  const { phase, copyId, volumes } = way;
  if (phase === ReturnPhase.returnSwapping) return undefined;
  if (phase === ReturnPhase.returnCopying || isUpgrading(way))
    return replacing(scope, way, ReturnPhase.returnDone);
  if (phase === ReturnPhase.returnReady) {
    // The release may have added such a client after the database.
    const spec = view.service(asId(way.serviceId))?.current.spec;
    const isSafe = spec !== undefined && !hasUnseenClients(view, way.serviceId, spec);
    return replacing(scope, way, isSafe ? ReturnPhase.returnStopping : undefined);
  }
  const rows = volumes.flatMap(({ name }) => volumeRow(view, name) ?? []);
  const isLate = nowMs >= deadlineOf(view, release, [], nowMs).atMs();
  const isLost = rows.some((row) => nodeIs(homeNode(view, row), 'down'));
  // The node may only be rebooting, and taking an upgrade back needs no more than a rename.
  const awaitsNode = isLost && !isLate && upgradeIn(release, way.serviceId) !== undefined;
  if (phase === ReturnPhase.returnRestoring) {
    const operation = rows.find((row) => row.operation?.id === copyId)?.operation;
    if (operation && operation.state <= VolumeOperationState.operationStopping) return undefined;
    const isDone = operation?.state === VolumeOperationState.operationDone;
    if (!isDone && awaitsNode) return replacing(scope, way, ReturnPhase.returnStopping);
    const text = isDone
      ? 'is back on its old version, with all that it had written'
      : `could not get the files of its old version back (${operation?.error || 'the restore was given up'})`;
    const after = withUpgrade(
      afterReturn(scope, way, text),
      way.serviceId,
      isDone ? { swappedAtMs: 0 } : {},
    );
    const told = { ...scope, release: after };
    return replacing(told, way, isDone ? ReturnPhase.returnDone : undefined);
  }
  if (awaitsNode) return undefined;
  if (newTasksOf(view, release, way).filter(isPlaced).every(isTerminal))
    return restoring(scope, way);
  return isLate || isLost ? replacing(scope, way, undefined) : undefined;
}

/** Begins the restore. An operation that has waited for the release gives way first. */
function restoring(scope: Scope, way: DatabaseReturn): Draft {
  const { view, nowMs } = scope;
  const rows = way.volumes.flatMap(({ name }) => volumeRow(view, name) ?? []);
  const draft = replacing(scope, way, ReturnPhase.returnRestoring);
  const reads = [...draft.reads, ...rows.flatMap(({ id }) => readVolume(view, id))];
  const waitingId = rows.map((row) => activeOperation(row)?.id).find(Boolean);
  if (waitingId) {
    const error = 'it gave way to the return of a database to its old version';
    const ops = volumesOfOperation(view, waitingId).flatMap((row) =>
      failOperation(row, { code: 'cancelled', error }, nowMs),
    );
    return { ...draft, reads, ops };
  }
  const replacedId = upgradeIn(scope.release, way.serviceId)?.keepAs ?? '';
  const ops = rows.flatMap((row) =>
    beginOperation([row], {
      id: way.copyId,
      kind: VolumeOperationKind.operationRestore,
      startedAtMs: nowMs,
      toNodeId: row.home.nodeId,
      replacedId,
      // Even an empty source marks the restore as the release's own, which takes no turn and loses nothing.
      source: newCheckpointCopy(replacedId ? {} : { id: way.copyId, name: row.id }),
      missedRuns: row.home.missedRuns,
    }),
  );
  return { ...draft, reads, ops: [...draft.ops, ...ops] };
}

/** Adds the return to the verdict, and starts the rollback's timeout again. */
function afterReturn(
  { view, release, nowMs }: Scope,
  { serviceId }: DatabaseReturn,
  text: string,
): Release {
  const name = view.service(asId(serviceId))?.current.spec.name;
  // The cause may quote a task's output, which must come last.
  const failure = release.failure && {
    ...release.failure,
    cause: `${name} ${text}; ${release.failure.cause}`,
  };
  return { ...release, failure, extensions: [newReleaseExtension({ atMs: nowMs })] };
}

/** Gives the return its next phase, or deletes it. */
function replacing(
  { stack, release }: Scope,
  way: DatabaseReturn,
  phase: ReturnPhase | undefined,
): Draft {
  const next = phase === undefined ? [] : [{ ...way, phase }];
  const returns = release.returns.flatMap((one) => (one === way ? next : one));
  const ops = [putRelease(stack, { ...release, returns })];
  return { reason: 'release staging', reads: [readReleases(stack)], claims: [], ops };
}
