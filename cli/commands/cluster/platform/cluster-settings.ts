import { ApiClient } from '../../../platform/api-client.ts';
import { readRecords, writeRecord } from '../../../platform/cluster-records.ts';
import {
  defaultContext,
  defaultHost,
  readContexts,
  updateContexts,
  hostsOf,
  meansCluster,
  withHosts,
} from '../../../platform/contexts.ts';
import { forgetKnown, readKnown, saveKnown } from '../../../platform/known-managers.ts';
import { learnManagers, ManagerDirectory } from '../../../platform/manager-directory.ts';
import { printable } from '../../../render/text.ts';
import { CliError } from '../../context.ts';
import type { ClusterSettings, ClusterRecord } from '../ports.ts';

interface OpenSettings extends ClusterSettings, Disposable {
  /** Lets the contexts of the saved records learn their managers. */
  refreshContexts(signal: AbortSignal): Promise<void>;
}

/** The user's contexts and records. Dispose it, or the process does not exit. */
export function openSettings(notify: (text: string) => void): OpenSettings {
  const clients = new DisposableStack();
  const changed = new Set<string>();
  const removed = new Set<string>();
  return {
    records: readRecords,
    saveRecord: async (clusterId, record) => {
      for (const [id, destination] of readRecords().get(clusterId)?.destinations ?? [])
        if (!record.destinations.has(id)) removed.add(`ssh://${destination}`);
      await writeRecord(clusterId, record);
      await bindContext(clusterId, record);
      changed.add(record.context);
    },
    context: (name) => {
      const host = name === defaultContext ? defaultHost : readContexts().endpoints.get(name)?.host;
      if (host === undefined) return undefined;
      return { host, api: clients.use(new ApiClient({ context: name }, notify)) };
    },
    addContext: async (name, host, replaces = false) => {
      const endpoint = { context: name, host, ca: '', token: '', cert: '', key: '' };
      const after = await updateContexts(({ current, endpoints }) => {
        if (!replaces && endpoints.has(name))
          throw new CliError(`context "${name}" already exists`);
        return {
          current: current === defaultContext ? name : current,
          endpoints: new Map(endpoints).set(name, endpoint),
        };
      });
      await forgetKnown(endpoint);
      return after.current === name;
    },
    refreshContexts: async (signal) => {
      // This frees their ssh connections for reuse.
      clients.dispose();
      for (const name of changed) {
        await refreshContext(name, removed, signal).then(notify, (error: unknown) => {
          if (signal.aborted) return;
          if (!(error instanceof CliError)) throw error;
          notify(`WARNING: the context could not learn its managers: ${error.message}\n`);
        });
      }
    },
    [Symbol.dispose]: () => clients.dispose(),
  };
}

/** Makes a context mean the cluster that `cluster up` has built at its address. Until it has learnt the managers, it relies on the record. */
async function bindContext(clusterId: string, record: ClusterRecord): Promise<void> {
  const endpoint = readContexts().endpoints.get(record.context);
  if (endpoint === undefined || readKnown(endpoint)?.clusterId === clusterId) return;
  if ([...record.destinations.values()].some((one) => `ssh://${one}` === endpoint.host))
    await forgetKnown(endpoint);
}

/**
 * Learns the managers after the nodes have changed. A context whose own address was removed moves to another manager.
 * @returns a line for the user, or an empty text
 */
async function refreshContext(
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
