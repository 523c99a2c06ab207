// Whether a node's part of a checkpoint fits its time limits.
import type { CopyEstimate } from './shadow-port.ts';

export type Phase = 'copy' | 'pause';
export type PhaseMs = Readonly<Record<Phase, number>>;

/** The milliseconds that a rented server with an SSD needs. */
const costMs = { start: 100, copiedByte: 5e-6, copiedEntry: 0.15, readByte: 1e-6, readEntry: 0.02 };
/** An attempt is hopeless if its estimate is this many times its limit. */
export const hopelessFactor = 2;
/** Each missed limit raises the next estimates, so two misses in a row end the attempts for a day, unless the work shrinks. */
const miss = { factor: 1.5, slownessMax: 10, keptMs: 86_400_000 };

export const limitAdvice: Readonly<Record<Phase, string>> = {
  copy: 'raise x-shoal.checkpoint-timeout, or use --checkpoint',
  pause: 'raise x-shoal.checkpoint-pause, or use --checkpoint',
};

/** More entries than this make a pause hopeless. */
export function entriesMaxFor({ pause }: PhaseMs): number {
  return (hopelessFactor * pause) / costMs.readEntry;
}

export function tooSlowText(phase: Phase, ms: number, limits: PhaseMs): string {
  return `the ${phase} would take ${Math.ceil(ms / 1000)} s or more, and may take ${limits[phase] / 1000} s: ${limitAdvice[phase]}`;
}

function usualMs(all: readonly CopyEstimate[]): PhaseMs {
  let copy = costMs.start;
  let pause = costMs.start;
  for (const { entries, changedBytes, missing, isClone } of all) {
    copy += missing.entries * costMs.copiedEntry;
    copy += isClone ? 0 : missing.sizeBytes * costMs.copiedByte;
    pause += entries * costMs.readEntry + (isClone ? 0 : changedBytes * costMs.readByte);
  }
  return { copy, pause };
}

export interface Attempt {
  /** Names the set of volumes. */
  readonly key: string;
  readonly estimates: readonly CopyEstimate[];
  readonly limits: PhaseMs;
  readonly nowMs: number;
}

/** Estimates durations, and corrects them by the limits that this node has missed. */
export class CheckpointForecast {
  readonly #slowness = new Map<string, PhaseMs & { readonly untilMs: number }>();

  /** Names the phase whose estimate is hopeless. A plan asks the same as its release, because only an attempt corrects an estimate. */
  whyTooSlow(attempt: Attempt): string | undefined {
    const usual = usualMs(attempt.estimates);
    const slowness = this.#slownessOf(attempt);
    for (const phase of ['pause', 'copy'] as const) {
      const ms = usual[phase] * slowness[phase];
      if (ms > hopelessFactor * attempt.limits[phase])
        return tooSlowText(phase, ms, attempt.limits);
    }
    return undefined;
  }

  missed(attempt: Attempt, phase: Phase): void {
    const { key, estimates, limits, nowMs } = attempt;
    const before = this.#slownessOf(attempt);
    const seen = Math.max(before[phase], limits[phase] / usualMs(estimates)[phase]);
    const slowness = Math.min(miss.slownessMax, miss.factor * seen);
    this.#slowness.set(key, { ...before, [phase]: slowness, untilMs: nowMs + miss.keptMs });
  }

  succeeded({ key }: Attempt): void {
    this.#slowness.delete(key);
  }

  #slownessOf({ key, nowMs }: Attempt): PhaseMs {
    for (const [one, { untilMs }] of this.#slowness)
      if (untilMs < nowMs) this.#slowness.delete(one);
    return this.#slowness.get(key) ?? { copy: 1, pause: 1 };
  }
}
