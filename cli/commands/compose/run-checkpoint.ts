import type { DeployRequest } from '../../../proto/http/stacks.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { awaitEnd } from '../stacks/follow.ts';
import { checkpointText } from '../stacks/render/checkpoints.ts';

/** Takes the checkpoint of `compose run --checkpoint`. @throws CliError if the command must not run */
export async function checkpointFirst(
  context: CommandContext,
  input: { readonly name: string; readonly body: DeployRequest },
  signal: AbortSignal,
): Promise<void> {
  const { Release } = await callRoute(
    context,
    'POST /shoal/stacks/:name/checkpoints',
    input,
    signal,
  );
  if (Release === undefined) return context.err('no checkpoint: the stack has no data yet\n');
  context.err('taking a checkpoint\n');
  const { Checkpoint, Failure, DataAdvice } = await awaitEnd(context, input.name, Release, signal);
  const cause = Failure?.Cause ?? Checkpoint?.Reason;
  if (Failure || Checkpoint?.State !== 'kept')
    throw new CliError(printable(`the command has not run: ${cause}`));
  context.err(`${printable(checkpointText(Checkpoint))}\n${printable(DataAdvice ?? '')}\n`);
}
