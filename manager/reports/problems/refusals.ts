import { asId } from '../../../common/pure/ids.ts';
import { isProxyLimit, type ProxyLimit } from '../../../common/pure/proxy-limits.ts';
import { nodeName } from '../../volumes/rules/copies.ts';
import { clusterSubject, serviceSubject, type Finding, type ProblemSources } from './finding.ts';

const nameBalancer =
  'if that address is a load balancer, name it with "shoal route config --trusted-proxies"';
const raiseClientLimit = `${nameBalancer}; or raise the limit with "shoal route config --client-connections"`;

/** What each limit refuses, and the remedy. */
const words: Readonly<Record<ProxyLimit, readonly [refused: string, remedy: string]>> = {
  capacity: ['clients because it is full', 'spread the clients over more nodes'],
  'client-connections': ['the connections of a client that has too many', raiseClientLimit],
  'client-requests': ['the requests of a client that has too many in flight', raiseClientLimit],
  'client-memory': ['uploads that the tasks read too slowly', `add replicas; ${nameBalancer}`],
  'connection-limit': [
    'requests beyond the connection limit',
    `${nameBalancer}; or raise the label shoal.http.connection-limit`,
  ],
  'rate-limit': [
    'requests beyond the rate limit',
    `${nameBalancer}; or raise the label shoal.http.rate-limit`,
  ],
  'untrusted-proxy': [
    'HTTPS requests that an untrusted proxy relays as plain HTTP to the route',
    'if that address is your CDN or load balancer, let it connect with HTTPS, or name it with "shoal route config --trusted-proxies"',
  ],
};

/** Reports the limits of the proxies that have refused clients for long. */
export function refusalFindings({ view, nowMs, refusedClients = [] }: ProblemSources): Finding[] {
  return refusedClients.flatMap(({ limit, serviceId, client, nodeId, forMs }): Finding[] => {
    const [service, node] = [view.service(asId<'service'>(serviceId)), view.node(nodeId)];
    const isGone = node === undefined || (serviceId !== '' && service === undefined);
    if (isGone || !isProxyLimit(limit)) return [];
    const [refused, remedy] = words[limit];
    const route = service === undefined ? '' : ` of service ${service.current.spec.name}`;
    const latest = client === '' ? '' : `, most recently from ${client}`;
    return [
      {
        kind: 'clients-refused',
        subject: service === undefined ? clusterSubject : serviceSubject(service),
        cause: `the proxy of node ${nodeName(node)} keeps refusing ${refused}${route}${latest}`,
        remedy,
        sinceMs: nowMs - forMs,
      },
    ];
  });
}
