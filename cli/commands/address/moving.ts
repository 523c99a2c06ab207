import type { FloatingAddressInfo } from '../../../proto/http/addresses.ts';
import type { CommandContext } from '../context.ts';
import { unlessNotFound } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

/** Empty for a daemon of a release without floating addresses. */
export async function askAddresses(
  context: CommandContext,
  signal: AbortSignal,
): Promise<readonly FloatingAddressInfo[]> {
  return (await unlessNotFound(callRoute(context, 'GET /shoal/addresses', {}, signal))) ?? [];
}

/** Says why the node must not go down yet: an address is on its way to another node, or its only successor is still starting. */
export async function whyAddressWaits(
  context: CommandContext,
  nodeId: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const waiting = (await askAddresses(context, signal)).find(({ Moving, Nodes }) => {
    const holds = Nodes.some(({ ID, State }) => ID === nodeId && State === 'holder');
    const states = new Set(Nodes.map(({ State }) => State));
    return Moving || (holds && states.has('starting') && !states.has('standby'));
  });
  return (
    waiting && (waiting.Errors[0] ?? `the floating address ${waiting.Address} has not moved yet`)
  );
}
