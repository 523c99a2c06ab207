import type { Outcome, Receipt, WalkCluster } from './cluster.ts';
import { stacks } from './project.ts';
import { verdictOf } from './verdicts.ts';

/** What the database had just before a release, and the first row that was written after it. */
interface Instant {
  readonly before: Receipt;
  readonly laterRow: number;
}

/** Checks invariant C13: after a data rollback, the database has the rows and the schema of that instant, and nothing later. */
export class Instants {
  /** The flags of the data rollback that the last verdict has named. */
  advised: readonly string[] = [];
  #canUndo = false;
  readonly #cluster: WalkCluster;
  readonly #nextRow: () => number;
  /** By the number of the release. */
  readonly #known = new Map<string, Instant>();

  constructor(cluster: WalkCluster, nextRow: () => number) {
    this.#cluster = cluster;
    this.#nextRow = nextRow;
  }

  /** A stack that is removed with its volumes numbers its releases from 1 again. */
  forget(): void {
    this.#known.clear();
    [this.advised, this.#canUndo] = [[], false];
  }

  /** Remembers the printed advice, and checks that a promised undo is known. */
  noteCommand({ text, code }: Outcome): void {
    if (this.#canUndo && text.includes('has no data rollback that can be undone'))
      this.#cluster.fail('C13', 'a forgotten undo', text);
    if (code === undefined || text.includes('data returns to'))
      this.#canUndo = text.includes('to bring back the replaced data');
    if (/^release \d+ of/m.test(text))
      this.advised =
        /damaged the data.*, run ".* --data (--before \d+)"/.exec(text)?.[1].split(' ') ?? [];
  }

  /** Remembers the rows from before a schedule's release that has just ended, and the advice of its message. */
  noteScheduled(number: number, before: Receipt | undefined, text: string): void {
    if (before) this.#known.set(String(number), { before, laterRow: this.#nextRow() });
    this.noteCommand({ code: 0, text });
  }

  /** Runs a command that keeps the data from before its release, or brings such data back. Nothing else may be in progress. */
  async around(command: () => Promise<Outcome>): Promise<Outcome> {
    // A client's insert may still be on its way.
    const settledRow = this.#nextRow() - 3;
    const before = await this.#insert();
    const outcome = await command();
    const ofOneOff = /^to return to it, .* --before (\d+)/m.exec(outcome.text)?.[1];
    const [, number = ofOneOff, verb] =
      /^release (\d+) of \S+ (\w+)/.exec(verdictOf(outcome)) ?? [];
    if (before && number) this.#known.set(number, { before, laterRow: this.#nextRow() });
    const wanted = this.#known.get(/data returns to before release (\d+)/.exec(outcome.text)?.[1]);
    const volumes = /everything written to (.*) since/.exec(outcome.text)?.[1].split(', ');
    if (verb === 'succeeded' && wanted && volumes?.includes(wanted.before.volume))
      await this.#check(wanted, (row) => row < settledRow || before?.rows.includes(row) === true);
    return outcome;
  }

  async #check({ before, laterRow }: Instant, isOld: (row: number) => boolean): Promise<void> {
    const now = await this.#insert();
    if (now?.volume !== before.volume) return;
    const missing = before.rows.filter((row) => !now.rows.includes(row));
    // A schema is a row with a negative number.
    const later = now.rows.filter((row) =>
      row < 0 ? !before.rows.includes(row) : row >= laterRow && isOld(row),
    );
    if (missing.length > 0) this.#cluster.fail('C13', 'missing rows', missing.join());
    else if (later.length > 0) this.#cluster.fail('C13', 'later rows', later.join());
    else this.#cluster.reached('the data was that of the instant');
  }

  async #insert(): Promise<Receipt | undefined> {
    const row = this.#nextRow();
    const receipt = await this.#cluster.insert(stacks.production, row);
    return receipt && { ...receipt, rows: [...receipt.rows, row] };
  }
}
