import { printable } from '../../render/text.ts';
import type { CommandContext } from '../context.ts';

/** `leave`: removes this node from its swarm. */
export async function runLeave(
  context: CommandContext,
  flags: { readonly force?: boolean },
  signal: AbortSignal,
): Promise<void> {
  const query = flags.force === true ? { force: 'true' } : {};
  const reply = await context.api.call({ method: 'POST', path: '/swarm/leave', query }, signal);
  context.out('Node left the swarm.\n');
  for (const line of leaveWarnings(reply)) context.err(`${line}\n`);
}

/** The response has a body only if copies of standby volumes stay on the host. */
export function leaveWarnings(reply: unknown): readonly string[] {
  const { Warnings = [] } = (reply ?? {}) as { readonly Warnings?: readonly string[] };
  return Warnings.map((text) => `WARNING: ${printable(text)}`);
}
