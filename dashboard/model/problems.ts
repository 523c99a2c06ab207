import type { Problem } from '../../proto/http/problems.ts';
import type { Risk } from '../../proto/http/risks.ts';
import { hrefOf, namedHref, stackHref } from './route.ts';

/** The page of a problem's subject. Networks have none, so the list of services stands in. */
export function problemHref({ Kind, Subject: { Type, ID } }: Problem | Risk): string {
  if (Type === 'service') return hrefOf(Kind === 'job-failed' ? 'jobs' : 'services', ID);
  if (Type === 'volume') return namedHref('volumes', ID);
  if (Type === 'domain') return namedHref('routes', ID);
  if (Type === 'stack') return stackHref(ID);
  if (Type === 'node') return hrefOf('nodes', ID);
  return hrefOf(Type === 'cluster' ? 'nodes' : 'services');
}
