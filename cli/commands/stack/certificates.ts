// Names the TLS hosts of a deployed stack that lack a certificate. A release does not wait for one.
import type { RouteCertificate } from '../../../proto/http/routes.ts';
import type { StackPlan } from '../../../proto/http/stacks.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext } from '../context.ts';
import { isNotFound } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

/** How long a deploy waits for a first order. */
const orderWaitMs = 5000;
const pollMs = 250;

/** Prints only warnings, also if the routes cannot be read: the release has succeeded. */
export async function warnOfMissingCertificates(
  context: CommandContext,
  plan: StackPlan,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = context;
  const endsAtMs = clock.nowMs() + (plan.Unchanged ? 0 : orderWaitMs);
  try {
    let missing = await missingCertificates(context, plan, signal);
    while (missing.some(isOrdered) && clock.nowMs() < endsAtMs) {
      await clock.sleep(pollMs, signal);
      missing = await missingCertificates(context, plan, signal);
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

async function missingCertificates(
  context: CommandContext,
  { Stack, Services }: StackPlan,
  signal: AbortSignal,
): Promise<readonly RouteCertificate[]> {
  const names = new Set(Services.map(({ Name }) => `${Stack}_${Name}`));
  const routes = await callRoute(context, 'GET /shoal/routes', {}, signal);
  return routes
    .flatMap(({ Service, Certificates }) => (names.has(Service) ? Certificates : []))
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
    return `${cause}. Put a new certificate into a secret, and name it in the label shoal.http.tls`;
  // An error that prevents the order names its own remedy.
  if (certificate.State === 'pending') return cause;
  return `${cause}. Remove the cause, then run "shoal route config --acme-retry"`;
}
