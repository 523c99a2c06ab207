import {
  newRequestTally,
  type Release,
  type RequestTally,
  type ServiceLifecycle,
} from '../../../../proto/gen/objects.ts';
import { openCanary } from '../../../specs/services/open-canary.ts';
import { tallyText, totalText } from '../../../traffic/rollout-words.ts';
import type { PartProgress } from './progress.ts';

/** Sums the requests during the updates that the release has caused. */
export function releaseTally(all: readonly PartProgress[]): RequestTally | undefined {
  return sumOf(updatesOf(all).flatMap(({ traffic }) => traffic?.tally ?? []));
}

/** Adds to the cause of a failed release the requests up to its end, with those of its rollback. */
export function withFinalTally(release: Release, all: readonly PartProgress[]): Release {
  const { failure, startedAtMs, endedAtMs } = release;
  const tally = sumOf(
    all.flatMap(({ service }) => {
      const traffic = service?.lifecycle?.traffic;
      return traffic?.tally && traffic.startedAtMs >= startedAtMs ? traffic.tally : [];
    }),
  );
  if (!failure || !tally || endedAtMs === 0 || tally.served + tally.failed + tally.unanswered === 0)
    return release;
  const cause = `${failure.cause}; ${totalText}: ${tallyText(tally)}`;
  return { ...release, failure: { ...failure, cause } };
}

function sumOf(tallies: readonly RequestTally[]): RequestTally | undefined {
  if (tallies.length === 0) return undefined;
  return newRequestTally({
    served: tallies.reduce((sum, { served }) => sum + served, 0),
    failed: tallies.reduce((sum, { failed }) => sum + failed, 0),
    unanswered: tallies.reduce((sum, { unanswered }) => sum + unanswered, 0),
    clientErrors: tallies.reduce((sum, { clientErrors }) => sum + clientErrors, 0),
    longestWaitMs: Math.max(...tallies.map(({ longestWaitMs }) => longestWaitMs)),
    isIncomplete: tallies.some(({ isIncomplete }) => isIncomplete),
  });
}

/** Cluster time at which a canary of the release last ran; 0 if none has. */
export function canaryEndMs(all: readonly PartProgress[], nowMs: number): number {
  const ends = updatesOf(all).map((status) =>
    (openCanary(status)?.sinceMs ?? 0) > 0 ? nowMs : (status.traffic?.canary?.endedAtMs ?? 0),
  );
  return Math.max(0, ...ends);
}

function updatesOf(all: readonly PartProgress[]): readonly ServiceLifecycle[] {
  return all.flatMap(({ part, service }) => {
    const status = part.step === undefined ? undefined : service?.lifecycle;
    return status !== undefined && status.specVersion >= part.statusVersion ? status : [];
  });
}
