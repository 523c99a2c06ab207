// Names the URLs of a deployed stack, and its TLS hosts that lack a certificate. A release does not wait for one.
import type { RouteCertificate, RouteSummary } from '../../../proto/http/routes.ts';
import type { StackPlan } from '../../../proto/http/stacks.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { isNotFound } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

/** How long a deploy waits for a first order. */
const orderWaitMs = 5000;
const pollMs = 250;

interface Sites extends Pick<StackPlan, 'Stack' | 'Unchanged'> {
  readonly Services: readonly { readonly Name: string }[];
}

export async function printUrls(
  context: CommandContext,
  plan: Sites,
  signal: AbortSignal,
): Promise<void> {
  // The check of the certificates reports a failure to read the routes.
  const routes = await routesOf(context, plan, signal).catch(() => []);
  for (const url of routes.flatMap(({ URLs }) => URLs)) context.out(`  ${printable(url)}\n`);
}

/** Prints only warnings, also if the routes cannot be read: the release has succeeded. */
export async function warnOfMissingCertificates(
  context: CommandContext,
  plan: Sites,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = context;
  const endsAtMs = clock.nowMs() + (plan.Unchanged ? 0 : orderWaitMs);
  try {
    let missing = missingCertificates(await routesOf(context, plan, signal));
    while (missing.some(isOrdered) && clock.nowMs() < endsAtMs) {
      await clock.sleep(pollMs, signal);
      missing = missingCertificates(await routesOf(context, plan, signal));
    }
    for (const [advice, same] of Map.groupBy(missing, adviceOn)) {
      const hosts = [...new Set(same.map(({ Host }) => Host))].join(', ');
      const text = `no valid certificate for ${hosts}, so browsers may refuse the site: ${advice}`;
      context.err(`Warning: ${printable(text)}\n`);
    }
  } catch (error) {
    if (!(error instanceof CliError) || signal.aborted) throw error;
    const text = `cannot check the certificates: ${printable(error.message)}`;
    if (!isNotFound(error)) context.err(`Warning: ${text}. See "shoal route ls"\n`);
  }
}

async function routesOf(
  context: CommandContext,
  { Stack, Services }: Sites,
  signal: AbortSignal,
): Promise<readonly RouteSummary[]> {
  const names = new Set(Services.map(({ Name }) => `${Stack}_${Name}`));
  const routes = await callRoute(context, 'GET /shoal/routes', {}, signal);
  return routes.filter(({ Service }) => names.has(Service));
}

function missingCertificates(routes: readonly RouteSummary[]): readonly RouteCertificate[] {
  return routes
    .flatMap(({ Certificates }) => Certificates)
    .filter((one) => one.State !== 'valid' || (isFromSecret(one) && one.Error !== undefined));
}

function isOrdered({ State, Error }: RouteCertificate): boolean {
  return State === 'pending' && Error === undefined;
}

function isFromSecret({ Source }: RouteCertificate): boolean {
  return Source.startsWith('secret:');
}

function adviceOn(certificate: RouteCertificate): string {
  if (isOrdered(certificate)) return 'the order is pending. "shoal route ls" shows its result';
  const cause = certificate.Error?.replace(/\.$/, '') ?? 'it has expired';
  if (isFromSecret(certificate))
    return `${cause}. Put a new certificate into a secret, and name it in x-shoal.route.tls`;
  // An error that prevents the order names its own remedy.
  if (certificate.State === 'pending') return cause;
  return `${cause}. Remove the cause, then run "shoal route config --acme-retry"`;
}
