import type { CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';

/** Says why the node must not go down yet: an address is on its way to another node, or its only successor is still starting. */
export async function whyAddressWaits(
  context: CommandContext,
  nodeId: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const addresses = await callRoute(context, 'GET /shoal/addresses', {}, signal);
  const waiting = addresses.find(({ Moving, Nodes }) => {
    const holds = Nodes.some(({ ID, State }) => ID === nodeId && State === 'holder');
    const states = new Set(Nodes.map(({ State }) => State));
    return Moving || (holds && states.has('starting') && !states.has('standby'));
  });
  return (
    waiting && (waiting.Errors[0] ?? `the floating address ${waiting.Address} has not moved yet`)
  );
}
