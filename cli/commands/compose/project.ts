import type { ComposeOptions } from '../../compose/load/discover.ts';
import { type ComposeProject, loadCompose } from '../../compose/load/load.ts';
import type { ComposeHost } from '../../compose/load/sources.ts';
import { printModel } from '../../compose/print.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';

/**
 * Loads the Compose project that the flags name, and prints its warnings.
 * @throws CliError with all errors, one a line
 */
export function loadProject(
  context: Pick<CommandContext, 'err'>,
  options: ComposeOptions,
  host: ComposeHost,
): ComposeProject {
  const { project, errors, warnings } = loadCompose(options, host);
  context.err(warnings.map((warning) => `WARNING: ${printable(warning)}\n`).join(''));
  if (project === undefined) throw new CliError(errors.map((error) => printable(error)).join('\n'));
  return project;
}

export interface ComposeConfigFlags extends ComposeOptions {
  readonly format?: 'json' | 'yaml';
  readonly quiet?: boolean;
}

/** `shoal compose config`. */
export function runComposeConfig(
  context: Pick<CommandContext, 'out' | 'err'>,
  flags: ComposeConfigFlags,
  host: ComposeHost,
): void {
  const { model } = loadProject(context, flags, host);
  if (flags.quiet !== true) context.out(printModel(model, flags.format ?? 'yaml'));
}
