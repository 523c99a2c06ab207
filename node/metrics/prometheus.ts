import { Counter, Gauge, Histogram, Registry } from 'prom-client';

import type { Collector, HistogramSpec, Metrics, MetricSpec } from '../../common/ports/metrics.ts';
import type { Slicer } from '../../common/run/slicer.ts';
import { exposition } from './exposition.ts';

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

  counter(spec: MetricSpec, labelValue?: string): (by: number) => void {
    const { name } = spec;
    const counter = this.#counters.getOrInsertComputed(
      name,
      () => new Counter({ ...this.#config(spec), name, help: spec.help }),
    );
    const child = counter.labels(labelsOf(spec, labelValue));
    child.inc(0);
    return (by) => {
      child.inc(by);
    };
  }

  histogram(spec: HistogramSpec, labelValue?: string): (value: number) => void {
    const { name, help } = spec;
    const histogram = this.#histograms.getOrInsertComputed(
      name,
      () => new Histogram({ ...this.#config(spec), name, help, buckets: [...spec.buckets] }),
    );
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

  /** Returns the series of the collectors in the text format. `registry` has all others. */
  async collect(slicer: Slicer, signal: AbortSignal): Promise<readonly Uint8Array[]> {
    const collected = await Promise.all(
      [...this.#collectors].map(async (collect) => await collect()),
    );
    return await slicer.run(exposition(collected), signal);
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
