import type { HistogramSpec, Metrics, MetricSpec } from '../../common/ports/metrics.ts';

const decisionSeconds: HistogramSpec = {
  name: 'shoal_loop_decision_seconds',
  help: 'How long one decision took, by decider.',
  label: 'decider',
  buckets: [0.0001, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1],
};

const sets: MetricSpec = {
  name: 'shoal_loop_sets_total',
  help: 'Change sets proposed by controllers, by outcome.',
  label: 'outcome',
};

const sliceSeconds: HistogramSpec = {
  name: 'shoal_loop_slice_seconds',
  help: 'How long the control loop ran before yielding to the event loop.',
  buckets: [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1],
};

const passSeconds: HistogramSpec = {
  name: 'shoal_loop_pass_seconds',
  help: 'Duration of one full resync of the control loop.',
  buckets: [0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300],
};

const outcomes = ['done', 'refused', 'dropped', 'unknown'] as const;

/**
 * Records the control loop's metrics. Decider names are a small fixed set, so they can be labels.
 */
export interface LoopMetrics {
  /** Records a decision's duration and the number of change sets that it produced. */
  decided(decider: string, tookMs: number, sets: number): void;
  /** Records the outcome of a change set proposed by `controller:<name>`. */
  settled(actor: string, outcome: (typeof outcomes)[number]): void;
  /** Records that the control loop yielded after running for `tookMs`. */
  sliced(tookMs: number): void;
  /** Records the duration of a completed resync. */
  passed(tookMs: number): void;
}

/** Registers the control loop's metrics. @param deciders the names of all deciders. */
export function loopMetrics(metrics: Metrics, deciders: readonly string[]): LoopMetrics {
  const observeDecision = new Map(
    deciders.map((name) => [name, metrics.histogram(decisionSeconds, name)]),
  );
  const addSet = new Map(outcomes.map((name) => [name, metrics.counter(sets, name)]));
  const observeSlice = metrics.histogram(sliceSeconds);
  const observePass = metrics.histogram(passSeconds);
  return {
    decided: (decider, tookMs) => observeDecision.get(decider)?.(tookMs / 1000),
    settled: (_actor, outcome) => addSet.get(outcome)?.(1),
    sliced: (tookMs) => {
      observeSlice(tookMs / 1000);
    },
    passed: (tookMs) => {
      observePass(tookMs / 1000);
    },
  };
}
