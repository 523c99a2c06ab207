import { defaultHost } from '../../common/pure/routes/default-host.ts';
import { formatRfc3339 } from '../../common/pure/time/rfc3339.ts';
import type { CertificateState } from '../../proto/gen/objects.ts';
import { RouteTls } from '../../proto/gen/specs.ts';
import type { RouteCertificate } from '../../proto/http/routes.ts';
import type { StoreView } from '../store/view.ts';
import { formerSecret } from './former-secret.ts';
import { hostId, stateOf } from './records.ts';
import { goalOf, nextAttemptMs, type Goal } from './schedule.ts';
import type { SecretCertificates } from './secret-certificate.ts';
import { certificateSources } from './sources.ts';

/** Describes the certificate of every host that is served over TLS. It holds no key. */
export function certificateStatuses(
  view: StoreView,
  secrets: SecretCertificates,
  wallMs: number,
): ReadonlyMap<string, RouteCertificate> {
  const statuses = new Map<string, RouteCertificate>();
  for (const [host, source] of certificateSources(view)) {
    const goal = goalOf(view, host, source);
    const details =
      goal === undefined
        ? secretDetails(host, secrets.read(view, source.tlsSecret), wallMs)
        : issuedDetails(stateOf(view, hostId(host)), goal, wallMs);
    const managed = source.tls === RouteTls.auto ? 'auto' : 'internal';
    const Source = goal === undefined ? `secret:${source.tlsSecret}` : managed;
    const former = goal && details.Error ? formerSecret(view, secrets, host) : undefined;
    const kept = former && {
      Error: `${details.Error}; the previous certificate is still served, and expires at ${formatRfc3339(former.facts.notAfterMs)}`,
    };
    statuses.set(host, { Host: host, Source, ...details, ...kept });
  }
  return statuses;
}

/** Returns what is wrong with the certificates of a route. Hosts with the same problem share a line. */
export function certificateProblems(certificates: readonly RouteCertificate[]): string[] {
  const bad = certificates.filter(({ State, Error }) => State !== 'valid' || Error !== undefined);
  return [...Map.groupBy(bad, ({ State, Error }) => Error ?? State)].map(
    ([cause, same]) => `certificate for ${same.map(({ Host }) => Host).join(', ')}: ${cause}`,
  );
}

type Details = Omit<RouteCertificate, 'Host' | 'Source'>;

function secretDetails(
  host: string,
  read: ReturnType<SecretCertificates['read']>,
  wallMs: number,
): Details {
  if (typeof read === 'string') return { State: 'failed', Error: read };
  const { facts } = read;
  return {
    State: facts.notAfterMs > wallMs ? 'valid' : 'expired',
    ValidFrom: formatRfc3339(facts.notBeforeMs),
    ExpiresAt: formatRfc3339(facts.notAfterMs),
    ...(host !== defaultHost &&
      !facts.covers(host) && { Error: 'the certificate in the secret does not name this host' }),
  };
}

function issuedDetails(state: CertificateState, goal: Goal, wallMs: number): Details {
  const { issuer, notAfterMs } = state;
  const dueMs = nextAttemptMs(state, goal);
  const failure = state.failure?.scope === goal.scope ? state.failure : undefined;
  const Error = goal.obstacle ?? failure?.message;
  const held = notAfterMs > wallMs ? 'valid' : 'expired';
  const missing = failure === undefined ? 'pending' : 'failed';
  return {
    State: issuer === '' ? missing : held,
    ...(issuer !== '' && { Issuer: issuer, ExpiresAt: formatRfc3339(notAfterMs) }),
    ...(dueMs > wallMs && dueMs !== Infinity && { NextAttemptAt: formatRfc3339(dueMs) }),
    ...(Error !== undefined && { Error }),
    ...(failure && { FailedAt: formatRfc3339(failure.atMs), Failures: failure.count }),
  };
}
