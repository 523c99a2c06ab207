import { CliError, type CommandContext } from '../context.ts';
import { getDocker } from '../resources.ts';

export interface JoinTokenFlags {
  readonly quiet?: boolean;
  readonly rotate?: boolean;
}

/** `join-token`: prints the command that joins another node, or only the token with `--quiet`. */
export async function runJoinToken(
  context: CommandContext,
  { role, flags }: { readonly role: 'worker' | 'manager'; readonly flags: JoinTokenFlags },
  signal: AbortSignal,
): Promise<void> {
  if (flags.rotate === true) {
    const before = await getDocker(context.api, '/swarm', signal);
    const query = {
      version: String(before?.Version?.Index),
      [role === 'worker' ? 'rotateWorkerToken' : 'rotateManagerToken']: 'true',
    };
    const body = before?.Spec;
    await context.api.call({ method: 'POST', path: '/swarm/update', query, body }, signal);
    if (flags.quiet !== true) context.out(`Rotated the ${role} join token.\n\n`);
  }
  const swarm = await getDocker(context.api, '/swarm', signal);
  const token = (role === 'worker' ? swarm?.JoinTokens?.Worker : swarm?.JoinTokens?.Manager) ?? '';
  if (flags.quiet === true) {
    context.out(`${token}\n`);
    return;
  }
  const info = await getDocker(context.api, '/info', signal);
  const managers = info?.Swarm?.RemoteManagers ?? [];
  const self = managers.find((manager) => manager.NodeID === info?.Swarm?.NodeID);
  const address = (self ?? managers[0])?.Addr ?? '';
  if (address === '') throw new CliError('the swarm names no manager to join at');
  // A shell reads the brackets of an IPv6 address as a file pattern.
  const word = address.startsWith('[') ? `'${address}'` : address;
  context.out(
    `On the node that is to become a ${role}:\n\n    shoal join --token ${token} ${word}\n`,
  );
}
