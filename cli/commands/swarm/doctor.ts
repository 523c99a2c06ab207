import type { DoctorReport } from '../../../proto/http/doctor-report.ts';
import { renderDoctor } from './render/doctor.ts';
import { type CommandContext, CliError, DaemonError } from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

/** `doctor`: prints the daemon's report. @throws CliError after printing, if a check has failed */
export async function runDoctor(
  context: CommandContext,
  flags: { readonly json?: boolean },
  signal: AbortSignal,
): Promise<void> {
  const report = await askReport(context, signal);
  if (flags.json === true) printJson(context, report);
  else context.out(renderDoctor(report));
  if (report.Status === 'fail') throw new CliError('');
}

export async function askReport(
  context: CommandContext,
  signal: AbortSignal,
): Promise<DoctorReport> {
  try {
    return await callRoute(context, 'GET /shoal/doctor', {}, signal);
  } catch (error) {
    if (!(error instanceof DaemonError) || error.status !== 404) throw error;
    throw new CliError(
      'the daemon has no doctor: it is of an older release, or not a Shoal daemon',
    );
  }
}
