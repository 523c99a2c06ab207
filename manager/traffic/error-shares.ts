// Compares the errors of an update's new tasks with those of its old ones.

/** Attempts to serve a request, and how many of them failed. Both may be fractional. */
export interface Sample {
  readonly attempts: number;
  readonly failures: number;
}

/** Fewer failures never fail an update. The proxy ejects a task after as many, so more would come slowly. */
const failuresMin = 5;
/** The width of the confidence intervals in standard deviations. It is large because each report repeats the test. */
const z = 3.5;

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

export function looksWorse(fresh: Sample, old: Sample, limit: number): boolean {
  return hasAttempts(fresh) && shareOf(fresh) - shareOf(old) > limit + 1e-9;
}

/** True when the lower end of Newcombe's interval for the difference of the two shares is above `limit`. */
export function isSurelyWorse(fresh: Sample, old: Sample, limit: number): boolean {
  if (Math.round(fresh.failures) < failuresMin || !hasAttempts(old)) return false;
  const doubt = Math.hypot(shareOf(fresh) - wilson(fresh, -1), wilson(old, 1) - shareOf(old));
  return shareOf(fresh) - shareOf(old) - doubt > limit;
}

export function isSurelyAbove(sample: Sample, limit: number): boolean {
  return Math.round(sample.failures) >= failuresMin && wilson(sample, -1) > limit;
}

/** One end of Wilson's score interval, which also holds for small samples and for shares of 0 and 1. */
function wilson(sample: Sample, side: 1 | -1): number {
  const [n, share] = [sample.attempts, shareOf(sample)];
  const spread = z * Math.sqrt(n * share * (1 - share) + (z * z) / 4);
  return (n * share + (z * z) / 2 + side * spread) / (n + z * z);
}
