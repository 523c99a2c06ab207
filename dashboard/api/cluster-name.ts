import { type Context, createContext } from 'preact';

import { relayedHost } from './relay.ts';
import { useRoute } from './use-live.ts';

/** What the pages call the cluster. Empty until it has responded. */
export const ClusterNameContext: Context<string> = createContext('');

/** The cluster's name, or else the address at which the page reaches it. */
export function useClusterName(): string {
  const { data } = useRoute('GET /shoal/cluster', {});
  return data === undefined ? '' : data.Name || relayedHost() || location.host;
}
