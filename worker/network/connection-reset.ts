import type { Command } from '../../common/ports/commands.ts';
import { resetMark } from '../dataplane/kernel/nft-table.ts';
import { addressWithin, type NodePlan } from '../dataplane/kernel/node-plan.ts';
import { Flows, type TcpConnection } from './flows.ts';
import type { StaleStateParts } from './stale-state.ts';

/** The kernel limits the size of a socket filter. */
const socketsPerCommand = 200;
/** A socket in any other state has received all that its peer will send. */
const waitingStates: readonly string[] = ['syn-sent', 'established', 'fin-wait-1', 'fin-wait-2'];

interface ResetParts extends Pick<StaleStateParts, 'commands' | 'log' | 'containerPids'> {
  readonly plan: NodePlan;
}

/**
 * Resets the TCP connections that lead through this node to `addresses`. Their conntrack entries get a mark, so that nftables answers
 * the client's next packet with a reset. A client that only waits sends none, so the sockets on this node are also aborted, those
 * of the proxy among them. Later connections are not affected.
 * @throws ShoalError when a command or the engine fails
 */
export async function resetConnections(
  { commands, log, plan, containerPids }: ResetParts,
  addresses: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<void> {
  const flows = new Flows(commands);
  const connections = await flows.connectionsTo(addresses, signal);
  if (connections.length === 0) return;
  log.at('info', 'resetting the connections to lost tasks', { connections: connections.length });
  for (const backend of new Set(connections.map((one) => one.backend)))
    await flows.mark(backend, resetMark, signal);
  const abort = async (own: readonly TcpConnection[], pid?: number): Promise<void> => {
    // This fails for a container that has exited, and does nothing on a kernel without CONFIG_INET_DIAG_DESTROY.
    for (let at = 0; at < own.length; at += socketsPerCommand)
      await commands.run(abortCommand(own.slice(at, at + socketsPerCommand), pid), signal);
  };
  const bySource = Map.groupBy(connections, ({ source }) => source);
  for (const [source, own] of bySource)
    if (plan.addresses.has(source) || source === plan.tunnel?.address) await abort(own);
  for (const [networkId, network] of plan.networks) {
    if (!bySource.keys().some((source) => addressWithin(network, source))) continue;
    for (const [source, pid] of await containerPids(networkId, signal))
      await abort(bySource.get(source) ?? [], pid);
  }
}

/** @param connections at least one: without a filter, `ss` aborts every socket */
function abortCommand(connections: readonly TcpConnection[], pid: number | undefined): Command {
  const filter = connections.map(
    (one) =>
      `( src ${one.source}:${one.sourcePort} and dst ${one.destination}:${one.destinationPort} )`,
  );
  const states = waitingStates.flatMap((state) => ['state', state]);
  const args = ['--kill', '--tcp', '--numeric', ...states, ...filter.join(' or ').split(' ')];
  if (pid === undefined) return { program: 'ss', args };
  return { program: 'nsenter', args: [`--net=/proc/${pid}/ns/net`, 'ss', ...args] };
}
