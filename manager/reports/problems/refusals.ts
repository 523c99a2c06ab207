import { asId } from '../../../common/pure/ids.ts';
import { isProxyLimit, type ProxyLimit } from '../../../common/pure/routes/proxy-limits.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { StoreView } from '../../store/view.ts';
import type { LastingRefusal } from '../../traffic/refused-clients.ts';
import { clusterSubject, serviceSubject, type Finding, type ProblemSources } from './finding.ts';
import { routeSettingsOf, namedRoute } from '../../specs/routes/routes.ts';
import { routeTitle, routeTimeoutMs } from '../../../common/pure/routes/service-routes.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';
import { timeoutLabel } from '../../../common/pure/labels/labels.ts';
import { trustedList } from '../../../common/pure/routes/trusted-proxies.ts';
import { isTerminal } from '../../store/task-state.ts';

const nameBalancer =
  'if that address is a load balancer, name it with "shoal route config --trusted-proxies"';
const raiseClientLimit = `${nameBalancer}; or raise the limit with "shoal route config --client-connections"`;

/** What a limit refuses, and the remedy. */
type Words = readonly [refused: string, remedy: string];

const words: Readonly<Record<Exclude<ProxyLimit, 'timeout'>, Words>> = {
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
  return refusedClients.flatMap((refusal): Finding[] => {
    const { limit, serviceId, client, nodeId, forMs, route: name } = refusal;
    const service = view.service(asId<'service'>(serviceId));
    const node = view.node(nodeId);
    const isGone = node === undefined || (serviceId !== '' && service === undefined);
    if (isGone || !isProxyLimit(limit)) return [];
    const subject = service === undefined ? clusterSubject : serviceSubject(service);
    const finding = { kind: 'clients-refused', subject, sinceMs: nowMs - forMs } as const;
    if (limit === 'timeout') {
      const config = namedRoute(view, serviceId, name);
      if (config === undefined || routeTimeoutMs(config) > refusal.timeoutMs) return [];
      const cause = `${routeTitle(name)} of service ${subject.Name} has answered 504, because a task did not respond within the timeout of ${refusal.timeoutMs / 1000} s`;
      const remedy = `if its requests need longer, raise timeout in x-shoal.route (the label ${routeLabel(timeoutLabel, name)}); otherwise see "shoal service logs ${subject.Name}"`;
      return [{ ...finding, cause, remedy }];
    }
    const [refused, remedy] = words[limit];
    const route = service === undefined ? '' : ` of service ${service.current.spec.name}`;
    const latest = client === '' ? '' : `, most recently from ${client}`;
    const cause = `the proxy of node ${nodeName(node)} keeps refusing ${refused}${route}${latest}`;
    const own = remedy.replace(/shoal\.http\.\S+/, (label) => routeLabel(label, name));
    return [{ ...finding, cause, remedy: withTrustedService(view, refusal, own) }];
  });
}

/** A task's address changes with its next update, so the advice to trust a task names its service. */
function withTrustedService(
  view: StoreView,
  { nodeId, client }: LastingRefusal,
  remedy: string,
): string {
  const task = view
    .tasksOfNode(nodeId)
    .find(
      (one) =>
        !isTerminal(one) && one.addresses.some(({ address }) => address.startsWith(`${client}/`)),
    );
  const name = task && view.service(task.serviceId)?.current.spec.name;
  if (name === undefined) return remedy;
  const settings = routeSettingsOf(view);
  const list = trustedList({ ...settings, trustedServices: [...settings.trustedServices, name] });
  const advice = `that address is a task of service ${name}: if it is your tunnel or proxy, run "shoal route config --trusted-proxies ${list.join(',')}"`;
  return remedy.replace(/if that address [^;]*/, () => advice);
}
