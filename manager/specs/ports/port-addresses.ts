// Reads and edits the label `shoal.ports.address`, and applies it to a spec's ports.
import { ComposeLabel } from '../../../common/pure/labels/labels.ts';
import {
  bracketed,
  clusterOnly,
  everyAddress,
  loopbackAddress,
  parsePortAddress,
  type PortAddress,
} from '../../../common/pure/net/port-addresses.ts';
import { portProtocolName, type PortConfig, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { hasFeature } from '../../store/levels.ts';
import type { StoreView } from '../../store/view.ts';
import { isClosedCopy } from '../../stacks/rules/stack-copy.ts';
import { stackOf } from '../../stacks/rules/stack.ts';

const label = ComposeLabel.portAddresses;

export function portsOf(spec: ServiceSpec | undefined): readonly PortConfig[] {
  return spec?.endpoint?.ports ?? [];
}

/** Formats a port as it follows an address, in the label and in a Compose file. */
export function portText({ publishedPort, targetPort, protocol }: PortConfig): string {
  const suffix = `/${portProtocolName(protocol)}`.replace('/tcp', '');
  return `${publishedPort || ''}:${targetPort}${suffix}`;
}

export function isEntryOf(entry: PortAddress | undefined, port: PortConfig): boolean {
  return (
    entry?.published === port.publishedPort &&
    entry.target === port.targetPort &&
    entry.protocol === portProtocolName(port.protocol)
  );
}

/** @param labels a spec's labels, or its `behaviours` */
export function addressEntries(labels: ReadonlyMap<string, string> | undefined): readonly string[] {
  return (labels?.get(label) ?? '').split(',').flatMap((entry) => entry.trim() || []);
}

/** The addresses that the label gives a port, which may be `everyAddress` or `clusterOnly`. */
export function namedAddresses(
  labels: ReadonlyMap<string, string> | undefined,
  port: PortConfig,
): readonly string[] {
  const entries = addressEntries(labels).flatMap((text) => parsePortAddress(text) ?? []);
  const own = entries.filter((entry) => isEntryOf(entry, port));
  return [...new Set(own.map(({ address }) => address))].toSorted();
}

/** The ports that are open on every address although the label does not say so. */
export function unnamedOpenPorts(spec: ServiceSpec): readonly PortConfig[] {
  return portsOf(spec).filter(
    (port) => port.addresses.length + namedAddresses(spec.behaviours, port).length === 0,
  );
}

/** The port of `other` that is `port` of `spec`, or that `port` replaces under another number. */
export function counterpartOf(
  port: PortConfig,
  spec: ServiceSpec,
  other: ServiceSpec | undefined,
): PortConfig | undefined {
  const ports = portsOf(other).filter(({ protocol }) => protocol === port.protocol);
  const isGone = (one: PortConfig): boolean =>
    !portsOf(spec).some((own) => portText(own) === portText(one));
  return (
    ports.find((one) => portText(one) === portText(port)) ??
    ports.find((one) => one.publishedPort > 0 && one.publishedPort === port.publishedPort) ??
    ports.find((one) => one.targetPort === port.targetPort && isGone(one))
  );
}

export function withAddressEntries(spec: ServiceSpec, entries: readonly string[]): ServiceSpec {
  const edited = (old: ReadonlyMap<string, string>): Map<string, string> => {
    const labels = new Map(old).set(label, [...new Set(entries)].join());
    if (entries.length === 0) labels.delete(label);
    return labels;
  };
  return { ...spec, labels: edited(spec.labels), behaviours: edited(spec.behaviours) };
}

/** Names the addresses that `choose` returns for each port. Below level 8, the label gets only real addresses. */
export function withAddresses(
  view: StoreView,
  given: ServiceSpec,
  choose: (port: PortConfig, named: readonly string[]) => readonly string[],
): ServiceSpec {
  let spec = given;
  for (const port of portsOf(given)) {
    const named = namedAddresses(given.labels, port);
    const chosen = choose(port, named);
    if (chosen.join() === named.join()) continue;
    const others = addressEntries(spec.labels).filter(
      (text) => !isEntryOf(parsePortAddress(text), port),
    );
    const own = (hasFeature(view, 'privatePorts') ? chosen : hostAddresses(chosen)).map(
      (address) => `${bracketed(address)}:${portText(port)}`,
    );
    spec = withAddressEntries(spec, [...others, ...own]);
  }
  return spec;
}

/** Copies the label's addresses into the ports, so that a change replaces the tasks. A closed copy gets only loopback. */
export function withBoundPorts(view: StoreView, spec: ServiceSpec): ServiceSpec {
  if (spec.endpoint === undefined) return spec;
  const isClosed = isClosedCopy(view, stackOf(spec));
  const ports = spec.endpoint.ports.map((port) => {
    const named = isClosed ? [loopbackAddress] : namedAddresses(spec.behaviours, port);
    const admitsContainers = named.includes(clusterOnly);
    return { ...port, addresses: hostAddresses(named), admitsContainers };
  });
  return { ...spec, endpoint: { ...spec.endpoint, ports } };
}

function hostAddresses(named: readonly string[]): readonly string[] {
  if (named.includes(everyAddress)) return [];
  return [...new Set(named.map((one) => (one === clusterOnly ? loopbackAddress : one)))];
}
