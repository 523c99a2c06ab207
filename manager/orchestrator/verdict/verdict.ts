// Decides whether an update, a release or one of its services waits, succeeds or fails.
import { momentMs, recentMs } from '../../traffic/route-judge.ts';
import type { Evidence, FailedRequests } from './evidence.ts';

/** Disturbances exempt a route for this long, because the version may be at fault too. */
export const exemptionMs = 300_000;
/** A page that has worked gets this long to answer, because a new task's caches are cold. */
export const slowPageMs = 25_000;
/** How long failed requests must last. */
export const lastingMs: Readonly<Record<FailedRequests['rule'], number>> = {
  errors: momentMs,
  // A server may accept connections before its application has loaded.
  newlyRefused: recentMs,
  newlyStalled: 25_000,
  // A database that counts as ready may still be recovering.
  release: 90_000,
};
/** After a node's pause, the proxies need this long to use it again and to report its last failures. */
const recoveryMs = 1500;
/** A shell's exit codes for a program that is missing or not executable. */
const notRunnable: ReadonlySet<number> = new Set([126, 127]);

/** The longest times by which a wait delays the stages of an update, counted from a new task's start. */
export interface Delays {
  readonly nextSlotMs: number;
  /** Counted from the end of the canary's own time. */
  readonly promotionMs: number;
  readonly completionMs: number;
}

export const noDelays: Delays = { nextSlotMs: 0, promotionMs: 0, completionMs: 0 };

export type Verdict<Cause extends Evidence = Evidence> =
  | { readonly outcome: 'succeed' }
  | { readonly outcome: 'fail'; readonly cause: Cause }
  | { readonly outcome: 'wait'; readonly cause: Cause; readonly delays: Delays };

type Row = readonly [
  outcome: 'fail' | 'wait',
  applies: (evidence: Evidence, isLate: boolean) => boolean,
  delays?: Partial<Delays>,
];

/** The first row that applies to any of the evidence decides. If none does, the version succeeds. */
const table: readonly Row[] = [
  ['fail', (one) => one.kind === 'fatal'],
  ['fail', (one) => one.kind === 'crash-loop' && !mayAwaitOthers(one)],
  ['fail', (one) => isProven(one) && hasLasted(one) && isConfirmed(one, one.agoMs)],

  // The deadline ends every exemption. Only a first probe still gets its time.
  ['fail', (one, late) => late && isProven(one)],
  ['fail', (one, late) => late && one.kind === 'probe' && one.hasWorked && one.forMs > slowPageMs],
  ['fail', (one, late) => late && (one.kind === 'unready' || one.kind === 'crash-loop')],
  ['wait', (one) => one.kind === 'probe'],

  // The failures may not be the version's.
  ['wait', (one) => lacksSample(one, 'disturbed'), everyStage(2 * exemptionMs)],
  ['wait', (one) => isProven(one) && !isConfirmed(one, recentMs), everyStage(2 * exemptionMs)],

  // The version may still be starting, or look worse by chance.
  ['wait', (one) => breaks(one, 'newlyStalled') || breaks(one, 'newlyRefused'), everyStage(60_000)],
  ['wait', (one) => breaks(one, 'errors'), everyStage(30_000)],
  ['wait', (one, late) => !late && breaks(one, 'release') && !hasLasted(one)],

  ['wait', (one) => lacksSample(one, 'untried'), { promotionMs: 30_000, completionMs: 30_000 }],
  ['wait', (one) => lacksSample(one, 'unseen'), { completionMs: 30_000 }],
  ['wait', (one, late) => !late && lacksSample(one, 'settling')],
  ['wait', (one) => one.kind === 'unready' || one.kind === 'crash-loop'],
];

/** @param nowMs cluster time */
export function verdictOf<Cause extends Evidence>(
  evidence: readonly Cause[],
  nowMs: number,
): Verdict<Cause> {
  for (const [outcome, applies, delays] of table) {
    const cause = evidence.find((one) => applies(one, nowMs >= (one.deadlineMs ?? Infinity)));
    if (cause === undefined) continue;
    if (outcome === 'fail') return { outcome, cause };
    return { outcome, cause, delays: { ...noDelays, ...delays } };
  }
  return { outcome: 'succeed' };
}

/** As under Compose, a program may exit until its database accepts connections. */
function mayAwaitOthers(loop: Evidence & { kind: 'crash-loop' }): boolean {
  const { lastExit, warmUpUntilMs = 0 } = loop;
  return lastExit !== undefined && !notRunnable.has(lastExit.code) && lastExit.atMs < warmUpUntilMs;
}

function isProven(one: Evidence): one is FailedRequests {
  return one.kind === 'requests' && one.strength === 'proven';
}

function breaks<Rule extends FailedRequests['rule']>(
  one: Evidence,
  rule: Rule,
): one is FailedRequests & { rule: Rule } {
  return one.kind === 'requests' && one.rule === rule && one.strength !== 'fine';
}

function hasLasted({ rule, forMs }: FailedRequests): boolean {
  return forMs >= lastingMs[rule];
}

/** A short pause of a node is over before the leader can notice it. So a request must fail after the nodes have responded, unless none comes. */
function isConfirmed({ confirmedMs }: FailedRequests, failedAgoMs: number): boolean {
  return confirmedMs >= recoveryMs + Math.min(failedAgoMs, recentMs);
}

function lacksSample(one: Evidence, reason: (Evidence & { kind: 'no-sample' })['reason']): boolean {
  return one.kind === 'no-sample' && one.reason === reason;
}

function everyStage(ms: number): Delays {
  return { nextSlotMs: ms, promotionMs: ms, completionMs: ms };
}
