import type { HistogramSpec, Metrics } from '../../common/ports/metrics.ts';

const entrySets: HistogramSpec = {
  name: 'shoal_proposer_entry_sets',
  help: 'Change sets that were proposed in one entry.',
  buckets: [1, 2, 4, 8, 16, 32, 64, 128, 256],
};

const entryBytes: HistogramSpec = {
  name: 'shoal_proposer_entry_bytes',
  help: 'Size of the entries that were proposed.',
  buckets: [256, 1024, 4096, 16_384, 65_536, 262_144, 1_048_576],
};

const waitSeconds: HistogramSpec = {
  name: 'shoal_proposer_wait_seconds',
  help: 'How long a change set waited until it was applied.',
  buckets: [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 5, 10],
};

const commitSeconds: HistogramSpec = {
  name: 'shoal_raft_commit_seconds',
  help: 'How long the leader took to commit an entry on a majority of the managers.',
  buckets: waitSeconds.buckets,
};

/** Records the proposer's metrics. */
export interface ProposerMetrics {
  /** Records the number of change sets and the size of a proposed log entry. */
  proposed(sets: number, bytes: number): void;
  /** Starts timing an entry that was handed to consensus. */
  posted(requestId: number, nowMs: number): void;
  /** Stops timing the entry, and records its latency if it was committed. */
  answered(requestId: number, isCommitted: boolean, nowMs: number): void;
  /** Records the latency from submitting a change set on this manager to applying it. */
  settled(waitedMs: number): void;
}

export function proposerMetrics(metrics: Metrics): ProposerMetrics {
  const observeSets = metrics.histogram(entrySets);
  const observeBytes = metrics.histogram(entryBytes);
  const observeWait = metrics.histogram(waitSeconds);
  const observeCommit = metrics.histogram(commitSeconds);
  const postedAtMs = new Map<number, number>();
  return {
    posted: (requestId, nowMs) => {
      postedAtMs.set(requestId, nowMs);
    },
    answered: (requestId, isCommitted, nowMs) => {
      const sinceMs = postedAtMs.get(requestId);
      postedAtMs.delete(requestId);
      if (isCommitted && sinceMs !== undefined) observeCommit((nowMs - sinceMs) / 1000);
    },
    proposed: (sets, bytes) => {
      observeSets(sets);
      observeBytes(bytes);
    },
    settled: (waitedMs) => {
      observeWait(waitedMs / 1000);
    },
  };
}
