import type { ComposeOptions } from '../../compose/load/discover.ts';
import { type ComposeProject, loadCompose } from '../../compose/load/load.ts';
import type { ComposeHost } from '../../compose/load/sources.ts';
import { printModel } from '../../compose/print.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { withStoredVariables } from '../env/stored.ts';
import { reachProjectCluster } from './project-cluster.ts';

/**
 * Loads the Compose project that the flags name, and prints its warnings.
 * @param hasPlan true if the caller prints a plan, which names the conflicts of variables
 * @throws CliError with all errors, one a line
 */
export function loadProject(
  context: Pick<CommandContext, 'err'>,
  options: ComposeOptions,
  host: ComposeHost,
  { hasPlan = false }: { readonly hasPlan?: boolean } = {},
): ComposeProject {
  const { project, errors, warnings } = loadCompose(options, host);
  const conflicts = hasPlan ? [] : (project?.conflicts ?? []);
  context.err(
    [...warnings, ...conflicts].map((warning) => `WARNING: ${printable(warning)}\n`).join(''),
  );
  if (project === undefined) throw new CliError(errors.map((error) => printable(error)).join('\n'));
  return project;
}

export interface ComposeConfigFlags extends ComposeOptions {
  readonly format?: 'json' | 'yaml';
  readonly quiet?: boolean;
  readonly offline?: boolean;
}

/** `shoal compose config`, which also works without a cluster. */
export async function runComposeConfig(
  context: CommandContext,
  flags: ComposeConfigFlags,
  local: ComposeHost,
  signal: AbortSignal,
): Promise<void> {
  const onError = (error: unknown): undefined => {
    if (!(error instanceof CliError)) throw error;
    // A machine without a context and without a daemon's socket has no cluster to ask.
    if ((error.cause as { code?: unknown } | undefined)?.code !== 'ENOENT')
      context.err(`WARNING: stored variables are left out: ${printable(error.message)}\n`);
  };
  const lookup = { options: flags, host: local, onError };
  const stored = async (): Promise<ComposeHost> => {
    await reachProjectCluster(context, lookup, signal);
    return await withStoredVariables(context, lookup, signal);
  };
  const host = (flags.offline === true ? undefined : await stored().catch(onError)) ?? local;
  const { model } = loadProject(context, flags, host);
  if (flags.quiet !== true) context.out(printModel(model, flags.format ?? 'yaml'));
}
