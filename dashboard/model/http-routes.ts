import type { RouteCertificate } from '../../proto/http/routes.ts';
import type { Health } from './health.ts';

const linkPattern = /^https?:\/\/[a-z\d-]+(?:\.[a-z\d-]+)*(?::\d+)?\//;

/** True for an HTTP or HTTPS URL with a plain host name. A wildcard leads nowhere. */
export function isLinkable(url: string): boolean {
  return linkPattern.test(url);
}

/** Writes a guard as `x-shoal.route` does, such as `rate_limit: 600/m`. */
export function guardText(guard: string): string {
  return guard.replace(/^([\w-]+)=/, (_, key: string) => `${key.replaceAll('-', '_')}: `);
}

export function certificateHealth({ State, Error: error }: RouteCertificate): Health {
  if (State === 'pending') return { tone: 'busy', label: 'Pending' };
  if (State === 'valid')
    return error ? { tone: 'warn', label: 'Renewal fails' } : { tone: 'good', label: 'Valid' };
  return { tone: 'bad', label: State === 'expired' ? 'Expired' : 'Failed' };
}

export function issuerText({ Issuer, Source }: RouteCertificate): string {
  if (Source.startsWith('secret:')) return Source.replace(':', ' ');
  if ((Issuer ?? Source) === 'internal') return 'internal CA';
  return URL.parse(Issuer ?? '')?.host ?? 'ACME';
}
