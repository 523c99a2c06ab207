// Chooses the address of each published port for which the project names none, and says so.
import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import { clusterOnly, everyAddress } from '../../../common/pure/net/port-addresses.ts';
import type { PortConfig, ServiceSpec } from '../../../proto/gen/specs.ts';
import {
  counterpartOf,
  namedAddresses,
  portsOf,
  portText,
  withAddresses,
} from '../../specs/ports/port-addresses.ts';
import { keepingPortsClosed, whyPrivate } from '../../specs/ports/private-ports.ts';
import { parseRoutes } from '../../specs/routes/route-labels.ts';
import { isClosedCopy } from '../rules/stack-copy.ts';
import { servicesOfStack } from '../rules/stack.ts';
import { isSamePort } from '../../controlapi/services/ports.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import type { PlanDraft } from './draft.ts';

/** In a deploy, a port without an address keeps its stored one. Otherwise a private port is closed. */
export function withPlannedPorts(draft: PlanDraft, name: string, given: ServiceSpec): ServiceSpec {
  const { view, stack } = draft;
  const current = serviceNamed(view, given.name)?.current.spec;
  // The admission reports a bad route.
  const routes = attempt(() => parseRoutes(given.labels));
  const [route, ...moreRoutes] = isShoalError(routes) ? [] : routes;
  // A renamed service takes over the port of another.
  const published = servicesOfStack(view, stack).flatMap((row) => portsOf(row.current.spec));
  const closing: PortConfig[] = [];
  const spec = withAddresses(view, given, (port, named) => {
    if (named.length > 0) return named;
    if (port.addresses.includes(everyAddress)) return [everyAddress];
    const now = counterpartOf(port, given, current);
    const kept = now ? namedAddresses(current?.behaviours, now) : [];
    const why = whyPrivate({ ...given, route, moreRoutes }, port);
    const isKept = kept.length > 0 && !kept.includes(everyAddress);
    if (!isKept && why === undefined) return [];
    const today = now ?? published.find((one) => one.publishedPort > 0 && isSamePort(one, port));
    const chosen = isKept ? kept : [clusterOnly];
    if (today?.addresses.length === 0) closing.push(port);
    else if (!why) noteClosed(draft, name, port, `stays ${openOn(chosen)}`);
    else if (!isKept) noteClosed(draft, name, port, `${why}, so it is ${openOn(chosen)}`);
    return chosen;
  });
  if (closing.length > 0) {
    const numbers = closing.map(numberOf).join(', ');
    const edits = closing.map(openingEdit).join(', ');
    const text = `Port ${numbers} of ${name} is open to everyone, and this release closes it to clients outside the cluster. To keep it open, publish ${edits}.`;
    draft.ask(`close/${name}`, text);
  }
  return spec;
}

/** A person's rollback leaves a private port as it is, unless the old release named a narrower address. */
export function withPortsAsToday(draft: PlanDraft, name: string, old: ServiceSpec): ServiceSpec {
  const { view } = draft;
  const current = serviceNamed(view, old.name)?.current.spec;
  return withAddresses(view, keepingPortsClosed(view, old, current), (port, named) => {
    const now = counterpartOf(port, old, current);
    if (named.join() !== namedAddresses(old.labels, port).join())
      noteClosed(draft, name, port, `stays ${openOn(named)}`);
    const staysOpen =
      named.includes(clusterOnly) &&
      current &&
      now?.addresses.length === 0 &&
      whyPrivate(current, now);
    if (!staysOpen) return named;
    const Message = `port ${numberOf(port)} stays open to everyone: a deploy without its address closes it`;
    draft.warnings.push({ Service: name, Message });
    return namedAddresses(current.labels, now);
  });
}

function noteClosed(draft: PlanDraft, Service: string, port: PortConfig, state: string): void {
  const Message = `port ${numberOf(port)} ${state}: to open it to everyone, publish ${openingEdit(port)}`;
  if (!isClosedCopy(draft.view, draft.stack)) draft.warnings.push({ Service, Message });
}

function openOn(addresses: readonly string[]): string {
  return `open only on ${addresses.join(', ').replace(clusterOnly, 'loopback and inside the cluster')}`;
}

function numberOf({ publishedPort, targetPort }: PortConfig): number {
  return publishedPort || targetPort;
}

function openingEdit(port: PortConfig): string {
  return `${everyAddress}:${portText(port)}`;
}
