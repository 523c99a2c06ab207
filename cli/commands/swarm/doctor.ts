import { renderDoctor } from './render/doctor.ts';
import { type CommandContext, CliError } from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

/** `doctor`: prints the daemon's report. @throws CliError after printing, if a check has failed */
export async function runDoctor(
  context: CommandContext,
  flags: { readonly json?: boolean },
  signal: AbortSignal,
): Promise<void> {
  const report = await callRoute(context, 'GET /shoal/doctor', {}, signal);
  if (flags.json === true) printJson(context, report);
  else context.out(renderDoctor(report));
  if (report.Status === 'fail') throw new CliError('');
}
