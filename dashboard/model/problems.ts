import type { Problem } from '../../proto/http/problems.ts';
import { hrefOf, stackHref } from './route.ts';

/** The page of a problem's subject. Volumes, networks and domains have none, so the list of services stands in. */
export function problemHref({ Subject: { Type, ID } }: Problem): string {
  if (Type === 'service') return hrefOf('services', ID);
  if (Type === 'stack') return stackHref(ID);
  if (Type === 'node') return hrefOf('nodes', ID);
  return hrefOf(Type === 'cluster' ? 'nodes' : 'services');
}
