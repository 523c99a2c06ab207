import type { RequestContext } from '../../../common/ports/api-call.ts';
import { invalid, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { formatIpv4, parseCidr, parseIpv4, subnetContains } from '../../../common/pure/net/ipv4.ts';
import {
  newAddressCheck,
  newCheckAddressRequest,
  type AddressCheck,
  type CheckAddressRequest,
} from '../../../proto/gen/floating.ts';
import { newFloatingAddress, type FloatingAddress } from '../../../proto/gen/specs.ts';
import type { FloatingAddressInfo } from '../../../proto/http/addresses.ts';
import type { AddressApi } from '../../../proto/ports/address-api.ts';
import { addressChecksClient } from '../../../proto/rpc/floating.ts';
import { submitAnyway, submitChange, type Change } from '../../proposer/submit.ts';
import { addressInfo, reasonsOf, whyAbsent } from '../../reports/problems/addresses.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import {
  floatingAddresses,
  floatingReport,
  hostModeAddresses,
  hostModeRefusal,
} from '../../specs/nodes/floating.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { clusterSpecChange, requireCluster } from './cluster.ts';
import { deadlines } from '../../deadlines.ts';
import { hasAddress } from '../../specs/nodes/paths.ts';
import { freshView } from '../fresh-view.ts';
import type { ControlParts } from '../control-parts.ts';

/** Each address costs every node one keepalived. */
const addressesMax = 8;
const routerIds = 255;
const reservedRanges = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3'];

/** Adds, lists and removes floating addresses, on one manager. */
export class AddressControl implements AddressApi {
  readonly #parts: ControlParts;

  constructor(parts: ControlParts) {
    this.#parts = parts;
  }

  async list({ signal }: RequestContext): Promise<readonly FloatingAddressInfo[]> {
    const { proposer, wallMs } = this.#parts;
    await proposer.barrier(signal);
    return floatingAddresses(proposer.view).map((one) => addressInfo(proposer.view, one, wallMs()));
  }

  async add(context: RequestContext, address: string, provider: boolean): Promise<void> {
    const view = await freshView(this.#parts, context);
    const request = newCheckAddressRequest({ address, provider });
    const known = admit(view, request);
    if (known?.onlyNodeIds.length === 0) return;
    // Nodes that have outlived a restore hold the address, and would answer the probes.
    const isHeld =
      known &&
      view
        .nodes()
        .some((node) => whyAbsent(node) === '' && floatingReport(node, address)?.heldSinceMs);
    const foreignIds = isHeld ? [] : await this.#probe(request, context.signal);
    await submitChange(this.#parts, context, (now) => {
      const others = floatingAddresses(now).filter((one) => one.address !== address);
      const taken = new Set([...foreignIds, ...others.map((one) => one.routerId)]);
      const routerId = admit(now, request)?.routerId ?? freeRouterId(address, taken);
      const added = newFloatingAddress({ address, provider, routerId });
      return changeOf(now, reasonWith('address add', address), [...others, added]);
    });
  }

  remove(context: RequestContext, address: string): Promise<void> {
    return submitAnyway(this.#parts, context, (view) => {
      const others = floatingAddresses(view).filter((one) => one.address !== address);
      if (others.length === floatingAddresses(view).length)
        throw new ShoalError(
          'notFound',
          `${JSON.stringify(address)} is not a floating address: see "shoal address ls"`,
        );
      return changeOf(view, reasonWith('address remove', address), others);
    });
  }

  /** Asks every node. @returns the router ids that their hosts use. @throws ShoalError unless the address is free, and a node can hold it */
  async #probe(request: CheckAddressRequest, signal: AbortSignal): Promise<readonly number[]> {
    const checks = await Promise.all(
      this.#parts.proposer.view.nodes().map(async (node) => ({
        ...(await this.#ask(node, request, signal)),
        Name: nodeName(node),
      })),
    );
    const refusals = reasonsOf(checks.map(({ Name, refusal }) => ({ Name, Reason: refusal })));
    if (refusals !== '') throw invalid(`${request.address} is not free${refusals}`);
    if (checks.some(({ obstacle }) => obstacle === ''))
      return checks.flatMap((one) => [...one.routerIds]);
    const reasons = reasonsOf(checks.map(({ Name, obstacle }) => ({ Name, Reason: obstacle })));
    const hint = request.provider ? '' : ". A provider's floating IP needs --provider";
    throw invalid(`no node can hold ${request.address}${reasons}${hint}`);
  }

  async #ask(
    node: NodeRow,
    request: CheckAddressRequest,
    signal: AbortSignal,
  ): Promise<AddressCheck> {
    if (whyAbsent(node) !== '') return newAddressCheck({ obstacle: whyAbsent(node) });
    try {
      return await addressChecksClient(this.#parts.channelTo(node.id)).checkAddress(request, {
        signal,
        deadlineMs: deadlines.addressCheckMs,
      });
    } catch (error) {
      if (!isShoalError(error) || signal.aborted) throw error;
      return newAddressCheck({ obstacle: error.message });
    }
  }
}

/** Runs the checks that need no node. @returns the address, if it is stored already */
function admit(
  view: StoreView,
  { address, provider }: CheckAddressRequest,
): FloatingAddress | undefined {
  const parsed = parseIpv4(address);
  if (parsed === undefined || formatIpv4(parsed) !== address)
    throw invalid(
      `${JSON.stringify(address)} is not an IPv4 address: give one without a prefix length, such as 192.168.1.50`,
    );
  const contains = (cidr = ''): boolean => {
    const subnet = parseCidr(cidr);
    return subnet !== undefined && subnetContains(subnet, parsed);
  };
  const range = reservedRanges.find((one) => contains(one));
  if (range !== undefined) throw invalid(`${address} lies in the reserved range ${range}`);
  const owner = view
    .nodes()
    .find((node) => node.status.address === address || hasAddress(node, address));
  if (owner !== undefined)
    throw invalid(
      `${address} is an address of node ${nodeName(owner)}: give one that no machine has`,
    );
  const network = view.networks().find(({ allocation }) => contains(allocation?.subnet));
  if (network !== undefined)
    throw invalid(`${address} lies in the subnet of network ${network.spec.name}`);
  const known = floatingAddresses(view).find((one) => one.address === address);
  if (known === undefined) {
    const specs = view.services().map(({ current }) => current.spec);
    const bound = specs.find(({ endpoint }) =>
      hostModeAddresses(endpoint?.ports).includes(address),
    );
    if (bound !== undefined)
      throw invalid(`service ${bound.name} has a port on ${address}, and ${hostModeRefusal}`);
    if (floatingAddresses(view).length < addressesMax) return undefined;
    throw invalid(`a cluster has at most ${addressesMax} floating addresses`);
  }
  if (known.onlyNodeIds.length > 0 && isRehearsal(view))
    throw invalid(`${address} belongs to the original of this rehearsal`);
  if (known.provider === provider) return known;
  throw invalid(
    `${address} was added ${provider ? 'without' : 'with'} --provider: remove it first`,
  );
}

/** Counts down from the top, because hand-written configurations mostly use low ids. */
function freeRouterId(address: string, taken: ReadonlySet<number>): number {
  for (let id = routerIds - 1; id > 0; id -= 1) if (!taken.has(id)) return id;
  throw new ShoalError('limitExceeded', `no VRRP router id is free for ${address}`);
}

function changeOf(
  view: StoreView,
  reason: string,
  addresses: readonly FloatingAddress[],
): Change<void> {
  const row = requireCluster(view);
  return clusterSpecChange(row, reason, { ...row.spec, floatingAddresses: addresses });
}
