/** A metric's name, as listed in docs/reference/metrics.md, and its help text. */
export interface MetricSpec {
  readonly name: string;
  readonly help: string;
  /** The name of the metric's label, if it has one. Its values are a small fixed set, never ids. */
  readonly label?: string;
}

export interface HistogramSpec extends MetricSpec {
  /** The histogram's bucket upper bounds, ascending. */
  readonly buckets: readonly number[];
}

/** A metric whose series come and go with services, nodes or ports. */
export interface CollectedSpec {
  readonly name: string;
  readonly help: string;
  readonly type: 'gauge' | 'counter' | 'histogram';
  /** The names of its labels: at least one. */
  readonly labels: readonly string[];
}

/** The current value of one series. */
export interface Sample {
  readonly spec: CollectedSpec;
  /** Which of a histogram's series this is. Buckets are cumulative and have the extra label `le`. */
  readonly part?: 'bucket' | 'sum' | 'count';
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export type Collector = () => Iterable<Sample> | Promise<Iterable<Sample>>;

/**
 * The metrics registry. A component registers each metric once, when it is created; the returned
 * functions are cheap to call.
 */
export interface Metrics {
  /** Registers a counter, and returns a function that increments it. */
  counter(spec: MetricSpec, labelValue?: string): (by: number) => void;
  /** Registers a histogram, and returns a function that records one observation. */
  histogram(spec: HistogramSpec, labelValue?: string): (value: number) => void;
  /** Registers a gauge that is read at each scrape, and returns a function that unregisters it. */
  gauge(spec: MetricSpec, read: () => number, labelValue?: string): () => void;
  /**
   * Registers a function that is called at each scrape, and returns a function that unregisters it.
   * A series exists only while a collector returns it. The samples are read in slices, so a generator
   * can spread its work, but other code runs between its steps.
   */
  collector(collect: Collector): () => void;
}

/** A `Metrics` that discards everything. */
export const noMetrics: Metrics = {
  counter: () => () => undefined,
  histogram: () => () => undefined,
  gauge: () => () => undefined,
  collector: () => () => undefined,
};
