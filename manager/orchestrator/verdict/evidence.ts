// What can speak against a new version. Its gatherers measure, and leave every decision to `verdictOf`.
import type { Strength } from '../../traffic/route-judge.ts';

export type Evidence = (Fatal | CrashLoop | Unready | FailedRequests | NoSample | FirstProbe) & {
  /** Cluster time at which the release stops waiting for this. An update has none. */
  readonly deadlineMs?: number;
};

/** A failure that no wait can repair, such as a failed job or pull, or a task that is not restarted. */
interface Fatal {
  readonly kind: 'fatal';
}

interface CrashLoop {
  readonly kind: 'crash-loop';
  /** Undefined if the container could not start, or was stopped as unhealthy. */
  readonly lastExit?: { readonly code: number; readonly atMs: number } | undefined;
  /** Cluster time until which services that this one may need are starting. */
  readonly warmUpUntilMs?: number | undefined;
}

/** A service that still starts, or waits for its image or a dependency. */
interface Unready {
  readonly kind: 'unready';
}

/** A route that does worse than before. */
export interface FailedRequests {
  readonly kind: 'requests';
  readonly rule: 'errors' | 'newlyRefused' | 'newlyStalled' | 'release';
  readonly strength: Strength;
  /** The failures have lasted at least this long, not counting disturbances. */
  readonly forMs: number;
  /** The last failure is at most this old. */
  readonly agoMs: number;
  /** For how long the stack's nodes have responded since the failures were proven. 0 during a disturbance. */
  readonly confirmedMs: number;
}

/** Too few requests count so far. */
interface NoSample {
  readonly kind: 'no-sample';
  /**
   * - `disturbed`: a fault of a machine or a migration has ended only lately, or not at all.
   * - `untried`: the route has traffic, and the new tasks have served none.
   * - `unseen`: they have had too little of it.
   * - `settling`: a route in use has had no request since the release's services came up.
   */
  readonly reason: 'disturbed' | 'untried' | 'unseen' | 'settling';
}

/** The first probe after a release has no response yet. */
interface FirstProbe {
  readonly kind: 'probe';
  readonly forMs: number;
  /** The page worked before the release. */
  readonly hasWorked: boolean;
}
