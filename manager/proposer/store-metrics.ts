import type { HistogramSpec, Metrics, MetricSpec } from '../../common/ports/metrics.ts';
import { tableName } from '../../proto/gen/objects.ts';
import type { Store } from '../store/store.ts';
import { tables } from '../store/tables.ts';

const rows: MetricSpec = {
  name: 'shoal_store_rows',
  help: 'Rows of each table of the store.',
  label: 'table',
};

const applySeconds: HistogramSpec = {
  name: 'shoal_store_apply_seconds',
  help: 'How long one round of applying committed entries took.',
  buckets: [0.0001, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.5],
};

const appliedEntries: MetricSpec = {
  name: 'shoal_store_applied_entries_total',
  help: 'Committed entries that were applied.',
};

const snapshots: MetricSpec = {
  name: 'shoal_store_snapshots_total',
  help: 'Snapshots that replaced the state of the store.',
};

/** Records the store's metrics. The store has no clock, so the caller measures apply times. */
export interface StoreMetrics {
  /** Records one round of applying committed log entries, and its duration. */
  applied(entries: number, tookMs: number): void;
  /** Records that a snapshot replaced the store's state. */
  replaced(): void;
  /** Unregisters the row-count gauges. */
  close(): void;
}

export function storeMetrics(metrics: Metrics, store: Store): StoreMetrics {
  const observe = metrics.histogram(applySeconds);
  const add = metrics.counter(appliedEntries);
  const addSnapshots = metrics.counter(snapshots);
  const ends = tables
    .filter(({ isSingle }) => isSingle !== true)
    .map(({ table }) => metrics.gauge(rows, () => store.state.count(table), tableName(table)));
  return {
    applied: (entries, tookMs) => {
      observe(tookMs / 1000);
      add(entries);
    },
    replaced: () => {
      addSnapshots(1);
    },
    close: () => {
      for (const end of ends) end();
    },
  };
}
