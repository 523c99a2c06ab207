import { useState } from 'preact/hooks';

import type { StackSummary } from '../../proto/http/stacks.ts';
import { isInProgress } from '../model/stacks.ts';
import { type Live, useRoute } from './use-live.ts';

/** Releases emit no events, so pages poll: often while one is in progress. */
export function releasePollMs(isBusy: boolean): number {
  return isBusy ? 1000 : 10_000;
}

export function useStacks(): Live<readonly StackSummary[]> {
  const [isBusy, setBusy] = useState(false);
  const stacks = useRoute('GET /shoal/stacks', {}, undefined, releasePollMs(isBusy));
  const hasRelease = stacks.data?.some(({ Release }) => isInProgress(Release)) === true;
  if (hasRelease !== isBusy) setBusy(hasRelease);
  return stacks;
}
