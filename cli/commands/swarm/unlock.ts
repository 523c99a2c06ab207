import { CliError, type CommandContext } from '../context.ts';
import { getDocker } from '../resources.ts';

export interface UnlockKeyFlags {
  readonly quiet?: boolean;
  readonly rotate?: boolean;
}

/** `unlock`: reads the unlock key from standard input and sends it to a locked manager. */
export async function runUnlock(context: CommandContext, signal: AbortSignal): Promise<void> {
  const info = await getDocker(context.api, '/info', signal);
  const state = info?.Swarm?.LocalNodeState ?? '';
  if (state === 'inactive') throw new CliError('this node is not part of a swarm');
  if (state !== 'locked') throw new CliError('this node is not locked');
  const body = { UnlockKey: await context.readSecret('Unlock key: ', signal) };
  await context.api.call({ method: 'POST', path: '/swarm/unlock', body }, signal);
  context.out('Node unlocked.\n');
}

/** `unlock-key`: prints the unlock key, after replacing it if `--rotate` is given. */
export async function runUnlockKey(
  context: CommandContext,
  flags: UnlockKeyFlags,
  signal: AbortSignal,
): Promise<void> {
  if (flags.rotate === true) await rotate(context, signal);
  const response = await getDocker(context.api, '/swarm/unlockkey', signal);
  const key = response?.UnlockKey ?? '';
  if (key === '')
    throw new CliError('autolock is off: turn it on with "docker swarm update --autolock=true"');
  if (flags.quiet === true) {
    context.out(`${key}\n`);
    return;
  }
  context.out(
    `After a restart, a manager needs "shoal unlock" and this key:\n\n    ${key}\n\nStore the key outside the swarm. Without it a restarted manager stays locked.\n`,
  );
  if (flags.rotate === true)
    context.out('Keep the previous key until every manager that is down now has been unlocked.\n');
}

async function rotate({ api }: CommandContext, signal: AbortSignal): Promise<void> {
  const swarm = await getDocker(api, '/swarm', signal);
  if (swarm?.Spec?.EncryptionConfig?.AutoLockManagers !== true) return;
  const query = { version: String(swarm?.Version?.Index), rotateManagerUnlockKey: 'true' };
  await api.call({ method: 'POST', path: '/swarm/update', query, body: swarm?.Spec }, signal);
}
