import { useMemo } from 'preact/hooks';

import type { Hosts } from '../model/host-use.ts';
import { useRoute } from './use-live.ts';

/** The nodes take a sample at this interval. */
export const samplePollMs = 10_000;

/** Follows what the hosts use. A page draws without waiting for it. */
export function useHosts(): Hosts {
  // No object has the id `hosts`, so only the events of nodes cause a reload.
  const { data, error } = useRoute('GET /shoal/usage/hosts', {}, 'hosts', samplePollMs);
  return useMemo(() => {
    const { Nodes = [], Missing = [] } = (error === undefined ? data : undefined) ?? {};
    return { useById: new Map(Nodes.map((use) => [use.ID, use])), missing: Missing, error };
  }, [data, error]);
}
