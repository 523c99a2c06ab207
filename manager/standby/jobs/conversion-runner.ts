import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { replacedCopyId } from '../../../common/pure/standby/kept-copies.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { newMoveEndRequest } from '../../../proto/gen/moves.ts';
import {
  Conversion,
  StandbyPhase,
  VolumeOperationState,
  type VolumeStandby,
} from '../../../proto/gen/objects.ts';
import { MoveHandler } from '../../../proto/streams/move-channel.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { OperationRun, OperationRunner } from '../../volumes/operation.ts';
import { putHome, putOperation, stopsTasks } from '../../volumes/rules/changes.ts';
import { homeName } from '../../volumes/rules/copies.ts';
import { inPhase, isLeaving, stagingId, withStale } from '../rules/conversions.ts';
import { copyLive, currentVolume, type MoveRunnerParts } from '../../volumes/moves/move-runner.ts';
import {
  openMoveStream,
  runLocalPasses,
  type MoveStream,
} from '../../volumes/moves/move-streams.ts';
import { untilMounted } from './until-mounted.ts';
import { runStep } from '../../leader/node-step.ts';

/** Runs the moves between a plain volume and a pair, and leaves the others to `move`. A conversion's last change set ends its operation. */
export function withConversions(parts: MoveRunnerParts, move: OperationRunner): OperationRunner {
  return async (run, signal) => {
    const { conversion } = run.operation;
    if (conversion === Conversion.conversionNone) return await move(run, signal);
    const fill = async (): Promise<void> => {
      const rows = (): readonly VolumeRow[] =>
        run.volumes.map(({ id }) => unmoved(run, currentVolume(parts, run, id)));
      await untilMounted(parts, rows, signal);
      const nodes = run.volumes.map(({ home }) => home);
      await runStep(parts, { nodes, repeat: 'bounded', signal }, async (inner, advanced) => {
        await using group = new TaskGroup(inner);
        await new ConversionAttempt(parts, run, group).run(advanced);
      });
    };
    await (conversion === Conversion.conversionToPair
      ? toPair(run, fill)
      : toPlain(run, fill, signal));
  };
}

async function toPair(run: OperationRun, fill: () => Promise<void>): Promise<void> {
  try {
    await fill();
  } catch (error) {
    // The pair is in use, so the row is outdated, and the copies must not be discarded.
    if (isShoalError(error, 'corrupt'))
      await run.write('volume conversion in doubt', (row) => {
        const standby = { ...pairOf(row), isDoubted: true, epoch: pairOf(row).epoch + 1 };
        return [putHome(row.id, { ...row.home, standby })];
      });
    throw error;
  }
  await run.write('volume converted', (row, nowMs) => {
    const home = inPhase(unmoved(run, row).home, StandbyPhase.standbyActive);
    const stale = [replacedCopyId(pairOf(row).pairId)];
    return [putHome(row.id, withStale({ ...home, established: true }, stale)), ...done(row, nowMs)];
  });
}

async function toPlain(
  run: OperationRun,
  fill: () => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const staged = (row: VolumeRow): VolumeRow['home'] =>
    withStale(unmoved(run, row).home, [stagingId(pairOf(row), run.operation)]);
  if (run.volumes.every(({ home }) => home.standby?.phase === StandbyPhase.standbyActive)) {
    await run.write('volume copies back', (row) => [putHome(row.id, staged(row))]);
    await fill();
    await run.write('volume copied back', (row) =>
      isLeaving(row) ? [] : [putHome(row.id, inPhase(staged(row), StandbyPhase.standbyLeaving))],
    );
  }
  await run.until((volumes) => !volumes.some(isLeaving), signal);
  await run.write('volume converted back', (row, nowMs) => {
    if (row.home.standby === undefined) return done(row, nowMs);
    throw new ShoalError('notFound', `the plain copy of volume ${row.id} was removed too early`);
  });
}

function done({ id, operation }: VolumeRow, endedAtMs: number): readonly Op[] {
  const state = VolumeOperationState.operationDone;
  return operation ? [putOperation(id, { ...operation, state, endedAtMs, error: '' })] : [];
}

function pairOf({ id, home }: VolumeRow): VolumeStandby {
  if (home.standby !== undefined) return home.standby;
  throw refused(`volume ${id} has no standby`);
}

/** Returns `row`. @throws ShoalError if the volume has failed over since the conversion began */
function unmoved({ operation, volumes }: OperationRun, row: VolumeRow): VolumeRow {
  const before = volumes.find(({ id }) => id === row.id)?.home.standby;
  if (row.home.nodeId === operation.toNodeId && pairOf(row).homeCopyId === before?.homeCopyId)
    return row;
  throw refused(`volume ${row.id} has got another home meanwhile`);
}

/** One attempt at filling the new copies. Its streams last as long as `group`. */
class ConversionAttempt {
  readonly #parts: MoveRunnerParts;
  readonly #run: OperationRun;
  readonly #group: TaskGroup;

  constructor(parts: MoveRunnerParts, run: OperationRun, group: TaskGroup) {
    this.#parts = parts;
    this.#run = run;
    this.#group = group;
  }

  async run(advanced: () => void): Promise<void> {
    const streams: MoveStream[] = [];
    const uncreated: string[] = [];
    for (const { id } of this.#run.volumes) {
      const stream = await this.#open(id);
      if (stream.ready.exists) streams.push(stream);
      else uncreated.push(id);
    }
    // The node is held now. If this manager still leads, every later leader waits for these streams to end.
    await this.#parts.proposer.barrier(this.#group.signal);
    advanced();
    const pass = (number: number, last = false): Promise<void> =>
      runLocalPasses(streams, { number, last }, this.#group);
    const isStopped = this.#run.volumes.some(({ id }) => stopsTasks(this.#volume(id)));
    const passes = isStopped ? 0 : await copyLive(this.#parts.clock, pass);
    await this.#run.stopTasks();
    for (const name of uncreated)
      if ((await this.#open(name)).ready.exists)
        throw new ShoalError('unavailable', `volume ${name} was created while the move began`);
    await pass(passes + 1, true);
  }

  async #open(name: string): Promise<MoveStream> {
    const { operation } = this.#run;
    const volume = this.#volume(name);
    const { nodeId, lineage, generation, hadData } = volume.home;
    const pair = pairOf(volume);
    const isBack = operation.conversion === Conversion.conversionToPlain;
    const request = newMoveEndRequest({
      name,
      lineage,
      generation,
      hadData,
      urgent: stopsTasks(volume),
      pairId: pair.pairId,
      copyId: isBack ? stagingId(pair, operation) : pair.homeCopyId,
      toPlain: isBack,
    });
    const nodeName = homeName(this.#parts.proposer.view, volume);
    const target = { nodeId, nodeName, handler: MoveHandler.conversion, request };
    const stream = await openMoveStream(this.#parts.streams, target, this.#group.signal);
    if (stream.ready.exists || !hadData) return stream;
    throw new ShoalError('notFound', `volume ${name} is missing on its home, node ${nodeName}`);
  }

  #volume(name: string): VolumeRow {
    this.#group.signal.throwIfAborted();
    return unmoved(this.#run, currentVolume(this.#parts, this.#run, name));
  }
}
