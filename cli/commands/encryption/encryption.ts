import type { EncryptionStatus } from '../../../proto/http/encryption.ts';
import { printable } from '../../render/text.ts';
import { confirm } from '../confirm.ts';
import { CliError, type CommandContext, type OutputFlags } from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { checkWith, waitFor, type Observation } from '../waiter.ts';
import { isWanted, renderEncryption, stateLine, troubleLines } from './render/encryption.ts';

export interface OffFlags {
  readonly yes?: boolean;
  readonly force?: boolean;
}

/** `encryption status` */
export async function runEncryptionStatus(
  context: CommandContext,
  flags: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const status = await askStatus(context, signal);
  if (flags.json === true) printJson(context, status);
  else context.out(renderEncryption(status));
}

/** `encryption on` */
export async function runEncryptionOn(context: CommandContext, signal: AbortSignal): Promise<void> {
  const before = await callRoute(context, 'POST /shoal/encryption/on', {}, signal);
  const { Unconnected, Port } = await awaitEncryption(context, { wanted: true }, signal);
  if (Unconnected === undefined || before.State === 'on') return;
  context.err(
    `No traffic passes ${printable(Unconnected)}, and none passed in clear. Unless both are behind NAT, allow ${String(Port)}/udp between them.\n`,
  );
}

/** `encryption off` */
export async function runEncryptionOff(
  context: CommandContext,
  { yes, force = false }: OffFlags,
  signal: AbortSignal,
): Promise<void> {
  const before = await askStatus(context, signal);
  const consequences = [
    'Requests of routes, published ports and networks without "encrypted" will cross between nodes in clear.',
    ...(force ? ['Nodes behind NAT, or behind a firewall that drops VXLAN, will be cut off.'] : []),
  ];
  if (before.State !== 'off')
    await confirm(context, { consequences, question: 'Turn encryption off?', yes }, signal);
  await callRoute(context, 'POST /shoal/encryption/off', { body: { Force: force } }, signal);
  await awaitEncryption(context, { wanted: false }, signal);
}

/** Follows a switch and prints its outcome. @throws CliError if it goes back or is stuck */
export async function awaitEncryption(
  context: CommandContext,
  { wanted, quiet = false }: { readonly wanted: boolean; readonly quiet?: boolean },
  signal: AbortSignal,
): Promise<EncryptionStatus> {
  const observe = async (): Promise<Observation<EncryptionStatus>> => {
    const now = await askStatus(context, signal);
    if (now.Step === undefined || now.Obstacle !== undefined) return { result: now };
    return { lines: new Map(quiet ? [] : [['step', now.Step]]), result: undefined };
  };
  const advice = (): string => checkWith('encryption status');
  const status = await waitFor(context, { observe, advice }, signal);
  if (isWanted(status) !== wanted || status.Obstacle !== undefined)
    throw new CliError(
      troubleLines(status).join('\n') ||
        `another command has turned encryption ${wanted ? 'off' : 'on'}`,
    );
  context.out(stateLine(status));
  return status;
}

function askStatus(context: CommandContext, signal: AbortSignal): Promise<EncryptionStatus> {
  return callRoute(context, 'GET /shoal/encryption', {}, signal);
}
