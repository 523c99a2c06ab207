import { TaskState } from '../../proto/gen/objects.ts';
import type { TaskRow } from '../store/rows.ts';
import {
  exitsSince,
  failuresMax,
  failureWindowMs,
} from '../../common/pure/docker/restart-rules.ts';
import { hasCrashed } from '../specs/tasks/serving.ts';

/** Tasks of one service that failed on one node. */
interface NodeFailures {
  /** The newest spec version that failed on the node. Failures of older versions are discarded. */
  readonly specVersion: number;
  /** The most recent `failuresMax` failures, newest first. */
  readonly last: readonly Failure[];
}

interface Failure {
  readonly taskId: string;
  /** Cluster time of the failure. */
  readonly atMs: number;
  readonly isRejection: boolean;
}

/** A service's recent failures on a node that the scheduler avoids. */
export interface Failing {
  /** Number of recent failures, at most `failuresMax`. */
  readonly failures: number;
  readonly failedAtMs: number;
}

/**
 * Tracks the nodes on which each service's tasks failed recently.
 *
 * This is the scheduler's only state that cannot be fully rebuilt from the store: it remembers
 * failures after the reaper has deleted their tasks. A new leader sees only the remaining tasks and
 * may retry a node a few more times.
 */
export class RecentFailures {
  /** Failures by service id, then by node id. */
  readonly #services = new Map<string, Map<string, NodeFailures>>();
  /** The latest cluster time seen so far. */
  #nowMs = 0;
  #cleanedAtMs = 0;

  clear(): void {
    this.#services.clear();
  }

  /** Records the task if it failed on a node that the scheduler chose. Idempotent. */
  add(task: TaskRow): void {
    if (!hasCrashed(task) || task.slot === 0 || task.nodeId === '') return;
    this.#pass(task.appliedAtMs);
    if (!this.#isRecent(task.appliedAtMs)) return;
    const nodes = this.#services.getOrInsertComputed(task.serviceId, () => new Map());
    nodes.set(task.nodeId, withFailure(nodes.get(task.nodeId), task));
  }

  /** Drops the failures of a deleted service or node. */
  forget(id: string): void {
    this.#services.delete(id);
    for (const nodes of this.#services.values()) nodes.delete(id);
  }

  /** Returns the nodes on which tasks of the given spec version keep failing or were rejected. */
  nodesOf(
    service: { readonly id: string; readonly specVersion: number },
    clusterMs: number,
  ): ReadonlyMap<string, Failing> {
    const nodes = this.#services.get(service.id);
    if (nodes === undefined) return noNodes;
    this.#pass(clusterMs);
    const failing = new Map<string, Failing>();
    for (const [nodeId, { specVersion, last }] of nodes) {
      if (specVersion !== service.specVersion) continue;
      const recent = last.filter(({ atMs }) => this.#isRecent(atMs));
      if (recent.length === failuresMax || recent.some(({ isRejection }) => isRejection))
        failing.set(nodeId, { failures: recent.length, failedAtMs: recent[0]?.atMs ?? 0 });
    }
    return failing;
  }

  #isRecent(atMs: number): boolean {
    return this.#nowMs - atMs <= failureWindowMs;
  }

  /**
   * Advances the time. At most once per window, it also scans all entries and drops expired ones.
   */
  #pass(nowMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    if (this.#nowMs - this.#cleanedAtMs <= failureWindowMs) return;
    this.#cleanedAtMs = this.#nowMs;
    for (const [serviceId, nodes] of this.#services) {
      for (const [nodeId, { last }] of nodes) {
        if (!this.#isRecent(last[0]?.atMs ?? 0)) nodes.delete(nodeId);
      }
      if (nodes.size === 0) this.#services.delete(serviceId);
    }
  }
}

const noNodes: ReadonlyMap<string, Failing> = new Map();

/** True when the engine failed to create or start the container, so the program never ran. */
function wasRejected({ reportedState, message }: TaskRow): boolean {
  return reportedState === TaskState.rejected || message === 'starting';
}

function withFailure(known: NodeFailures | undefined, task: TaskRow): NodeFailures {
  const specVersion = task.revision.version;
  const failure = { taskId: task.id, atMs: task.appliedAtMs, isRejection: wasRejected(task) };
  const inPlace = Math.min(
    task.restart?.failures ?? 0,
    exitsSince(task.restart, task.timestampMs - failureWindowMs),
  );
  const failures = Array.from({ length: Math.min(inPlace + 1, failuresMax) }, () => failure);
  if (known === undefined || known.specVersion < specVersion) {
    return { specVersion, last: failures };
  }
  const isKnown = known.last.some(({ taskId }) => taskId === task.id);
  if (isKnown || known.specVersion > specVersion) return known;
  const last = [...known.last, ...failures].toSorted((left, right) => right.atMs - left.atMs);
  return { specVersion, last: last.slice(0, failuresMax) };
}
