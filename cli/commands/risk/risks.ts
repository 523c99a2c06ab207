import { formatRisks, renderAllRisks } from './render/risks.ts';
import { printable } from '../../render/text.ts';
import type { CommandContext, OutputFlags } from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

/** `risk ls` */
export async function runRiskLs(
  context: CommandContext,
  flags: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const risks = await callRoute(context, 'GET /shoal/risks', {}, signal);
  if (flags.json === true) printJson(context, risks);
  else if (flags.format === undefined) context.out(renderAllRisks(risks));
  else context.out(formatRisks(risks, flags.format));
}

/** `risk accept` and `risk unaccept` */
export async function runRiskChange(
  context: CommandContext,
  { verb, IDs }: { readonly verb: 'accept' | 'unaccept'; readonly IDs: readonly string[] },
  signal: AbortSignal,
): Promise<void> {
  const changed = await callRoute(context, `POST /shoal/risks/${verb}`, { body: { IDs } }, signal);
  for (const id of changed.IDs) context.out(`${printable(id)}\n`);
}
