import { counted } from '../../../common/pure/text/phrases.ts';
import { decodeText } from '../../../common/pure/text/text.ts';
import { renderTable } from '../../render/table.ts';
import { printable } from '../../render/text.ts';
import type { ServiceView } from '../../render/views.ts';
import { CliError, type CommandContext, usageError } from '../context.ts';
import { listServices } from '../resources.ts';
import { parseDurationNanoseconds } from '../service/spec/quantities.ts';
import { callRoute } from '../shoal-api.ts';
import { orFailure } from './node-hosts.ts';
import type { ClusterPorts } from './ports.ts';
import { bootIdAt, bootIdPath, NodeReboot } from './reboot-node.ts';
import { isUnderWay, stateOf, writeState } from './reboot-state.ts';
import { inOrder, roleOf, type RollNode } from './roll-nodes.ts';
import { quorumCauses, Roll, type RollRequest } from './roll.ts';
import { listPairs } from '../node/standbys.ts';

/** Time for three failed health checks, ten seconds apart. */
const balancerMs = 35_000;

/** `cluster reboot`: drains, reboots and reactivates one node after the other. @throws CliError at the first node that fails */
export async function runClusterReboot(
  context: CommandContext,
  ports: ClusterPorts,
  request: RollRequest,
  signal: AbortSignal,
): Promise<void> {
  await Roll.run(context, ports, { ...request, verb: 'reboot', signal }, (roll) =>
    rebootAll(roll, request),
  );
}

async function rebootAll(roll: Roll, request: RollRequest): Promise<void> {
  const { context, signal } = roll;
  const all = await roll.nodes();
  const delayMs = await drainDelayMs(roll, request.flags.drainDelay, all.length);
  const chosen = await roll.select(all, isUnderWay);
  const due = chosen.filter((node) => stateOf(node) !== undefined || isUnderWay(node));
  const isResumed = due.length > 0;
  const todo = rebootOrder(isResumed && request.flags.node === undefined ? due : chosen);
  const waiting = todo.filter((node) => !isUnderWay(node));
  const isOneAway = waiting.length < todo.length;
  const causes = [
    ...roll.hosts.strangers(all, isOneAway),
    ...(isOneAway ? [] : quorumCauses(all, todo)),
    ...(await kernelCauses(roll, waiting)),
  ];
  const bootIds = await survey(roll, waiting, causes);
  if (!(await roll.approve(await renderPlan(roll, todo, isResumed), { all, todo }))) return;
  for (const node of waiting.filter((one) => stateOf(one) === undefined)) {
    const state = { bootId: bootIds.get(node.id) ?? '' };
    await roll.persist(() => writeState(roll.context, node, { state }, signal));
  }
  // The leader may change, so the order is decided again after each node.
  for (const left = new Set(todo.map(({ id }) => id)); ;) {
    const node = rebootOrder(await roll.persist(() => roll.nodes())).find(({ id }) => left.has(id));
    if (node === undefined) break;
    const turn = new NodeReboot(roll, node, delayMs);
    await roll.step(
      node,
      () => turn.run(),
      () => turn.giveUp(),
    );
    left.delete(node.id);
  }
  context.out(`${counted(todo.length, 'node')} rebooted\n`);
}

async function drainDelayMs(
  { context, signal }: Roll,
  flag: string | undefined,
  nodes: number,
): Promise<number> {
  if (flag === undefined) {
    const routes = await callRoute(context, 'GET /shoal/routes', {}, signal);
    return nodes > 1 && routes.length > 0 ? balancerMs : 0;
  }
  const delayMs = parseDurationNanoseconds('--drain-delay', flag) / 1e6;
  if (delayMs < 0 || delayMs > 3_600_000) throw usageError('--drain-delay must be from 0s to 1h');
  return delayMs;
}

function rebootOrder(nodes: readonly RollNode[]): readonly RollNode[] {
  return inOrder(nodes).toSorted(
    (left, right) => Number(isUnderWay(right)) - Number(isUnderWay(left)),
  );
}

async function kernelCauses(
  { context, signal }: Roll,
  nodes: readonly RollNode[],
): Promise<string[]> {
  const problems = await callRoute(context, 'GET /shoal/problems', {}, signal);
  return problems
    .filter(({ Kind }) => Kind === 'next-kernel-lacks-drbd')
    .filter(({ Subject }) => nodes.some(({ id }) => id === Subject.ID))
    .map(({ Cause, Remedy }) => `${Cause}: ${Remedy}`);
}

/** Returns the nodes' boot ids. */
async function survey(
  roll: Roll,
  nodes: readonly RollNode[],
  causes: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const own = await orFailure(roll.context.readFile(bootIdPath, 64, roll.signal));
  return await roll.survey(nodes, causes, async ({ name }, destination) => {
    const bootId = await bootIdAt(roll, destination);
    if (own instanceof CliError || decodeText(own).trim() !== bootId) return bootId;
    throw new CliError(
      printable(
        `${name} is this machine, and its reboot would end the command. Run it elsewhere, or give --skip ${name}`,
      ),
    );
  });
}

async function renderPlan(
  roll: Roll,
  nodes: readonly RollNode[],
  isResumed: boolean,
): Promise<string> {
  const services = await listServices(roll.context, {}, roll.signal);
  const rows: string[][] = [];
  for (const node of nodes) {
    const interrupted = (await interruptedBy(roll, node, services)).join(', ') || '-';
    rows.push([node.name, roleOf(node), roll.hosts.known(node) ?? '(under way)', interrupted]);
  }
  const table = renderTable(['NODE', 'ROLE', 'SSH', 'SERVICES INTERRUPTED'], rows);
  const start = isResumed ? 'Continue an interrupted reboot' : 'Reboot';
  const hasPairs = (await listPairs(roll.context, roll.signal)).length > 0;
  const swaps = hasPairs ? ' A task whose volumes have a standby restarts there.' : '';
  return `${start}, one node at a time. Tasks with local data stop and wait for their node; the others move.${swaps}\n\n${table}\n`;
}

/** The services whose running tasks are all on the node, and stop before a replacement runs. */
async function interruptedBy(
  { context, signal }: Roll,
  node: RollNode,
  services: readonly ServiceView[],
): Promise<readonly string[]> {
  const tasks = await callRoute(context, 'GET /shoal/nodes/:id/drain', node, signal);
  const stopping = Map.groupBy(
    tasks.filter(({ State, StopsFirst }) => State === 'active' && StopsFirst !== ''),
    ({ Name }) => Name.replace(/\.\d+$/, ''),
  );
  return services
    .filter(({ name, status }) => (stopping.get(name)?.length ?? -1) >= (status?.running ?? 0))
    .map(({ name }) => name);
}
