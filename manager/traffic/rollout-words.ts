import type { RequestTally } from '../../proto/gen/objects.ts';

export function percentText(share: number): string {
  return `${Number((share * 100).toPrecision(3))}%`;
}

/** Such as `410 requests served, 2 failed`. It is empty without a request. */
export function tallyText(tally: RequestTally | undefined): string {
  if (tally === undefined || (tally.served + tally.failed === 0 && !tally.isIncomplete)) return '';
  const { served, failed, isIncomplete } = tally;
  const doubt = isIncomplete ? ' (incomplete: the leader changed or a node did not report)' : '';
  return `${served} ${served === 1 ? 'request' : 'requests'} served, ${failed} failed${doubt}`;
}
