import { Capability } from '../../../common/pure/capabilities.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { ComposeLabel, labelValueError } from '../../../common/pure/labels.ts';
import { parsePortAddress, type PortAddress } from '../../../common/pure/port-addresses.ts';
import { portProtocolName, type PortConfig, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { hasAddress } from '../../specs/paths.ts';
import { behaviourEntries } from '../../specs/behaviours.ts';
import { hostModeAddresses, hostModeRefusal, isFloating } from '../../specs/floating.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeNameOf } from '../../reports/timeline/names.ts';

const label = ComposeLabel.portAddresses;
/** Each address takes a socket on every node. */
const addressesPerPortMax = 8;

/**
 * Copies the addresses of `shoal.ports.address` into the ports, so that a change replaces the tasks
 * and a rollback restores it.
 *
 * @throws ShoalError `invalidSpec {field}`; `levelTooLow` while a node cannot serve such a port
 */
export function withPortAddresses(
  view: StoreView,
  spec: ServiceSpec,
  current?: ServiceSpec,
): ServiceSpec {
  const given = spec.endpoint?.ports ?? [];
  const known = new Set(given.map(keyOfPort));
  const entries = behaviourEntries(spec, label).map((text) => {
    const entry = parsePortAddress(text);
    if (entry === undefined) throw labelValueError(label, text.slice(0, 100));
    if (!known.has(keyOfEntry(entry)))
      throw labelValueError(label, text, 'the service publishes no such port');
    return entry;
  });
  if (entries.length > 0 && spec.behaviours.get(label) !== current?.behaviours.get(label))
    checkNodes(view);
  const byPort = Map.groupBy(entries, keyOfEntry);
  const ports = given.map((port) => {
    const key = keyOfPort(port);
    const addresses = [...new Set(byPort.get(key)?.map(({ address }) => address))].toSorted();
    if (addresses.length > addressesPerPortMax)
      throw labelValueError(label, key, `a port has at most ${addressesPerPortMax} addresses`);
    return { ...port, addresses };
  });
  const floating = hostModeAddresses(ports).find((address) => isFloating(view, address));
  if (floating !== undefined) throw labelValueError(label, floating, hostModeRefusal);
  return spec.endpoint === undefined ? spec : { ...spec, endpoint: { ...spec.endpoint, ports } };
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

function keyOfPort({ publishedPort, targetPort, protocol }: PortConfig): string {
  return `${publishedPort}:${targetPort}/${portProtocolName(protocol)}`;
}

function keyOfEntry({ published, target, protocol }: PortAddress): string {
  return `${published}:${target}/${protocol}`;
}

function checkNodes(view: StoreView): void {
  const old = view
    .nodes()
    .find(({ status }) => status.description?.capabilities.includes(Capability.compose) === false);
  if (old === undefined) return;
  throw new ShoalError(
    'levelTooLow',
    `label ${label} needs a newer version of Shoal on every node: upgrade or remove the node ${nodeNameOf(view, old.id)}, then try again`,
  );
}
