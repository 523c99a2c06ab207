// Gives the Compose loader the variables that the cluster stores.
import { isSetName } from '../../../common/pure/stacks/variables.ts';
import { loadName, missingVariables } from '../../compose/load/load.ts';
import type { ComposeHost } from '../../compose/load/sources.ts';
import { getStack, type ProjectArgs } from '../compose/find-stack.ts';
import { CliError, type CommandContext, DaemonError, exitCodes } from '../context.ts';
import { callRoute } from '../shoal-api.ts';
import { checkStoredFiles } from '../compose/project-cluster.ts';

interface Lookup extends ProjectArgs {
  /** True if a new stack is to become a preview. */
  readonly preview?: boolean;
  /** Handles a failure, after which the project loads without stored variables. */
  readonly onError?: (error: unknown) => void;
}

/** Returns the host with the stored variables of the project's stack. Every command that loads a project calls this first. */
export async function withStoredVariables(
  context: CommandContext,
  { options, host, preview, onError = unlessForbidden }: Lookup,
  signal: AbortSignal,
): Promise<ComposeHost> {
  if (host.stored !== undefined) return host;
  const name =
    options.projectName || host.variable('COMPOSE_PROJECT_NAME') || loadName(options, host).guess;
  if (name === undefined || !isSetName(name)) return host;
  try {
    const input = { name, query: { preview: preview || undefined } };
    const { Values } = await callRoute(context, 'GET /shoal/stacks/:name/variables', input, signal);
    const whole = { ...host, stored: { stack: name, values: new Map(Object.entries(Values)) } };
    await checkStoredFiles(context, { options, host: whole }, signal);
    return whole;
  } catch (error) {
    onError(error);
    return host;
  }
}

/** Returns a handler that adds to the error of a release which variables its rollback has taken back. */
export function nameWaitingVariables(
  context: CommandContext,
  { stored }: ComposeHost,
  signal: AbortSignal,
): (error: unknown) => Promise<never> {
  return async (error) => {
    if (
      !(error instanceof CliError) ||
      error.exitCode !== exitCodes.rolledBack ||
      !stored?.values.size
    )
      throw error;
    const input = { name: stored.stack };
    const found = await callRoute(
      context,
      'GET /shoal/stacks/:name/variables',
      input,
      signal,
    ).catch(() => undefined);
    const names = found?.Variables.flatMap(({ Name, State, New }) =>
      (State === 'waiting' && !New) || State === 'removed' ? Name : [],
    );
    if (!names?.length) throw error;
    const note = `The services have their earlier values of ${names.join(', ')}. The next deploy applies the stored ones again.`;
    throw new CliError(`${error.message}\n${note}`.trim(), error.exitCode);
  };
}

/** Adds to the error of a first deploy how to store the variables that its project requires. */
export async function withGenerateHint(
  context: CommandContext,
  { options, host }: ProjectArgs,
  error: unknown,
  signal: AbortSignal,
): Promise<unknown> {
  const stack = host.stored?.stack;
  if (!(error instanceof CliError) || stack === undefined) return error;
  const [first, second] = missingVariables(options, host);
  if (first === undefined || (await getStack(context, stack, signal)) !== undefined) return error;
  const words = `-p ${stack} ${second === undefined ? first : 'NAME'}`;
  const hint = `For a new password or key, run "shoal env generate ${words}". For another value, run "shoal env set ${words}".`;
  return new CliError(`${error.message}\n${hint}`, error.exitCode);
}

/** A token that may not read the variables may not deploy either, and needs none for `ps` or `logs`. */
export function unlessForbidden(error: unknown): undefined {
  if (!(error instanceof DaemonError && error.status === 403)) throw error;
}
