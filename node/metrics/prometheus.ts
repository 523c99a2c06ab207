import { Counter, Gauge, Histogram, Registry } from 'prom-client';

import type {
  CollectedSpec,
  Collector,
  HistogramSpec,
  Metrics,
  MetricSpec,
  Sample,
} from '../../common/ports/metrics.ts';

interface GaugeFamily {
  readonly gauge: Gauge;
  /** The gauge's callbacks by label value. The latest registration for a value wins. */
  readonly readers: Map<string, () => number>;
}

/**
 * The Prometheus registry. It lives as long as the process, and so outlives the components that
 * register metrics.
 */
export class PrometheusMetrics implements Metrics {
  readonly registry: Registry = new Registry();
  readonly #counters = new Map<string, Counter>();
  readonly #histograms = new Map<string, Histogram>();
  readonly #gauges = new Map<string, GaugeFamily>();
  readonly #collectors = new Set<Collector>();
  readonly #collected = new Map<string, Counter | Gauge>();
  readonly #collectedHistograms = new Map<string, Sample[]>();

  counter(spec: MetricSpec, labelValue?: string): (by: number) => void {
    const { name } = spec;
    const counter =
      this.#counters.get(name) ?? new Counter({ ...this.#config(spec), name, help: spec.help });
    this.#counters.set(name, counter);
    const child = counter.labels(labelsOf(spec, labelValue));
    child.inc(0);
    return (by) => {
      child.inc(by);
    };
  }

  histogram(spec: HistogramSpec, labelValue?: string): (value: number) => void {
    const { name, help } = spec;
    const histogram =
      this.#histograms.get(name) ??
      new Histogram({ ...this.#config(spec), name, help, buckets: [...spec.buckets] });
    this.#histograms.set(name, histogram);
    const child = histogram.labels(labelsOf(spec, labelValue));
    return (value) => {
      child.observe(value);
    };
  }

  gauge(spec: MetricSpec, read: () => number, labelValue = ''): () => void {
    const { readers } = this.#gauges.get(spec.name) ?? this.#newGauge(spec);
    readers.set(labelValue, read);
    return () => {
      if (readers.get(labelValue) === read) readers.delete(labelValue);
    };
  }

  collector(collect: Collector): () => void {
    this.#collectors.add(collect);
    return () => {
      this.#collectors.delete(collect);
    };
  }

  /** Replaces the collected series in `registry` with what the collectors return now. */
  async collect(): Promise<void> {
    const results = await Promise.all(
      [...this.#collectors].map(async (collect) => await collect()),
    );
    for (const metric of this.#collected.values()) metric.reset();
    for (const samples of this.#collectedHistograms.values()) samples.length = 0;
    for (const samples of results) {
      for (const sample of samples) {
        const { spec, labels, value } = sample;
        if (spec.type === 'histogram') {
          (this.#collectedHistograms.get(spec.name) ?? this.#newHistogram(spec)).push(sample);
          continue;
        }
        const metric = this.#collected.get(spec.name) ?? this.#newCollected(spec);
        if (metric instanceof Gauge) metric.set(labels, value);
        else metric.inc(labels, value);
      }
    }
  }

  #newCollected({ name, help, type, labels }: CollectedSpec): Counter | Gauge {
    const config = { name, help, labelNames: labels, registers: [this.registry] };
    const metric = type === 'gauge' ? new Gauge(config) : new Counter(config);
    this.#collected.set(name, metric);
    return metric;
  }

  /** The library's histogram cannot be set to given counts, but its registry needs only a name and `get`. */
  #newHistogram({ name, help, type }: CollectedSpec): Sample[] {
    const samples: Sample[] = [];
    const values = (): object[] =>
      samples.map(({ part = '', labels, value }) => ({
        metricName: `${name}_${part}`,
        labels,
        value,
      }));
    const metric = { name, get: () => ({ name, help, type, values: values() }) };
    this.registry.registerMetric(metric as unknown as Histogram);
    this.#collectedHistograms.set(name, samples);
    return samples;
  }

  #newGauge(spec: MetricSpec): GaugeFamily {
    const readers = new Map<string, () => number>();
    const gauge: Gauge = new Gauge({
      ...this.#config(spec),
      name: spec.name,
      help: spec.help,
      collect: () => {
        gauge.reset();
        // A gauge without labels always exports a value, so remove that value while no callback
        // supplies it.
        if (readers.size === 0 && spec.label === undefined) gauge.remove();
        for (const [value, read] of readers) gauge.set(labelsOf(spec, value), read());
      },
    });
    const family = { gauge, readers };
    this.#gauges.set(spec.name, family);
    return family;
  }

  #config({ label }: MetricSpec): { registers: Registry[]; labelNames: string[] } {
    return { registers: [this.registry], labelNames: label === undefined ? [] : [label] };
  }
}

function labelsOf({ label }: MetricSpec, value = ''): Record<string, string> {
  return label === undefined ? {} : { [label]: value };
}
