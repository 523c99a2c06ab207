import { asId, type ServiceId } from '../../../common/pure/ids.ts';
import {
  firstAddress,
  formatIpv4,
  lastAddress,
  parseCidr,
  parseIpv4,
} from '../../../common/pure/net/ipv4.ts';
import { ComposeLabel, labelError, labelValueError } from '../../../common/pure/labels/labels.ts';
import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import type { Claim } from '../../../proto/gen/changeset.ts';
import { EndpointMode, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { addressSpace } from '../../allocator/spaces.ts';
import { behaviourEntries } from '../../specs/services/behaviours.ts';
import { taskName } from '../../specs/tasks/task-name.ts';
import { take } from '../../store/ops.ts';
import type { NetworkRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { ErrorFields } from '../../../common/pure/errors.ts';

const label = ComposeLabel.vip;

/**
 * Resolves `shoal.vip` for a spec whose networks are ids, and claims the addresses. The allocator
 * releases those that the service no longer needs.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function resolveFixedVips(
  view: StoreView,
  id: ServiceId,
  spec: ServiceSpec,
): { readonly spec: ServiceSpec; readonly claims: readonly Claim[] } {
  const entries = behaviourEntries(spec, label);
  if (entries.length > 0 && spec.endpoint?.mode === EndpointMode.dnsrr)
    throw labelError(`label ${label} cannot be used with the endpoint mode dnsrr`);
  const attached = (spec.task?.networks ?? [])
    .flatMap(({ target }) => view.network(asId<'network'>(target)) ?? [])
    .filter((network) => isOverlay(network.spec));
  const fixedVips = new Map<string, string>();
  for (const entry of entries) {
    const refuse = (rule?: string, fields?: ErrorFields): Error =>
      labelValueError(label, entry.slice(0, 200), rule, fields);
    const [, name, text = ''] = /^([^=\s]+)\s*=\s*(\S+)$/.exec(entry) ?? [];
    const address = parseIpv4(text);
    if (address === undefined) throw refuse();
    const network = attached.find((row) => row.spec.name === name || row.id === name);
    if (network === undefined) throw refuse('the service is not on such an overlay network');
    if (fixedVips.has(network.id)) throw refuse('a service has one VIP in each network');
    const problem = rangeProblem(network, address);
    if (problem !== undefined) throw refuse(problem);
    const owner = view.claimOwner(addressSpace(network.id), formatIpv4(address)) ?? id;
    if (owner !== id) throw refuse(...takenBy(view, owner));
    fixedVips.set(network.id, formatIpv4(address));
  }
  const claims = [...fixedVips].map(([network, address]) =>
    take(addressSpace(network), address, id),
  );
  return { spec: { ...spec, fixedVips }, claims };
}

function rangeProblem({ spec, allocation }: NetworkRow, address: number): string | undefined {
  const text = allocation?.subnet || spec.subnet;
  const subnet = parseCidr(text);
  if (subnet === undefined) return 'the network has no subnet yet';
  if (address <= firstAddress(subnet) || address >= lastAddress(subnet))
    return `the address is not a host address of the subnet ${text}`;
  const gateway = parseIpv4(allocation?.gateway ?? spec.gateway) ?? firstAddress(subnet) + 1;
  return address === gateway ? "the address is the network's gateway" : undefined;
}

function takenBy(view: StoreView, owner: string): readonly [rule: string, fields?: ErrorFields] {
  const holder = view.service(asId<'service'>(owner))?.current.spec.name;
  if (holder !== undefined) return [`the address is taken by service ${holder}`, { holder }];
  const task = view.task(asId<'task'>(owner));
  return [
    `the address is taken by ${task ? `task ${taskName(view, task)}` : 'an attached container'}`,
  ];
}
