// Finds out which cluster each of the user's contexts leads to.
import type { ManagerList } from '../../proto/http/managers.ts';
import { CliError, type ReachedCluster } from '../commands/context.ts';
import {
  defaultContext,
  type Endpoint,
  hasLocalDaemon,
  hostsOf,
  meansCluster,
  readContexts,
  resolveEndpoint,
  type Target,
} from './contexts.ts';
import { readKnown } from './known-managers.ts';
import { ManagerConnection } from './manager-connection.ts';
import { learnManagers, ManagerDirectory } from './manager-directory.ts';
import { type SearchRequest, stateText } from './manager-search.ts';

/** Asks all contexts at once, so none of them may prompt for a password. */
export async function survey(
  isFresh: boolean,
  signal: AbortSignal,
): Promise<readonly ReachedCluster[]> {
  const names = [...(hasLocalDaemon() ? [defaultContext] : []), ...readContexts().endpoints.keys()];
  return await Promise.all(
    names.map(async (context) => {
      const endpoint = resolveEndpoint({ context });
      const isAsked = isFresh || !meansCluster(endpoint);
      return {
        context,
        ...(isAsked ? await reach(endpoint, 'never', signal) : remembered(endpoint)),
      };
    }),
  );
}

/** Undefined unless the user has that context, or one with that address or a cluster of that name. A project's file must not send a login or a token anywhere else. */
export async function askCluster(
  { host, context: given }: Target,
  signal: AbortSignal,
): Promise<ReachedCluster | undefined> {
  const names = [defaultContext, ...readContexts().endpoints.keys()];
  const leadsThere = (name: string): boolean => {
    const endpoint = resolveEndpoint({ context: name });
    return hostsOf(endpoint).includes(host ?? '') || remembered(endpoint).name === given;
  };
  const context = names.find((name) => name === given) ?? names.find(leadsThere);
  if (context === undefined) return undefined;
  return { context, ...(await reach(resolveEndpoint({ context }), 'at-once', signal)) };
}

function remembered(endpoint: Endpoint): Pick<ReachedCluster, 'id' | 'name'> {
  const known = meansCluster(endpoint) ? readKnown(endpoint) : undefined;
  return { id: known?.clusterId ?? '', name: known?.clusterName ?? '' };
}

async function reach(
  endpoint: Endpoint,
  prompts: SearchRequest['prompts'],
  signal: AbortSignal,
): Promise<Omit<ReachedCluster, 'context'>> {
  try {
    const { ClusterID: id, ClusterName: name, State } = await probe(endpoint, prompts, signal);
    if (State === 'ready') return { id, name };
    const known = remembered(endpoint);
    return { id: id || known.id, name: known.name, failure: stateText(State) };
  } catch (error) {
    if (signal.aborted || !(error instanceof CliError)) throw error;
    return { ...remembered(endpoint), failure: error.message.replaceAll(/\s*\n\s*/g, ' ') };
  }
}

async function probe(
  endpoint: Endpoint,
  prompts: SearchRequest['prompts'],
  signal: AbortSignal,
): Promise<ManagerList> {
  if (meansCluster(endpoint))
    return await learnManagers(new ManagerDirectory(endpoint), signal, prompts);
  using connection = new ManagerConnection(endpoint);
  return await connection.probe(signal);
}
