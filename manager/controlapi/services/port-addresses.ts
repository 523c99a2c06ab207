import { ComposeLabel, labelValueError } from '../../../common/pure/labels/labels.ts';
import {
  clusterOnly,
  everyAddress,
  parsePortAddress,
} from '../../../common/pure/net/port-addresses.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { hasAddress } from '../../specs/nodes/paths.ts';
import {
  addressEntries,
  counterpartOf,
  isEntryOf,
  namedAddresses,
  portsOf,
  portText,
  withAddressEntries,
  withAddresses,
  withBoundPorts,
} from '../../specs/ports/port-addresses.ts';
import { hostModeAddresses, hostModeRefusal, isFloating } from '../../specs/nodes/floating.ts';
import type { StoreView } from '../../store/view.ts';
import { checkFeatureLevel } from '../validate/labels.ts';

const label = ComposeLabel.portAddresses;
/** Each address takes a socket on every node. */
const addressesPerPortMax = 8;

/** Docker's clients cannot send a port's address, so a port without one keeps that of `current`. A removed port loses its entries. */
export function keepingAddresses(
  view: StoreView,
  spec: ServiceSpec,
  current: ServiceSpec | undefined,
): ServiceSpec {
  const given = addressEntries(spec.labels);
  const stored = addressEntries(current?.behaviours);
  const used = given.filter((text) => !stored.includes(text) || namesPort(text, spec));
  const pruned = used.length < given.length ? withAddressEntries(spec, used) : spec;
  return withAddresses(view, pruned, (port, named) => {
    const now = counterpartOf(port, spec, current);
    return named.length === 0 && now ? namedAddresses(current?.behaviours, now) : named;
  });
}

/**
 * Checks `shoal.ports.address`, and applies it to the ports.
 *
 * @throws ShoalError `invalidSpec {field}`, `levelTooLow`
 */
export function withPortAddresses(view: StoreView, given: ServiceSpec): ServiceSpec {
  const entries = addressEntries(given.behaviours);
  for (const text of entries) {
    const entry = parsePortAddress(text);
    if (entry === undefined) throw labelValueError(label, text.slice(0, 100));
    if (!namesPort(text, given))
      throw labelValueError(label, text, 'the service publishes no such port');
    if ([everyAddress, clusterOnly].includes(entry.address))
      checkFeatureLevel(view, 'privatePorts', `label ${label}: ${entry.address} needs`);
  }
  for (const port of portsOf(given)) {
    const named = namedAddresses(given.behaviours, port);
    const limit = `a port has at most ${addressesPerPortMax} addresses, or ${everyAddress} alone`;
    if (named.length > (named.includes(everyAddress) ? 1 : addressesPerPortMax))
      throw labelValueError(label, portText(port), limit);
  }
  const spec = withBoundPorts(view, given);
  const floating = hostModeAddresses(portsOf(spec)).find((address) => isFloating(view, address));
  if (floating !== undefined) throw labelValueError(label, floating, hostModeRefusal);
  return spec;
}

/** Warns of each IPv4 address of a port that no node reports, other than a floating address. It may yet arrive. */
export function portAddressWarnings(view: StoreView, spec: ServiceSpec): readonly string[] {
  return [...new Set(spec.endpoint?.ports.flatMap(({ addresses }) => addresses))]
    .filter((address) => !address.includes(':') && !address.startsWith('127.'))
    .filter((address) => !isFloating(view, address))
    .filter((address) => !view.nodes().some((node) => hasAddress(node, address)))
    .map(
      (address) => `no node reports the address ${address}: its ports stay closed until one has it`,
    );
}

function namesPort(entry: string, spec: ServiceSpec): boolean {
  return portsOf(spec).some((port) => isEntryOf(parsePortAddress(entry), port));
}
