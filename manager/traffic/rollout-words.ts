import type { RequestTally } from '../../proto/gen/objects.ts';

export function percentText(share: number): string {
  return `${Number((share * 100).toPrecision(3))}%`;
}

/** Introduces a tally that follows the figures of the new tasks. */
export const totalText = 'old and new tasks together';

/** Such as `410 requests served, 2 failed`. It is empty without a request. */
export function tallyText(tally: RequestTally | undefined): string {
  if (tally === undefined) return '';
  const { served, failed, unanswered, clientErrors, longestWaitMs, isIncomplete } = tally;
  if (served + failed + unanswered === 0 && !isIncomplete) return '';
  const left = unanswered > 0 ? `, ${unanswered} unanswered` : '';
  const refused = clientErrors > 0 ? `; ${clientErrors} of those served got a 4xx status` : '';
  const wait =
    longestWaitMs > 0 ? `; the longest wait was ${Math.ceil(longestWaitMs / 100) / 10} s` : '';
  const doubt = isIncomplete ? ' (incomplete: the leader changed or a node did not report)' : '';
  return `${served} ${served === 1 ? 'request' : 'requests'} served, ${failed} failed${left}${refused}${wait}${doubt}`;
}
