import { parseDuration } from '../../../common/pure/duration.ts';
import { lifetimeText, previewSecondsMax } from '../../../common/pure/previews.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, usageError } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { getStack } from '../compose/find-stack.ts';

/** Parses `--expires`. */
export function expiresSeconds(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const seconds = (parseDuration(text) ?? 0) / 1e9;
  if (seconds >= 1 && seconds <= previewSecondsMax) return Math.ceil(seconds);
  throw usageError(
    `--expires "${printable(text)}" is not a duration from 1s to ${lifetimeText(previewSecondsMax)}; give one such as 12h or 3d`,
  );
}

/** A deploy skips the data and images that the stack had at its start. @throws CliError if they have expired since */
export async function checkNotExpired(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const stack = await getStack(context, name, signal);
  if (stack?.Preview !== undefined || stack?.Release !== undefined) return;
  throw new CliError(
    `the preview ${printable(name)} has expired during this deploy: deploy it again with --expires`,
  );
}

/** `stack keep` */
export async function runStackKeep(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  await callRoute(context, 'POST /shoal/stacks/:name/keep', { name }, signal);
  context.out(`stack ${printable(name)} does not expire\n`);
}
