import {
  hostsOf,
  meansCluster,
  readContexts,
  updateContexts,
  withHosts,
} from '../../../platform/contexts.ts';
import { forgetKnown, readKnown, saveKnown } from '../../../platform/known-managers.ts';
import { learnManagers, ManagerDirectory } from '../../../platform/manager-directory.ts';
import { printable } from '../../../render/text.ts';
import type { ClusterRecord } from '../ports.ts';

/** Makes a context mean the cluster that `cluster up` has built at its address. Until it has learnt the managers, it relies on the record. */
export async function bindContext(clusterId: string, record: ClusterRecord): Promise<void> {
  const endpoint = readContexts().endpoints.get(record.context);
  if (endpoint === undefined || readKnown(endpoint)?.clusterId === clusterId) return;
  if ([...record.destinations.values()].some((one) => `ssh://${one}` === endpoint.host))
    await forgetKnown(endpoint);
}

/**
 * Learns the managers after the nodes have changed. A context whose own address was removed moves to another manager.
 * @returns a line for the user, or an empty text
 */
export async function refreshContext(
  name: string,
  removed: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<string> {
  const endpoint = readContexts().endpoints.get(name);
  if (endpoint === undefined || !meansCluster(endpoint)) return '';
  const directory = new ManagerDirectory(endpoint);
  await learnManagers(directory, signal);
  const { preferred } = directory.known;
  if (!removed.has(endpoint.host) || preferred === '') return '';
  const moved = withHosts(endpoint, [preferred, ...hostsOf(endpoint).slice(1)].join(','));
  await saveKnown(moved, { ...directory.known, preferred: '' });
  await updateContexts(({ current, endpoints }) => ({
    current,
    endpoints: new Map(endpoints).set(name, moved),
  }));
  await forgetKnown(endpoint);
  return `${printable(`The address of the context "${name}" is now ${preferred}.`)}\n`;
}
