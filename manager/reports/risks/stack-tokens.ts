// Where a stack token reaches beyond its stacks without a grant, through what an admin has deployed or an earlier release has stored.
import { AddressRanges } from '../../../common/pure/net/address-ranges.ts';
import { asId } from '../../../common/pure/ids.ts';
import { isGranted, isInScope, type GrantKind } from '../../../common/pure/access/stack-scope.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { portProtocolName, type ApiTokenSpec, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import {
  deployTokens,
  hostAddresses,
  hostListeners,
  isOnDefaultBridge,
  isShoalPort,
  listensOn,
  namesOn,
  networksOf,
} from '../../specs/services/host-sharing.ts';
import { routeSettingsOf } from '../../specs/routes/routes.ts';
import { networkBucket } from '../../store/buckets.ts';
import type { StoreView } from '../../store/view.ts';
import { serviceSubject } from '../problems/finding.ts';
import type { RiskFinding, RiskSources } from './finding.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';

/** Something that a service shares, as the grant that would allow it. */
interface Use {
  readonly kind: GrantKind;
  readonly name: string;
  readonly text: string;
}

export function sharedHostRisks({ view }: RiskSources): readonly RiskFinding[] {
  const tokens = deployTokens(view);
  return view.services().flatMap((service) => {
    const { spec } = service.current;
    return tokens.flatMap((token): RiskFinding[] => {
      if (spec.oneOff !== undefined || !covers(token, spec)) return [];
      const uses = [...hostUses(view, spec), ...networkUses(view, spec, token, tokens)].filter(
        ({ kind, name }) => !isGranted(token, kind, name),
      );
      if (uses.length === 0) return [];
      const grants = [...new Set(uses.map(({ kind, name }) => `${kind}:${name}`))];
      return [
        {
          kind: 'token-shares-host',
          subject: serviceSubject(service),
          instance: `${service.id}/${grants.join()}`,
          cause: `the token ${token.name} can run any code in ${spec.name}, which ${shortList(uses.map(({ text }) => text))}`,
          remedy: `remove that from the Compose file and deploy. If it is intended, replace the token with one that is granted ${shortList(grants)}`,
        },
      ];
    });
  });
}

function hostUses(view: StoreView, spec: ServiceSpec): readonly Use[] {
  const uses = (spec.endpoint?.ports ?? [])
    .filter(
      (port) =>
        isShoalPort(view, port) ||
        view.nodes().some((node) => listensOn(hostListeners(view, node), port)),
    )
    .map(({ publishedPort, protocol }): Use => ({
      kind: 'port',
      name: String(publishedPort),
      text: `can take port ${publishedPort}/${portProtocolName(protocol)} from a program on a node`,
    }));
  const text = "reaches every container on the engine's default bridge";
  return isOnDefaultBridge(spec) ? [...uses, { kind: 'network', name: 'bridge', text }] : uses;
}

function networkUses(
  view: StoreView,
  spec: ServiceSpec,
  token: ApiTokenSpec,
  tokens: readonly ApiTokenSpec[],
): readonly Use[] {
  return networksOf(spec).flatMap((id) => {
    const network = view.network(asId(id))?.spec;
    if (network === undefined) return [];
    // DNS prefers the name of a stack without a token.
    const rivals = view
      .servicesUsing(networkBucket(asId(id)))
      .map(({ current }) => current.spec)
      .filter((other) => !covers(token, other) && tokens.some((one) => covers(one, other)))
      .flatMap((other) => namesOn(other, id));
    const uses = [...new Set(namesOn(spec, id)).intersection(new Set(rivals))].map((name): Use => ({
      kind: 'host',
      name,
      text: `has the name ${name} on ${network.name} like a service of another stack`,
    }));
    const vip = spec.fixedVips.get(id);
    const range = covers(token, network) ? network.subnet : vip && `${vip}/32`;
    if (range)
      uses.push({ kind: 'subnet', name: range, text: `gets the nodes' traffic for ${range}` });
    return uses;
  });
}

/**
 * The proxy leaves containers out of a wide range, but not out of one that names their subnet. Any token can put a container on `ingress`.
 * A client in the range of a load balancer can name any address as its own.
 */
export function openAllowRisks({ view }: RiskSources): readonly RiskFinding[] {
  const tokens = deployTokens(view);
  const { trustedProxies, proxyProtocolFrom } = routeSettingsOf(view);
  return view.servicesWithRoutes().flatMap((service) => {
    const { spec } = service.current;
    const allow = routesOf(spec).flatMap(({ guards }) =>
      guards?.authSecret === '' ? guards.allow : [],
    );
    const others = tokens.filter((token) => !covers(token, spec));
    if (allow.length === 0 || others.length === 0) return [];
    const lists = [
      ["the route's allow", allow],
      ['"shoal route config --trusted-proxies"', trustedProxies],
      ['"shoal route config --proxy-protocol-from"', proxyProtocolFrom],
    ] as const;
    const open = lists
      .map(([name, ranges]) => ({ name, ranges, ...coveredBy(view, ranges, others) }))
      .filter(({ subnets, nodes }) => subnets.length + nodes.length > 0);
    if (open.length === 0) return [];
    const subnets = [...new Set(open.flatMap((one) => one.subnets))];
    const nodes = [...new Set(open.flatMap((one) => one.nodes))];
    const narrow = `narrow ${open.map(({ name }) => name).join(' and ')} to leave out those addresses, or add a password to the route with auth`;
    return {
      kind: 'allow-admits-containers',
      subject: serviceSubject(service),
      instance: `${service.id}/${open.flatMap(({ ranges }) => ranges).join()}`,
      ...(subnets.length > 0
        ? {
            cause: `the route of ${spec.name} trusts ${shortList(subnets)}, where the token of another stack can run containers`,
            remedy: narrow,
          }
        : {
            cause: `the route of ${spec.name} trusts the address of ${shortList(nodes)}, under which the containers of another stack's token can connect through an outside load balancer or NAT`,
            remedy: `${narrow}. If no load balancer or NAT leads from the nodes back to them, accept this risk`,
          }),
    };
  });
}

/** The subnets of the tokens' containers, and the names of the nodes, that `list` covers. */
function coveredBy(view: StoreView, list: readonly string[], tokens: readonly ApiTokenSpec[]) {
  const ranges = new AddressRanges(list);
  const subnets = view
    .networks()
    .filter((row) => row.spec.ingress || tokens.some((token) => covers(token, row.spec)))
    .flatMap(({ allocation }) =>
      allocation && new AddressRanges(list, [allocation.subnet]).has(allocation.gateway)
        ? allocation.subnet
        : [],
    );
  const nodes = view.nodes().filter((node) => hostAddresses(node).some((one) => ranges.has(one)));
  return { subnets, nodes: nodes.map(nodeName) };
}

function covers(token: ApiTokenSpec, { labels }: Pick<ServiceSpec, 'labels'>): boolean {
  return isInScope(token, labels.get(stackNamespaceLabel));
}
