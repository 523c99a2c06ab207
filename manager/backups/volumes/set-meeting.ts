// The leader's part of a shared pause. `BackUpVolumeJob.shares_pause` describes the exchange with the nodes.
import type { Clock } from '../../../common/ports/clock.ts';
import type { ByteStream } from '../../../common/ports/streams.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { deadlines } from '../../deadlines.ts';
import { compareText } from '../../store/order.ts';
import { arrival, asOutcome } from '../repository/node-client.ts';

/** The jobs of one group, which have reached their first point. */
interface Party {
  readonly nodeId: string;
  readonly streams: readonly ByteStream[];
  /** Resolves when they are ready to pause. */
  readonly ready: Promise<unknown>;
  readonly done: PromiseWithResolvers<void>;
}

/** A group's place in a set. The others wait until it pauses or is disposed of, so a dump comes before the files of its stack. */
export interface Seat extends Disposable {
  readonly setId: string;
  /** False if the group only joins the backup of another. */
  readonly isDue: boolean;
  /** True while another group may share this one's pause. */
  readonly hasCompany: () => boolean;
  /** Takes jobs that are at their first point through the others. @throws ShoalError `conflict` if another group has failed meanwhile */
  pause(nodeId: string, streams: readonly ByteStream[], signal: AbortSignal): Promise<void>;
}

/** Lets the groups of a set wait for each other. One that is late, or repeats its backup, pauses alone. */
export class SetMeeting {
  readonly #setId: string;
  readonly #clock: Clock;
  readonly #awaited = new Set<Seat>();
  readonly #parties = new Set<Party>();
  #rounds = 0;

  constructor(setId: string, clock: Clock) {
    this.#setId = setId;
    this.#clock = clock;
  }

  /** Take all seats before using one. */
  seat(isDue = true): Seat {
    const seat: Seat = {
      setId: this.#setId,
      isDue,
      hasCompany: () => this.#awaited.has(seat) && this.#awaited.size + this.#parties.size > 1,
      pause: (nodeId, streams, signal) => this.#pause(seat, { nodeId, streams }, signal),
      [Symbol.dispose]: () => {
        if (this.#awaited.delete(seat) && this.#awaited.size === 0) this.#beginShared();
      },
    };
    this.#awaited.add(seat);
    return seat;
  }

  async #pause(
    seat: Seat,
    jobs: Pick<Party, 'nodeId' | 'streams'>,
    signal: AbortSignal,
  ): Promise<void> {
    const done = Promise.withResolvers<void>();
    const party = { ...jobs, done, ready: arrivals({ ...jobs, done }) };
    party.ready.catch(() => this.#parties.delete(party));
    if (this.#awaited.has(seat)) this.#parties.add(party);
    else this.#begin([party]);
    seat[Symbol.dispose]();
    const limit = { clock: this.#clock, durationMs: deadlines.backupGatherMs, signal };
    await withDeadline(limit, (inner) => awaitSignal(done.promise, inner));
    if (this.#parties.has(party)) this.#beginShared();
    await awaitSignal(done.promise, signal);
  }

  #beginShared(): void {
    this.#begin([...this.#parties]);
    this.#parties.clear();
    this.#awaited.clear();
  }

  #begin(parties: readonly Party[]): void {
    const failure = new ShoalError(
      'conflict',
      'the backup of another volume of its set has failed',
    );
    void pauseAll(parties, (this.#rounds += 1)).then(
      () => parties.map(({ done }) => done.resolve()),
      () => parties.map(({ done }) => done.reject(failure)),
    );
  }
}

/** The failure of a party's job is that party's own error. */
function arrivals({ streams, done }: Pick<Party, 'streams' | 'done'>): Promise<unknown> {
  const all = Promise.all(streams.map(arrival));
  all.catch(done.reject);
  return all;
}

async function pauseAll(parties: readonly Party[], round: number): Promise<void> {
  const answer = (some: readonly Party[], text: string): Promise<unknown> =>
    Promise.all(
      some
        .flatMap(({ streams }) => streams)
        .map((stream) => stream.write(new TextEncoder().encode(text)).catch(asOutcome)),
    );
  // A node serves one pause at a time. In the order of a checkpoint's nodes, two sets cannot wait for each other.
  const sorted = parties.toSorted((left, right) => compareText(left.nodeId, right.nodeId));
  for (const ofNode of Map.groupBy(sorted, ({ nodeId }) => nodeId).values()) {
    await answer(ofNode, `${round} ${ofNode.flatMap(({ streams }) => streams).length}`);
    await Promise.all(ofNode.map(({ ready }) => ready));
  }
  await answer(parties, '.');
  await Promise.all(parties.map(arrivals));
  await answer(parties, '.');
}
