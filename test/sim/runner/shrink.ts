import { idsOf } from '../clients/plan.ts';
import type { PlantedParts } from '../planted/planted-parts.ts';
import { optionsOf, type Replay } from './replay.ts';
import { runSeed, type RunRequest, type RunResult } from './run-seed.ts';
import type { SimOptions } from './options.ts';

/**
 * Option overrides that simplify a run. Each is tried alone and kept if the same failure remains.
 */
const simpler: readonly Partial<SimOptions>[] = [
  { linkBreaks: 0 },
  { refusedCalls: 0 },
  { lostAnswers: 0 },
  { managers: 1 },
  { managers: 3 },
  { peerLost: 0, peerTwice: 0, peerOvertaken: 0 },
  { peerMs: 0.2 },
  { skewMs: 0 },
  { disasters: 0 },
  { stackClients: 0 },
  { jobClients: 0 },
  { volumeClients: 0 },
  { trailingEntries: 5000 },
  { workers: 0 },
  { workers: 1 },
  { workers: 2 },
  { engineEventMs: 0 },
  { engineCallMs: 1 },
  { diskMs: 0 },
  { handOverMs: 0.03 },
  { linkMs: 0.2 },
  { budgetRows: 4096 },
  { historyLimit: 5 },
  { snapshotEntries: 10_000 },
  { segmentBytes: 16_777_216 },
  { heartbeatMs: 5000 },
];

/**
 * The convergence timeout while shrinking, in virtual milliseconds. It is shorter than the original
 * run's, but enough for a small cluster.
 */
const shortConvergenceMs = 120_000;

export interface ShrinkOptions {
  /** The maximum number of simulations to run while shrinking. */
  readonly triesMax: number;
  /** Creates the planted bug that each simulation runs with. */
  readonly planted?: () => PlantedParts;
  readonly tolerates?: RunRequest['tolerates'];
}

export interface Shrunk {
  readonly replay: Replay;
  readonly result: RunResult;
  /** The number of simulations that the shrinker ran. */
  readonly tries: number;
}

/**
 * Shrinks a failing simulation by removing operations and faults and simplifying options while the
 * same invariant still breaks. Stops when nothing more can be removed or `triesMax` is reached.
 */
export async function shrink(
  failing: Replay,
  first: RunResult,
  options: ShrinkOptions,
): Promise<Shrunk> {
  const shrinker = new Shrinker(failing, first, options);
  let before = -1;
  while (before !== shrinker.size && !shrinker.isOver) {
    before = shrinker.size;
    await shrinker.dropItems();
    await shrinker.simplify();
  }
  return shrinker.best;
}

class Shrinker {
  readonly #options: ShrinkOptions;
  readonly #failure: string;
  #tries = 0;
  #replay: Replay;
  #result: RunResult;
  #keep: readonly string[];

  constructor(failing: Replay, first: RunResult, options: ShrinkOptions) {
    this.#options = options;
    this.#failure = failureOf(first);
    this.#keep = idsOf(first.plan);
    this.#replay = { ...failing, keep: new Set(this.#keep) };
    this.#result = first;
  }

  get best(): Shrunk {
    return { replay: this.#replay, result: this.#result, tries: this.#tries };
  }

  get isOver(): boolean {
    return this.#tries >= this.#options.triesMax;
  }

  /**
   * A measure of the failing simulation's complexity, which decreases whenever shrinking makes
   * progress.
   */
  get size(): number {
    return this.#keep.length * 100 - Object.keys(this.#replay.changes).length;
  }

  /**
   * Removes operations and faults from the failing plan by delta debugging: large chunks first,
   * down to single items.
   */
  async dropItems(): Promise<void> {
    let pieceSize = Math.ceil(this.#keep.length / 2);
    while (pieceSize >= 1 && !this.isOver) {
      for (let start = 0; start < this.#keep.length && !this.isOver;) {
        const rest = [...this.#keep.slice(0, start), ...this.#keep.slice(start + pieceSize)];
        if (await this.#try({ ...this.#replay, keep: new Set(rest) })) this.#keep = rest;
        else start += pieceSize;
      }
      pieceSize = pieceSize === 1 ? 0 : Math.ceil(pieceSize / 2);
    }
  }

  async simplify(): Promise<void> {
    for (const change of simpler) {
      const [[name, value] = ['', 0]] = Object.entries(change);
      const before = optionsOf(this.#replay);
      const isSame = Reflect.get(before, name) === value;
      const isMore = name === 'workers' && Number(value) >= before.workers;
      const isMoreManagers = name === 'managers' && before.composeSteps > 0 && value === 3;
      if (isSame || isMoreManagers || isMore || this.isOver) continue;
      await this.#try({ ...this.#replay, changes: { ...this.#replay.changes, ...change } });
    }
  }

  async #try(replay: Replay): Promise<boolean> {
    this.#tries += 1;
    const { seed, keep } = replay;
    const { planted, tolerates } = this.#options;
    const result = await runSeed({
      seed,
      options: optionsOf(replay),
      convergenceMs: shortConvergenceMs,
      tolerates,
      ...(keep === undefined ? {} : { keep }),
      ...(planted === undefined ? {} : { planted: planted() }),
    });
    if (failureOf(result) !== this.#failure) return false;
    this.#replay = replay;
    this.#result = result;
    return true;
  }
}

/**
 * Identifies a failure by its invariant and its cause, which for a convergence failure is the first unsettled item.
 */
function failureOf({ violation }: RunResult): string {
  const { invariant = '', detail = '', cause = '' } = violation ?? {};
  return `${invariant} ${invariant === 'liveness' ? detail.split(':')[0] : cause}`;
}
