// The timing of restarts, which is the same whether a manager replaces a task or a node restarts its container.

/** A task that ran this long before it failed is not in a crash loop. */
export const stableMs = 30_000;

/** As in swarm mode, a service avoids a node after `failuresMax` failures within `failureWindowMs`. */
export const failuresMax = 5;
export const failureWindowMs = 300_000;

/** The cap keeps `failuresMax` failures within their window. */
const backoffMsMax = 60_000;
const defaultDelayMs = 5000;

/** The error of a task whose container is stopped and kept during `shoal cluster reboot`. */
export const suspendedError = 'stopped for a reboot of its node';

/** The error code of a task whose container has ended with its engine or its machine. */
export const interruptedCode = 'interrupted';
/** Stands for the length of such a run, which says nothing about the program. */
export const interruptedRunMs: number = Number.MAX_SAFE_INTEGER;

interface Policy {
  readonly delayNs?: number | undefined;
  readonly maxAttempts?: number | undefined;
  readonly windowNs?: number | undefined;
}

export function policyDelayMs(policy: Policy | undefined): number {
  const delayNs = policy?.delayNs;
  return delayNs === undefined ? defaultDelayMs : Math.max(0, Math.ceil(delayNs / 1e6));
}

/** The time from which attempts count for an exit at `endedAtMs`; 0 if all do. */
export function windowStartMs(policy: Policy | undefined, endedAtMs: number): number {
  const windowMs = (policy?.windowNs ?? 0) / 1e6;
  return windowMs > 0 ? endedAtMs - windowMs : 0;
}

/**
 * The delay after a crash: twice the last one, and at least the policy's.
 *
 * A policy with both `maxAttempts` and `window` keeps its fixed delay: longer delays would spread
 * the attempts beyond the window, and the limit would never be reached.
 */
export function crashDelayMs(policy: Policy | undefined, lastDelayMs: number): number {
  const isWindowed = (policy?.maxAttempts ?? 0) > 0 && (policy?.windowNs ?? 0) > 0;
  return Math.max(policyDelayMs(policy), isWindowed ? 0 : Math.min(2 * lastDelayMs, backoffMsMax));
}

/** The message of a task whose container waits for no more than its policy's delay. */
export const restartDelayText = 'waiting to restart';

export function crashLoopText(delayMs: number): string {
  return `crash loop: restart delayed by ${Math.ceil(delayMs / 100) / 10}s`;
}

/** The most exit times that a task's status holds. */
export const exitTimesMax = 100;

/** Counts a container's exits since `fromMs` on its node's clock; all of them for 0. */
export function exitsSince(
  restart:
    | { readonly exits: number; readonly latest: readonly { readonly atMs: number }[] }
    | undefined,
  fromMs: number,
): number {
  if (restart === undefined) return 0;
  return fromMs === 0 ? restart.exits : restart.latest.filter(({ atMs }) => atMs >= fromMs).length;
}
