import { parseDuration } from '../../../common/pure/time/duration.ts';
import type { StackMaintenance } from '../../../proto/http/routes.ts';
import { printable } from '../../render/text.ts';
import { usageError, type CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { maintenanceText } from './render/maintenance.ts';

export interface MaintenanceFlags {
  readonly allow?: readonly string[];
  readonly message?: string;
  readonly retryAfter?: string;
}

/** `stack maintenance` */
export async function runStackMaintenance(
  context: CommandContext,
  {
    name,
    state,
    flags,
  }: { readonly name: string; readonly state: string; readonly flags: MaintenanceFlags },
  signal: AbortSignal,
): Promise<void> {
  if (state !== 'on' && state !== 'off')
    throw usageError(`give the stack and then on or off, not ${printable(JSON.stringify(state))}`);
  const { allow, message, retryAfter } = flags;
  if (state === 'off' && (allow ?? message ?? retryAfter) !== undefined)
    throw usageError('--allow, --message and --retry-after apply only to "on"');
  const body = {
    Enabled: state === 'on',
    Allow: allow?.flatMap((list) => list.split(/[\s,]+/)).filter((range) => range !== ''),
    Message: message,
    RetryAfterSeconds: retryAfter === undefined ? undefined : secondsOf(retryAfter),
  };
  const list = (): Promise<readonly StackMaintenance[]> =>
    callRoute(context, 'GET /shoal/maintenance', {}, signal);
  const earlier = await list();
  await callRoute(context, 'POST /shoal/stacks/:name/maintenance', { name, body }, signal);
  const entry = (await list()).find(({ Stack }) => Stack === name);
  const allowed = earlier.find(({ Stack }) => Stack === name)?.Allow ?? [];
  const dropped = allowed.filter((range) => entry?.Allow.includes(range) === false);
  if (dropped.length > 0)
    context.err(
      `Warning: this drops ${printable(dropped.join(', '))} from the allowed addresses, because each "on" replaces --allow\n`,
    );
  context.out(
    entry ? maintenanceText(entry) : `The stack ${printable(name)} is not in maintenance.\n`,
  );
}

function secondsOf(text: string): number {
  const ns = parseDuration(text.trim());
  if (ns !== undefined) return Math.ceil(ns / 1e9);
  throw usageError('--retry-after must be a duration such as 90s or 30m');
}
