import { CliError, type DaemonApi, usageError } from '../commands/context.ts';
import { isOutage } from '../commands/outage.ts';
import { hostsOf } from './contexts.ts';
import { parseKnown, saveKnown } from './known-managers.ts';
import type { AddressSources } from './manager-addresses.ts';
import { ManagerConnection } from './manager-connection.ts';
import { refuseOtherCluster } from './manager-search.ts';

const hint = 'This command acts on one node: name it with --host';
/** After these requests, the context means the cluster that its node is now in. */
const entersCluster = /^POST \/(?:swarm\/(?:init|join)|shoal\/restore(?:\/start)?)$/;

/** The daemon at a context's own address, without failover. @throws CliError if it has several addresses */
export function openOwnNode(sources: AddressSources): DaemonApi & Disposable {
  const { endpoint, known } = sources;
  if (hostsOf(endpoint).length > 1) throw usageError(`several addresses are given. ${hint}`);
  const connection = new ManagerConnection(endpoint);
  let isChecked = known.clusterId === '';
  const checked = async (signal: AbortSignal): Promise<DaemonApi> => {
    try {
      if (!isChecked) refuseOtherCluster(sources, endpoint.host, await connection.probe(signal));
    } catch (error) {
      if (!(error instanceof CliError) || !isOutage(error) || known.managers.length < 2)
        throw error;
      throw new CliError(`${error.message}\n${hint}`, undefined, error);
    }
    isChecked = true;
    return connection.client;
  };
  return {
    call: async (request, signal) => {
      const result = await (await checked(signal)).call(request, signal);
      if (entersCluster.test(`${request.method} ${request.path}`))
        await saveKnown(endpoint, parseKnown());
      return result;
    },
    stream: async (request, signal) => (await checked(signal)).stream(request, signal),
    attach: async (request, input, signal) =>
      (await checked(signal)).attach(request, input, signal),
    [Symbol.dispose]: () => connection[Symbol.dispose](),
  };
}
