import type { Operation } from './history.ts';
import { Search, type Model } from './search.ts';

/**
 * The default step limit of the linearizability search. It is far more than a history of a few
 * clients needs, and takes seconds at most.
 */
const defaultStepsMax = 500_000;
/** How many preceding operations the explanation of a linearizability violation shows. */
const explainedOperations = 12;

export interface CheckOptions<State, Input, Output> {
  readonly model: Model<State, Input, Output>;
  /**
   * Maps an operation to its object. Independent objects each have their own model state and are
   * checked separately.
   */
  readonly objectOf?: (input: Input) => string;
  /** Maximum number of model steps per object; beyond it the verdict is `unknown`. */
  readonly stepsMax?: number;
}

export type Verdict<Input, Output> =
  | { readonly kind: 'linearizable' }
  | {
      readonly kind: 'not linearizable';
      readonly object: string;
      /** The longest valid order of operations that the search found. */
      readonly order: readonly Operation<Input, Output>[];
      /**
       * The operation that cannot be linearized next, although it returned before all remaining
       * ones.
       */
      readonly stuck: Operation<Input, Output>;
    }
  | { readonly kind: 'unknown'; readonly object: string };

/**
 * Checks whether `history` is linearizable: whether each operation can take effect at one moment
 * between its invocation and its return, so that all outputs match `model`. The verdict is
 * `unknown` if the search needs more than `stepsMax` steps.
 * @throws Error if an operation returned before it was invoked
 */
export function checkHistory<State, Input, Output>(
  { model, objectOf = () => '', stepsMax = defaultStepsMax }: CheckOptions<State, Input, Output>,
  history: readonly Operation<Input, Output>[],
): Verdict<Input, Output> {
  for (const operation of history) {
    const { invokedAt, returned } = operation;
    if (returned !== undefined && returned.at < invokedAt)
      throw new Error(`returned before it was invoked: ${text(operation)}`);
  }
  let verdict: Verdict<Input, Output> = { kind: 'linearizable' };
  for (const [object, part] of Map.groupBy(history, ({ input }) => objectOf(input))) {
    const result = new Search(model, part, stepsMax).run();
    if (result.kind === 'none') {
      return { kind: 'not linearizable', object, order: result.order, stuck: result.stuck };
    }
    if (result.kind === 'gave up') verdict = { kind: 'unknown', object };
  }
  return verdict;
}

/**
 * Explains a linearizability verdict as text, listing the operations before the one that cannot be
 * ordered. Empty for a linearizable history.
 */
export function explain<Input, Output>(verdict: Verdict<Input, Output>): string {
  if (verdict.kind === 'linearizable') return '';
  if (verdict.kind === 'unknown')
    return `too many ways to order what was done to ${verdict.object}`;
  const { object, order, stuck } = verdict;
  const shown = order.slice(-explainedOperations).map((operation) => `  ${text(operation)}`);
  const left = order.length - shown.length;
  return [
    `no order explains what was done to ${object}; after ${left} others:`,
    ...shown,
    `nothing explains: ${text(stuck)}`,
  ].join('\n');
}

function text<Input, Output>({ client, input, invokedAt, returned }: Operation<Input, Output>) {
  const end = returned === undefined ? '?' : `${returned.at} ${JSON.stringify(returned.output)}`;
  return `${client} ${JSON.stringify(input)} ${invokedAt}-${end}`;
}
