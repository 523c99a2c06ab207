import { parseRfc3339 } from '../../common/pure/rfc3339.ts';
import type { ServiceExplanation } from '../../proto/http/explanation.ts';
import type { TimelineReport } from '../../proto/http/timeline.ts';
import { renderExplanation } from '../render/explanation.ts';
import { renderTimeline } from '../render/timeline.ts';
import { type ApiRequest, type CommandContext, CliError, DaemonError } from './context.ts';
import { apiPath, printJson } from './resources.ts';
import { sinceText } from './since.ts';

export interface TimelineFlags {
  readonly since?: string;
  readonly json?: boolean;
}

/** `explain` @throws CliError after printing, unless the service has converged */
export async function runExplain(
  context: CommandContext,
  { service, json = false }: { readonly service: string; readonly json?: boolean },
  signal: AbortSignal,
): Promise<void> {
  const path = apiPath('shoal', 'services', service, 'explain');
  const explanation = (await ask(context, { method: 'GET', path }, signal)) as ServiceExplanation;
  if (json) printJson(context, explanation);
  else context.out(renderExplanation(explanation, context.clock.wallMs()));
  if (explanation.State !== 'converged') throw new CliError('');
}

/** `timeline` */
export async function runTimeline(
  context: CommandContext,
  { service = '', since, json = false }: TimelineFlags & { readonly service: string | undefined },
  signal: AbortSignal,
): Promise<void> {
  const seconds = since === undefined ? '' : sinceText(since, context.clock.wallMs());
  const query = { service, since: seconds };
  const request = { method: 'GET', path: '/shoal/timeline', query } as const;
  const report = (await ask(context, request, signal)) as TimelineReport;
  if (json) {
    printJson(context, report);
    return;
  }
  context.out(renderTimeline(report.Entries));
  if (since !== undefined && Number(seconds) * 1000 < (parseRfc3339(report.Start) ?? 0))
    context.err(`The timeline begins at ${report.Start.replace(/\.\d+/, '')}.\n`);
}

async function ask(
  { api }: CommandContext,
  request: ApiRequest,
  signal: AbortSignal,
): Promise<unknown> {
  try {
    return await api.call(request, signal);
  } catch (error) {
    if (!(error instanceof DaemonError) || error.detail !== 'page not found') throw error;
    throw new CliError('the daemon lacks this command: it is of an older release, or not Shoal');
  }
}
