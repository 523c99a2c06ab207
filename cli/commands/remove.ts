import { CliError, type CommandContext, DaemonError } from './context.ts';
import { apiPath, type ListPath } from './resources.ts';

/** `rm`: removes objects and prints each removed name. It continues after a refusal, and then exits with code 1. */
export async function runRemove(
  context: CommandContext,
  { path, refs }: { readonly path: ListPath; readonly refs: readonly string[] },
  signal: AbortSignal,
): Promise<void> {
  const refusals: string[] = [];
  for (const ref of refs) {
    try {
      await context.api.call({ method: 'DELETE', path: path + apiPath(ref) }, signal);
      context.out(`${ref}\n`);
    } catch (error) {
      if (!(error instanceof DaemonError)) throw error;
      refusals.push(error.message);
    }
  }
  if (refusals.length > 0) throw new CliError(refusals.join('\n'));
}
