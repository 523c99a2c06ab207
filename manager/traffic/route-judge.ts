// The statistics that say whether a route does worse than before, for `shoal status`, updates and releases.
import { trafficWindowMsMax, type TrafficFigures } from './traffic-view.ts';

/** Attempts to serve a request, and how many of them failed. Both may be fractional. */
export interface Sample {
  readonly attempts: number;
  readonly failures: number;
}

/** Each node with traffic reports within this time. */
export const momentMs = 1000;
/** A route is in use for this long after a request, and this window shows how it does now. */
export const recentMs = 10_000;
export const windowsMs: readonly number[] = [momentMs, 2 * momentMs, recentMs, trafficWindowMsMax];
/** Enough requests to tell that a route is broken, and enough to tell a share. */
export const fewRequests = 3;
export const manyRequests = 20;
/** A route with fewer requests in a minute is quiet. */
export const quietBelow = 300;
/** A restart or a wake is shorter than an outage. */
export const outageMs = 40_000;
/** A release may remove a page, or add a slow one. */
const changeLimit = 0.2;
/** Fewer failures are never significant. The proxy ejects a task after as many, so more would come slowly. */
const failuresMin = 5;
/** The width of the confidence intervals in standard deviations. It is large because each report repeats the test. */
const z = 3.5;

interface Rule {
  /** The rise in the share of failures that is tolerated. */
  readonly limit: number;
  /** The failures that prove it. With `isTested`, they do only if nothing was served, and otherwise the rise must be significant. */
  readonly failures: number;
  readonly isTested?: true;
}

type Question =
  | 'outage'
  | 'degraded'
  | 'stillDegraded'
  | 'errors'
  | 'newlyRefused'
  | 'newlyStalled'
  | 'release';

export const rules: Readonly<Record<Question, Rule>> = {
  // `shoal status`.
  outage: { limit: 0, failures: fewRequests },
  degraded: { limit: 0.1, failures: manyRequests },
  stillDegraded: { limit: 0.05, failures: 0 },
  // An update's new tasks.
  errors: { limit: 0, failures: Infinity, isTested: true },
  newlyRefused: { limit: changeLimit, failures: fewRequests, isTested: true },
  newlyStalled: { limit: changeLimit, failures: 2, isTested: true },
  // The routes of a released stack.
  release: { limit: changeLimit, failures: fewRequests },
};

export interface Samples {
  /** How the route does now. */
  readonly latest: Sample;
  /** How it did before the change. Without it, no failure is normal. */
  readonly before?: Sample;
  /** Larger samples, of which one must prove the fault. By default `latest` must. */
  readonly totals?: readonly Sample[];
  /** The user's limit, which applies if it is higher than the rule's. */
  readonly maxErrors?: number;
}

/** A route that looks worse is `unproven` until the sample is large enough. */
export type Strength = 'fine' | 'unproven' | 'proven';

export function strengthOf(question: Question, samples: Samples): Strength {
  const { latest, before, totals = [latest], maxErrors = 0 } = samples;
  const rule = rules[question];
  const limit = Math.max(rule.limit, maxErrors);
  if (!hasAttempts(latest) || riseOf(latest, before) <= limit + 1e-9) return 'fine';
  const hasEnough = totals.some(({ failures }) => Math.round(failures) >= rule.failures);
  const hasServed = totals.some(({ attempts, failures }) => attempts - failures >= 0.5);
  const isProven = rule.isTested
    ? (hasEnough && !hasServed) || totals.some((one) => isSignificant(one, before, limit))
    : hasEnough;
  return isProven ? 'proven' : 'unproven';
}

/** The requests that got a status below 400. */
export function servedIn(figures: Omit<TrafficFigures, 'meanInFlight'>): number {
  return Math.max(0, figures.requests - figures.errors - figures.clientErrors - figures.abandoned);
}

/** What a route's visitors saw. They also abandon long polls, so that counts only while nothing is served. */
export function sampleOf(figures: TrafficFigures): Sample {
  const served = servedIn(figures);
  const failures = figures.errors + figures.newlyRefused + (served < 0.5 ? figures.abandoned : 0);
  return { attempts: served + failures, failures };
}

export function allFailed(failures: number): Sample {
  return { attempts: failures, failures };
}

export function shareOf({ attempts, failures }: Sample): number {
  return attempts > 0 ? Math.min(1, Math.max(0, failures / attempts)) : 0;
}

/** False for a sample that is only the rounding residue of a window. */
export function hasAttempts({ attempts }: Sample): boolean {
  return attempts >= 0.5;
}

export function minus(left: Sample, right: Sample): Sample {
  return { attempts: left.attempts - right.attempts, failures: left.failures - right.failures };
}

/** The sample with the highest share of failures; the largest of equal ones. */
export function worstOf(samples: readonly Sample[]): Sample {
  const sorted = samples
    .filter(hasAttempts)
    .toSorted((left, right) => shareOf(right) - shareOf(left) || right.attempts - left.attempts);
  return sorted[0] ?? { attempts: 0, failures: 0 };
}

function riseOf(sample: Sample, before: Sample | undefined): number {
  return shareOf(sample) - (before ? shareOf(before) : 0);
}

/** True when the lower end of Newcombe's interval for the difference of the two shares is above `limit`. */
function isSignificant(sample: Sample, before: Sample | undefined, limit: number): boolean {
  if (Math.round(sample.failures) < failuresMin || (before && !hasAttempts(before))) return false;
  const doubtBefore = before ? wilson(before, 1) - shareOf(before) : 0;
  const doubt = Math.hypot(shareOf(sample) - wilson(sample, -1), doubtBefore);
  return riseOf(sample, before) - doubt > limit;
}

/** One end of Wilson's score interval, which also holds for small samples and for shares of 0 and 1. */
function wilson(sample: Sample, side: 1 | -1): number {
  const n = sample.attempts;
  const share = shareOf(sample);
  const spread = z * Math.sqrt(n * share * (1 - share) + (z * z) / 4);
  return (n * share + (z * z) / 2 + side * spread) / (n + z * z);
}
