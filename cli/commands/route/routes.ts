/** The verbs of `shoal route`. */
import { limits } from '../../../common/pure/limits.ts';
import type { RouteDetails } from '../../../proto/http/routes.ts';
import { renderRoute, renderRouteList, renderRouteSettings } from './render/routes.ts';
import { type CommandContext, type OutputFlags, usageError } from '../context.ts';
import { inspect, type InspectFlags } from '../inspect.ts';
import { readPem } from '../read-text.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

export interface RouteConfigFlags {
  readonly httpPort?: string;
  readonly httpsPort?: string;
  readonly trustedProxies?: readonly string[];
  readonly proxyProtocolFrom?: readonly string[];
  readonly clientConnections?: string;
  readonly accessLog?: string;
  readonly acmeDirectory?: string;
  readonly acmeAcceptTerms?: string;
  readonly acmeContact?: string;
  readonly acmeCa?: string;
  readonly acmeRetry?: boolean;
  readonly json?: boolean;
}

/** `route ls`: prints a table or the API's JSON. */
export async function runRouteLs(
  context: CommandContext,
  { json, format }: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const routes = await callRoute(context, 'GET /shoal/routes', {}, signal);
  if (json === true) printJson(context, routes);
  else context.out(renderRouteList(routes, format));
}

/** `route inspect`: prints the API's JSON, or text. */
export async function runRouteInspect(
  context: CommandContext,
  { refs, flags }: { readonly refs: readonly string[]; readonly flags: InspectFlags },
  signal: AbortSignal,
): Promise<void> {
  const get = (ref: string): Promise<RouteDetails> =>
    callRoute(context, 'GET /shoal/routes/:id', { id: ref }, signal);
  await inspect(context, { kind: 'route', refs, flags, get, render: renderRoute });
}

/** `route config`: changes the settings that the flags give, and prints all. */
export async function runRouteConfig(
  context: CommandContext,
  flags: RouteConfigFlags,
  signal: AbortSignal,
): Promise<void> {
  const body = {
    HTTPPort: portOf('--http-port', flags.httpPort),
    HTTPSPort: portOf('--https-port', flags.httpsPort),
    TrustedProxies: rangesOf(flags.trustedProxies),
    ProxyProtocolFrom: rangesOf(flags.proxyProtocolFrom),
    ClientConnections: connectionsOf(flags.clientConnections),
    AccessLog: flags.accessLog === undefined ? undefined : flags.accessLog === 'on',
    ACMEDirectory: noneAsEmpty(flags.acmeDirectory),
    ACMEAcceptTerms:
      flags.acmeAcceptTerms === undefined ? undefined : flags.acmeAcceptTerms === 'on',
    ACMEContact: noneAsEmpty(flags.acmeContact),
    ACMETrustedCA: await readRoots(context, flags.acmeCa, signal),
    ACMERetry: flags.acmeRetry,
  };
  const settings = Object.values(body).some((value) => value !== undefined)
    ? await callRoute(context, 'POST /shoal/route-settings', { body }, signal)
    : await callRoute(context, 'GET /shoal/route-settings', {}, signal);
  if (flags.json === true) printJson(context, settings);
  else context.out(renderRouteSettings(settings));
}

/** `route ca`: prints the root of the internal CA. */
export async function runRouteCa(context: CommandContext, signal: AbortSignal): Promise<void> {
  context.out((await callRoute(context, 'GET /shoal/route-ca', {}, signal)).Root);
}

function noneAsEmpty(text: string | undefined): string | undefined {
  return text === 'none' ? '' : text;
}

async function readRoots(
  context: CommandContext,
  path: string | undefined,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (path === undefined || path === 'none') return noneAsEmpty(path);
  return await readPem(
    context,
    { flag: '--acme-ca', path, bytesMax: limits.certificatePemBytes },
    signal,
  );
}

function portOf(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const port = /^\d{1,5}$/.test(text.trim()) ? Number(text) : 0;
  if (port >= 1 && port <= 65_535) return port;
  throw usageError(`invalid ${flag} ${JSON.stringify(text)}: must be a port from 1 to 65535`);
}

function rangesOf(lists: readonly string[] | undefined): string[] | undefined {
  return lists
    ?.flatMap((list) => list.split(/[\s,]+/))
    .filter((range) => range !== '' && range !== 'none');
}

function connectionsOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (text.trim() === 'auto') return 0;
  if (/^[1-9]\d{0,8}$/.test(text.trim())) return Number(text);
  throw usageError('--client-connections must be a number from 1 to 50000, or auto');
}
