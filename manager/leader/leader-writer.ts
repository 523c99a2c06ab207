import type { Clock } from '../../common/ports/clock.ts';
import type { SetId } from '../../common/pure/ids.ts';
import type { Claim, Op, Read, TimeStep } from '../../proto/gen/changeset.ts';
import type { ProposerPort } from '../proposer/port.ts';
import { clusterNowMs } from '../store/cluster-time.ts';
import type { StoreView } from '../store/view.ts';
import type { Subscribe } from './jobs.ts';

const retryMs = 1000;

export interface LeaderWriterParts {
  readonly proposer: ProposerPort;
  readonly newSetId: () => SetId;
  readonly clock: Clock;
}

/** What most jobs of the leader need. */
export interface LeaderJobParts extends LeaderWriterParts {
  readonly subscribe: Subscribe;
}

export interface Write {
  readonly reason: string;
  readonly reads: readonly Read[];
  readonly claims?: readonly Claim[];
  readonly ops: readonly Op[];
  readonly timeStep?: TimeStep;
}

/** Commits the change sets of one controller during one leader term. */
export class LeaderWriter {
  readonly #parts: LeaderWriterParts;
  readonly #term: number;
  readonly #name: string;

  constructor(parts: LeaderWriterParts, term: number, name: string) {
    this.#parts = parts;
    this.#term = term;
    this.#name = name;
  }

  get nowMs(): number {
    return clusterNowMs(this.#parts.proposer.view, this.#parts.clock.wallMs());
  }

  /** Submits a change set once. It is dropped if the term has ended. */
  submit(write: Write, signal: AbortSignal): ReturnType<ProposerPort['submit']> {
    const { proposer, newSetId } = this.#parts;
    const actor = { kind: 'controller', name: this.#name } as const;
    const set = { claims: [], ...write, id: newSetId(), term: this.#term, actor, traceId: '' };
    return proposer.submit(set, signal);
  }

  /** Computes and submits a change set, until one is applied or `compute` returns undefined. */
  async write(compute: (view: StoreView) => Write | undefined, signal: AbortSignal): Promise<void> {
    const { proposer, clock } = this.#parts;
    for (; ; await clock.sleep(retryMs, signal)) {
      const write = compute(proposer.view);
      if (write === undefined || (await this.submit(write, signal)).kind === 'done') return;
    }
  }
}
