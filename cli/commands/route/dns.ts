/** The verbs of `shoal route dns`. */
import { formatDuration, parseDuration } from '../../../common/pure/time/duration.ts';
import { renderList } from '../../render/format.ts';
import { CliError, type CommandContext, type OutputFlags, usageError } from '../context.ts';
import { readCredentials } from '../credentials-file.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

export interface DnsSetFlags {
  readonly provider: string;
  readonly envFile: string;
  readonly resolvers?: readonly string[];
  readonly propagationWait?: string;
}

/** `route dns set` */
export async function runDnsSet(
  context: CommandContext,
  { zone, flags }: { readonly zone: string; readonly flags: DnsSetFlags },
  signal: AbortSignal,
): Promise<void> {
  const body = {
    Zone: zone,
    Provider: flags.provider,
    Resolvers: flags.resolvers?.flatMap((list) => list.match(/[^\s,]+/g) ?? []) ?? [],
    WaitSeconds: secondsOf(flags.propagationWait ?? '0s'),
    Variables: await readVariables(context, flags.envFile, signal),
  };
  const stored = await callRoute(context, 'POST /shoal/dns-providers', { body }, signal);
  context.out(
    `Stored the DNS provider for ${stored.Zone}. The next order tests the credentials, and "shoal route ls" shows the result.\n`,
  );
  for (const warning of stored.Warnings) context.err(`WARNING: ${warning}\n`);
}

/** `route dns ls` */
export async function runDnsLs(
  context: CommandContext,
  { json, format }: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const zones = await callRoute(context, 'GET /shoal/dns-providers', {}, signal);
  const rows = zones.map((zone) => [
    zone.Zone,
    zone.Provider,
    zone.Resolvers.join(','),
    zone.WaitSeconds === 0 ? '' : formatDuration(zone.WaitSeconds * 1e9),
    zone.VariableNames.join(','),
  ]);
  if (json === true) printJson(context, zones);
  else
    context.out(renderList(['Zone', 'Provider', 'Resolvers', 'Wait', 'Variables'], rows, format));
}

/** `route dns rm` */
export async function runDnsRm(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const removed = await callRoute(context, 'DELETE /shoal/dns-providers/:name', { name }, signal);
  context.out(`Removed the DNS provider for ${removed.Zone}.\n`);
  for (const warning of removed.Warnings) context.err(`WARNING: ${warning}\n`);
}

function secondsOf(text: string): number {
  const nanoseconds = parseDuration(text.trim()) ?? -1;
  if (nanoseconds < 0) throw usageError('--propagation-wait must be a duration such as 90s or 2m');
  return Math.ceil(nanoseconds / 1e9);
}

/** Errors name neither the path nor the text of a line: either may be a pasted credential. */
async function readVariables(
  context: CommandContext,
  path: string,
  signal: AbortSignal,
): Promise<Record<string, string>> {
  const name = path === '-' ? 'standard input' : 'the file of --env-file';
  const values = await readCredentials(context, { path, name, isTested: false }, signal).catch(
    (error: unknown) => {
      if (!(error instanceof CliError)) throw error;
      throw usageError(
        `${error.message}\n"lego dnshelp -c PROVIDER" lists the names of the variables.`,
      );
    },
  );
  return Object.fromEntries(values);
}
