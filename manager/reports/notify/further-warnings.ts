import type { Problem } from '../../../proto/http/problems.ts';
import type { NotifierRow } from '../../store/tables/notifiers.ts';
import { openProblems } from './problem-tracker.ts';

/** Bounds the messages about a node whose warnings keep changing their words. */
const toldMax = 50;

interface NodeWarnings {
  readonly told: Set<string>;
  /** When each warning that is not told yet was first listed, on the monotonic clock. */
  readonly sinceMs: ReadonlyMap<string, number>;
}

/**
 * Finds the warnings that a node adds after its `node-warning` was announced. All warnings of a node
 * are one problem, so a lasting one would otherwise hide a full disk. A new leader takes those that it finds as told.
 */
export class FurtherWarnings {
  #nodes: ReadonlyMap<string, NodeWarnings> = new Map();

  /** Returns the problems to announce again, each with only its new warnings as the cause. */
  observe(row: NotifierRow, problems: readonly Problem[], nowMs: number): readonly Problem[] {
    const open = new Set(openProblems(row.state.problems).map(({ id }) => id));
    const before = new Map([...this.#nodes].filter(([id]) => open.has(id)));
    const nodes = new Map<string, NodeWarnings>(
      [...before].map(([id, { told }]) => [id, { told, sinceMs: new Map() }]),
    );
    const further: Problem[] = [];
    for (const problem of problems.filter(({ Kind }) => Kind === 'node-warning')) {
      const warnings = warningsOf(problem);
      const known = before.get(problem.ID);
      const told = known?.told ?? new Set(warnings.keys());
      const fresh = [...warnings.keys()].filter((key) => !told.has(key));
      const sinceMs = new Map(fresh.map((key) => [key, known?.sinceMs.get(key) ?? nowMs]));
      nodes.set(problem.ID, { told, sinceMs });
      const due = [...sinceMs].filter(([, atMs]) => nowMs - atMs >= row.spec.holdMs);
      if (due.length === 0 || told.size >= toldMax) continue;
      const Warnings = due.flatMap(([key]) => warnings.get(key) ?? []);
      const Cause = `node ${problem.Subject.Name}: ${Warnings.join('; ')}`;
      further.push({ ...problem, Cause, Warnings });
    }
    this.#nodes = nodes;
    return further;
  }

  /** Called when the result of `observe` has been queued. */
  markTold(problems: readonly Problem[]): void {
    for (const problem of problems)
      for (const key of warningsOf(problem).keys()) this.#nodes.get(problem.ID)?.told.add(key);
  }
}

/** The key of a warning leaves out its figures, which change while it lasts. */
function warningsOf({ Warnings = [] }: Problem): ReadonlyMap<string, string> {
  return new Map(Warnings.map((text) => [text.replaceAll(/\b\d[\w.]*/g, ''), text]));
}
