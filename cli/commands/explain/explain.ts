import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { renderExplanation } from './render/explanation.ts';
import { renderTimeline } from './render/timeline.ts';
import { CliError, type CommandContext } from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { sinceText } from '../since.ts';

export interface TimelineFlags {
  readonly since?: string;
  readonly routine?: boolean;
  readonly json?: boolean;
}

/** `explain` @throws CliError after printing, unless the service has converged */
export async function runExplain(
  context: CommandContext,
  { service, json = false }: { readonly service: string; readonly json?: boolean },
  signal: AbortSignal,
): Promise<void> {
  const explanation = await callRoute(
    context,
    'GET /shoal/services/:id/explain',
    { id: service },
    signal,
  );
  if (json) printJson(context, explanation);
  else context.out(renderExplanation(explanation, context.clock.wallMs()));
  if (explanation.State !== 'converged') throw new CliError('');
}

/** `timeline` */
export async function runTimeline(
  context: CommandContext,
  {
    service = '',
    since,
    routine = true,
    json = false,
  }: TimelineFlags & { readonly service: string | undefined },
  signal: AbortSignal,
): Promise<void> {
  const seconds = since === undefined ? '' : sinceText(since, context);
  const query = { service, since: seconds, ...(!routine && { 'no-routine': true }) };
  const report = await callRoute(context, 'GET /shoal/timeline', { query }, signal);
  if (json) {
    printJson(context, report);
    return;
  }
  context.out(renderTimeline(report.Entries));
  if (since !== undefined && Number(seconds) * 1000 < (parseRfc3339(report.Start) ?? 0))
    context.err(`The timeline begins at ${report.Start.replace(/\.\d+/, '')}.\n`);
  const complete = report.CompleteSince?.replace(/\.\d+/, '') ?? '';
  if (Number(seconds) * 1000 < (parseRfc3339(complete) ?? 0))
    context.err(`The timeline is complete since ${complete}. Older routine has been dropped.\n`);
}
