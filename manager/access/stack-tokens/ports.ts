// The ports that a stack token may publish: those that its stack has, those that are granted, and those that are free on every node.
import { isShoalError } from '../../../common/pure/errors.ts';
import { isGranted } from '../../../common/pure/access/stack-scope.ts';
import type { HostListener } from '../../../proto/gen/objects.ts';
import { portProtocolName, type PortConfig, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { newReportListenersRequest } from '../../../proto/gen/usage.ts';
import { listenerReportsClient } from '../../../proto/rpc/usage.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { servicesOfStack } from '../../stacks/rules/stack.ts';
import { hostListeners, isShoalPort, listensOn } from '../../specs/services/host-sharing.ts';
import { routeSettingsOf } from '../../specs/routes/routes.ts';
import type { NodeRow } from '../../store/rows.ts';
import { isSamePort } from '../../controlapi/services/ports.ts';
import type { Nodes } from '../../stacks/plan/local-images.ts';
import { foreignSpecs, type Limit, type Refusal } from '../scope/refusal.ts';
import { isDown } from '../../store/node-status.ts';
import { namedAddresses } from '../../specs/ports/port-addresses.ts';

const key = 'ports';
const firstUserPort = 1024;
/** A node that takes longer is judged by its stored report. */
const answerMs = 5000;

export function portRefusals(limit: Limit, spec: ServiceSpec): Refusal[] {
  return storedRefusals(limit, newPorts(limit, spec));
}

function storedRefusals(limit: Limit, ports: readonly PortConfig[]): Refusal[] {
  const { httpPort, httpsPort } = routeSettingsOf(limit.view);
  const taken = foreignSpecs(limit).flatMap(({ endpoint }) => endpoint?.ports ?? []);
  return ports.flatMap((wanted) => {
    const port = wanted.publishedPort;
    if (taken.some((one) => isSamePort(one, wanted)))
      return { key, text: `port ${port} is taken: choose another one` };
    const isReserved =
      port < firstUserPort ||
      port === httpPort ||
      port === httpsPort ||
      isShoalPort(limit.view, wanted);
    const text = `port ${port} is reserved for the servers and for HTTP routes (choose another port, unless it is to serve in their place)`;
    return isReserved ? { key, text, grant: `port:${port}` } : [];
  });
}

/** A node takes a published port as soon as the program that listens on it restarts. */
export async function listenerRefusals(
  limit: Limit,
  nodes: Nodes,
  spec: ServiceSpec,
): Promise<Refusal[]> {
  const wanted = newPorts(limit, spec).filter((one) => storedRefusals(limit, [one]).length === 0);
  if (wanted.length === 0) return [];
  const hosts = await Promise.all(
    limit.view.nodes().map(async (node) => ({
      node,
      held: hostListeners(limit.view, node, await askListeners(nodes, node)),
    })),
  );
  return wanted.flatMap((one) => {
    const host = hosts.find(({ held }) => listensOn(held, one));
    if (host === undefined) return [];
    const text = `port ${one.publishedPort}/${portProtocolName(one.protocol)} belongs to a program on ${nodeName(host.node)} (choose another, unless it is to replace that program)`;
    return { key, text, grant: `port:${one.publishedPort}` };
  });
}

async function askListeners(
  nodes: Nodes,
  node: NodeRow,
): Promise<readonly HostListener[] | undefined> {
  if (isDown(node) || node.status.description === undefined) return undefined;
  const options = { signal: nodes.signal, deadlineMs: answerMs };
  try {
    const client = listenerReportsClient(nodes.channelTo(node.id));
    return (await client.reportListeners(newReportListenersRequest(), options)).ports;
  } catch (error) {
    if (!isShoalError(error) || nodes.signal.aborted) throw error;
    return undefined;
  }
}

/** The numbered ports that are not granted, and that the stack does not have in the same mode and on those addresses. */
function newPorts({ view, scope, stack }: Limit, spec: ServiceSpec): readonly PortConfig[] {
  const own = servicesOfStack(view, stack).flatMap(
    ({ current }) => current.spec.endpoint?.ports ?? [],
  );
  return (spec.endpoint?.ports ?? []).filter((port) => {
    if (port.publishedPort === 0 || isGranted(scope, 'port', String(port.publishedPort)))
      return false;
    // A port without an address keeps its stored one.
    const wanted = [...port.addresses, ...namedAddresses(spec.labels, port)];
    const covers = ({ addresses, publishMode }: PortConfig): boolean =>
      publishMode === port.publishMode &&
      (addresses.length === 0 || wanted.every((one) => addresses.includes(one)));
    return !own.some((one) => isSamePort(one, port) && covers(one));
  });
}
