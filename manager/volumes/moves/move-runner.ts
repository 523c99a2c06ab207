import type { Clock } from '../../../common/ports/clock.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { StreamOpener } from '../../../common/ports/streams.ts';
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { MoveHandler } from '../../../proto/streams/move-channel.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { newMoveEndRequest } from '../../../proto/gen/moves.ts';
import { nodeName, nodeNameOf } from '../../specs/nodes/names.ts';
import { activeOperation, stopsTasks } from '../rules/changes.ts';
import { usersOf } from '../rules/groups/group-volumes.ts';
import { describeVolume, isHostPath } from '../rules/policy.ts';
import { volumeRow } from '../rules/users.ts';
import { isServing } from '../../operations/work.ts';
import type { ProposerPort } from '../../proposer/port.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isUnplaced } from '../../store/task-state.ts';
import { openMoveStream, runPass, type MovePair, type MoveStream } from './move-streams.ts';
import type { OperationRun, OperationRunner } from '../operation.ts';
import { runStep } from '../../leader/node-step.ts';

const livePassesMax = 3;
/** Another live pass would not shorten the last one noticeably after a pass this short. */
const shortPassMs = 200;
/** The share of the data's size that the destination needs on top, for metadata and temporary files. */
const spaceReserve = 0.05;

export interface MoveRunnerParts {
  readonly proposer: Pick<ProposerPort, 'barrier' | 'view'>;
  readonly streams: StreamOpener;
  readonly clock: Clock;
  readonly log: Log;
}

/** Copies the volumes of a move to its destination. Each attempt builds on what has arrived. */
export function moveRunner(parts: MoveRunnerParts): OperationRunner {
  return (run, signal) => {
    const { view } = parts.proposer;
    const nodeId = run.operation.toNodeId;
    const nodes = [
      ...run.volumes.map(({ home }) => home),
      { nodeId, nodeName: nodeNameOf(view, nodeId) },
    ];
    const isBlocking = (): boolean => run.volumes.some(({ id }) => stopsTasks(volumeRow(view, id)));
    const retrying = (error: ShoalError): void =>
      parts.log.at('info', 'a volume move was interrupted; retrying', { error });
    const step = { nodes, repeat: 'bounded', isBlocking, retrying, signal } as const;
    return runStep(parts, step, async (inner, advanced) => {
      await using group = new TaskGroup(inner);
      await new MoveAttempt(parts, run, group).run(advanced);
    });
  };
}

/** Copies while the tasks run, for as long as the passes get shorter and the copy is not urgent. Returns their number. */
export async function copyLive(
  clock: Clock,
  pass: (number: number) => Promise<void>,
  isUrgent: () => boolean = () => false,
): Promise<number> {
  let previousMs = Infinity;
  for (let number = 1; ; number += 1) {
    const startMs = clock.nowMs();
    await pass(number);
    const tookMs = clock.nowMs() - startMs;
    if (number === livePassesMax || tookMs >= previousMs || tookMs < shortPassMs) return number;
    if (isUrgent()) return number;
    previousMs = tookMs;
  }
}

/** @throws ShoalError if the operation has ended */
export function currentVolume(parts: MoveRunnerParts, run: OperationRun, name: string): VolumeRow {
  const volume = volumeRow(parts.proposer.view, name);
  if (volume !== undefined && activeOperation(volume)?.id === run.operation.id) return volume;
  throw refused('the move was cancelled');
}

function roomFor(source: MoveStream): number {
  return Math.ceil(source.ready.sizeBytes * (1 + spaceReserve));
}

function neededBytes(pairs: readonly MovePair[]): number {
  const missing = pairs.map((one) => roomFor(one.source) - one.destination.ready.sizeBytes);
  return missing.reduce((sum, bytes) => sum + Math.max(0, bytes), 0);
}

/** One attempt at a move. Its streams last as long as `group`. */
class MoveAttempt {
  readonly #parts: MoveRunnerParts;
  readonly #run: OperationRun;
  readonly #group: TaskGroup;

  constructor(parts: MoveRunnerParts, run: OperationRun, group: TaskGroup) {
    this.#parts = parts;
    this.#run = run;
    this.#group = group;
  }

  async run(advanced: () => void): Promise<void> {
    const pairs: MovePair[] = [];
    const uncreated: string[] = [];
    for (const { id } of this.#run.volumes) {
      const pair = await this.#openPair(id, neededBytes(pairs));
      if (pair.source.ready.exists) pairs.push(pair);
      else uncreated.push(id);
    }
    this.#checkDestination(pairs);
    // The nodes are held now. If this manager still leads, every later leader waits for these streams to end.
    await this.#parts.proposer.barrier(this.#group.signal);
    advanced();
    const isStopped = this.#run.volumes.some(({ id }) => stopsTasks(this.#volume(id)));
    const pass = (number: number): Promise<void> =>
      runPass(pairs, { number, last: false }, this.#group);
    const passes = isStopped ? 0 : await copyLive(this.#parts.clock, pass, () => this.#isOutage());
    await this.#run.stopTasks();
    for (const name of uncreated)
      if ((await this.#open(name, 'source')).ready.exists)
        throw new ShoalError('unavailable', `volume ${name} was created while the move began`);
    await runPass(pairs, { number: passes + 1, last: true }, this.#group);
  }

  /**
   * True if no task runs on the volumes and one waits for a node, as on a drained home after a restore or a failed move.
   * Nothing writes then, so a second live pass only adds to the downtime. The first one remains, because the move can be cancelled during it.
   */
  #isOutage(): boolean {
    const { view } = this.#parts.proposer;
    const { volumes } = this.#run;
    const users = usersOf(view, volumes);
    return (
      !volumes.some((row) => isServing(view, row)) &&
      users.some(({ id }) => view.tasksOfService(id).some(isUnplaced))
    );
  }

  async #openPair(name: string, earlierBytes: number): Promise<MovePair> {
    if (isHostPath(name)) throw refused(`Shoal does not move ${describeVolume(name)}`);
    const source = await this.#open(name, 'source');
    const { home } = this.#volume(name);
    const missing = `volume ${name} is missing on its home, node ${this.#nodeName(home.nodeId)}`;
    if (!source.ready.exists && (home.established || home.hadData))
      throw new ShoalError('notFound', missing);
    const destination = await this.#open(name, 'destination', earlierBytes + roomFor(source));
    if (!source.ready.exists && !destination.ready.empty)
      throw new ShoalError('notFound', `${missing}; shoal volume adopt picks another node's copy`);
    return { source, destination };
  }

  async #open(name: string, end: keyof MovePair, wantedBytes = 0): Promise<MoveStream> {
    const volume = this.#volume(name);
    const { toNodeId, overwrite } = this.#run.operation;
    if (toNodeId === volume.home.nodeId)
      throw refused(`volume ${name} is on the destination already`);
    const nodeId = end === 'source' ? volume.home.nodeId : toNodeId;
    const request = newMoveEndRequest({
      ...volume.home,
      name,
      overwrite,
      wantedBytes,
      urgent: stopsTasks(volume),
      hadData: end === 'source' && volume.home.hadData,
    });
    const target = { nodeId, nodeName: this.#nodeName(nodeId), handler: MoveHandler[end], request };
    return await openMoveStream(this.#parts.streams, target, this.#group.signal);
  }

  #checkDestination(pairs: readonly MovePair[]): void {
    const node = `node ${this.#nodeName(this.#run.operation.toNodeId)}`;
    if (pairs.some((pair) => pair.source.ready.idMapping !== pair.destination.ready.idMapping)) {
      const reason = "maps user ids differently (the engine's userns-remap)";
      throw refused(`${node} ${reason}, so the files' owners would be wrong`);
    }
    const needed = neededBytes(pairs);
    const free = pairs.at(-1)?.destination.ready.freeBytes ?? 0;
    if (needed <= free) return;
    const sizes = `${humanBytes(free)} of free disk space, and the move needs ${humanBytes(needed)}`;
    throw new ShoalError('diskFull', `${node} has ${sizes}`);
  }

  /** Returns the volume's current row. @throws ShoalError if the operation has ended or the leadership is lost */
  #volume(name: string): VolumeRow {
    this.#group.signal.throwIfAborted();
    return currentVolume(this.#parts, this.#run, name);
  }

  /** Returns the name of a node that can take part in a move. */
  #nodeName(nodeId: string): string {
    const node = this.#parts.proposer.view.node(asId<'node'>(nodeId));
    if (node === undefined) throw new ShoalError('notFound', 'a node of the move was removed');
    return nodeName(node);
  }
}
