// The addresses that a stack token's containers may have. Bridges and VIPs are in the host's network namespace, which all stacks share.
import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import { parseCidr, parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { ComposeLabel } from '../../../common/pure/labels/labels.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import type { NetworkSpec, ServiceSpec } from '../../../proto/gen/specs.ts';
import { servicesOfStack, stackOf } from '../../stacks/rules/stack.ts';
import { isOnDefaultBridge, networksOf } from '../../specs/services/host-sharing.ts';
import { parseRoutes } from '../../specs/routes/route-labels.ts';
import { parseShares } from '../../specs/services/share-labels.ts';
import { networkBucket } from '../../store/buckets.ts';
import { networkOf, networkRefusals, type RequestLimit } from './references.ts';
import { unlessGranted, type Limit, type Refusal } from '../scope/refusal.ts';

export function addressRefusals(limit: RequestLimit, spec: ServiceSpec): Refusal[] {
  return [idleSubnetRefusals, vipRefusals, bridgeRefusals].flatMap((check) => check(limit, spec));
}

/** No node knows which ranges lie behind its gateway, so only an admin can tell that one is free. Admission refuses a malformed one. */
export function subnetRefusals(limit: Limit, { name, subnet }: NetworkSpec): Refusal[] {
  if (parseCidr(subnet) === undefined) return [];
  const text = `the subnet ${subnet} of ${name} would hide those addresses from the nodes and from other stacks (leave it out to get a free one)`;
  return unlessGranted(limit, 'subnet', subnet, { key: 'networks', text });
}

/** A network that is kept only for rollbacks has no route, until a service joins it again. */
function idleSubnetRefusals(limit: Limit, spec: ServiceSpec): Refusal[] {
  const { view, scope } = limit;
  return networksOf(spec)
    .flatMap((target) => networkOf(view, target) ?? [])
    .filter(
      (row) =>
        isInScope(scope, stackOf(row.spec)) &&
        view.servicesUsing(networkBucket(row.id)).length === 0,
    )
    .flatMap((row) => subnetRefusals(limit, row.spec));
}

/** In a new network, the grant for its subnet covers the address. */
function vipRefusals(limit: RequestLimit, { labels }: ServiceSpec): Refusal[] {
  const { view, stack } = limit;
  return (labels.get(ComposeLabel.vip)?.split(',').filter(Boolean) ?? []).flatMap((entry) => {
    const [network = '', address = ''] = entry.split('=').map((part) => part.trim());
    const row = networkOf(view, network);
    const refusals = networkRefusals(limit, network);
    if (refusals.length > 0 || row === undefined || parseIpv4(address) === undefined)
      return refusals;
    if (
      servicesOfStack(view, stack).some(
        ({ current }) => current.spec.fixedVips.get(row.id) === address,
      )
    )
      return [];
    const text = `the fixed address ${address} would get the connections that others make to it`;
    return unlessGranted(limit, 'subnet', `${address}/32`, { key: 'ipv4_address', text });
  });
}

function bridgeRefusals(limit: Limit, spec: ServiceSpec): Refusal[] {
  if (!isOnDefaultBridge(spec) || getsNetworkByLabel(spec)) return [];
  const isThere = servicesOfStack(limit.view, limit.stack).some(
    ({ current }) =>
      isOnDefaultBridge(current.spec) &&
      (current.spec.name === spec.name || spec.oneOff !== undefined),
  );
  const text =
    "on the engine's default bridge, the service would reach the unpublished ports of other stacks (give it a network instead)";
  return isThere ? [] : unlessGranted(limit, 'network', 'bridge', { key: 'network_mode', text });
}

/** A client's spec has its route and its shares only in labels. */
function getsNetworkByLabel({ labels }: ServiceSpec): boolean {
  const gets = attempt(
    () =>
      parseRoutes(labels).length > 0 || parseShares(labels).some(({ kind }) => kind === 'network'),
  );
  return !isShoalError(gets) && gets;
}
