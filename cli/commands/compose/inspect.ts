/** `compose ps`, `ls` and `logs`. */
import type { Service } from '../../../proto/http/docker-objects.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { hasStopMark } from '../../../proto/http/stop-start.ts';
import { humanAgo } from '../../render/age.ts';
import { renderList } from '../../render/format.ts';
import { printable, printableLines } from '../../render/text.ts';
import { endedStates, type NodeView, readService, type TaskView } from '../../render/views.ts';
import type { CommandContext } from '../context.ts';
import { askList, isNotFound, listNodes, listTasks } from '../resources.ts';
import { runStackLogs, type ServiceLogsFlags } from '../logs/logs.ts';
import { portsText } from '../service/render/service-list.ts';
import { callRoute } from '../shoal-api.ts';
import { findStack, type ProjectArgs, deployedOf, type StackService } from './find-stack.ts';

export interface ListFlags {
  readonly all?: boolean;
  readonly quiet?: boolean;
  readonly format?: string;
}

export interface PsFlags extends ListFlags {
  readonly services?: boolean;
  readonly status?: readonly string[];
}

type Args<Flags> = ProjectArgs & { readonly services: readonly string[]; readonly flags: Flags };

/** A replica, or a whole service that has none. */
interface Replica {
  readonly service: StackService;
  readonly current: Sparse<Service>;
  readonly task: TaskView | undefined;
  readonly node?: NodeView | undefined;
  readonly state: 'created' | 'running' | 'restarting' | 'exited' | 'unknown';
}

const psFields = ['Name', 'Image', 'Service', 'Node', 'State', 'Status', 'Ports'];

/** Lists the newest task of each replica. As under Compose, those that have exited need `--all`. */
export async function runComposePs(
  context: CommandContext,
  args: Args<PsFlags>,
  signal: AbortSignal,
): Promise<void> {
  const { flags } = args;
  const found = await findStack(context, args, signal);
  const services = deployedOf(found, args);
  const shown = (await replicasOf(context, services, signal)).filter(
    ({ state }) => flags.status?.includes(state) ?? (flags.all === true || state !== 'exited'),
  );
  if (flags.services === true)
    return printLines(
      context,
      shown.map(({ service }) => service.Name),
    );
  if (flags.quiet === true)
    return printLines(
      context,
      shown.flatMap(({ service, task }) => (task ? containerName(service, task) : [])),
    );
  const rows = shown.map(({ service, current, task, node, state }) => {
    const { image, ports } = readService(current);
    return [
      task ? `${service.ServiceName}.${task.slot || task.nodeId}` : service.ServiceName,
      image.replace(/@.*/, ''),
      service.Name,
      node?.hostname ?? '',
      state,
      statusText(current, task, context.clock.wallMs()),
      portsText([...ports, ...(task?.ports ?? [])]),
    ];
  });
  context.out(renderList(psFields, rows, flags.format));
}

/** The name by which the Docker API finds a task's container on any node. */
export function containerName(
  { ServiceName }: StackService,
  { slot, nodeId, id }: TaskView,
): string {
  return `${ServiceName}.${slot || nodeId}.${id}`;
}

async function replicasOf(
  context: CommandContext,
  services: readonly StackService[],
  signal: AbortSignal,
): Promise<readonly Replica[]> {
  if (services.length === 0) return [];
  const ids = services.map(({ ID }) => ID);
  const [all, tasks, nodes] = await Promise.all([
    askList(context, '/services', { id: ids }, signal),
    listTasks(context, { service: ids }, signal),
    listNodes(context, signal),
  ]);
  const nodeOf = ({ nodeId }: TaskView): NodeView | undefined =>
    nodes.find(({ id }) => id === nodeId);
  const isUp = (task: TaskView): number => Number(stateOf(task, nodeOf(task)) === 'running');
  return services.flatMap((service): Replica[] => {
    const current = all.find((one) => one?.ID === service.ID);
    const own = tasks
      .filter(({ serviceId }) => serviceId === service.ID)
      .toSorted((a, b) => a.slot - b.slot || isUp(a) - isUp(b) || a.createdMs - b.createdMs);
    const newest = [...new Map(own.map((task) => [task.slot || task.nodeId, task])).values()];
    if (newest.length === 0) return [{ service, current, task: undefined, state: 'exited' }];
    return newest.map((task) => ({
      service,
      current,
      task,
      node: nodeOf(task),
      state: stateOf(task, nodeOf(task)),
    }));
  });
}

function stateOf({ state, restarts = 0 }: TaskView, node: NodeView | undefined): Replica['state'] {
  if (endedStates.has(state)) return 'exited';
  if (node?.state === 'down') return 'unknown';
  if (state === 'running') return state;
  return restarts > 0 ? 'restarting' : 'created';
}

function statusText(current: Sparse<Service>, task: TaskView | undefined, nowMs: number): string {
  if (hasStopMark(current?.Spec) && task?.state !== 'running') return 'stopped';
  if (task === undefined) return readService(current).isAsleep ? 'asleep' : 'no tasks';
  return [`${task.state} ${humanAgo(task.changedMs, nowMs).toLowerCase()}`, task.error]
    .filter(Boolean)
    .join(': ');
}

/** Lists the stacks with the counts of their services. One without a running service needs `--all`. */
export async function runComposeLs(
  context: CommandContext,
  flags: ListFlags,
  signal: AbortSignal,
): Promise<void> {
  const [stacks, services] = await Promise.all([
    callRoute(context, 'GET /shoal/stacks', {}, signal),
    askList(context, '/services', {}, signal),
  ]);
  const running = new Set(
    services.map(readService).flatMap(({ id, status }) => (status?.running ? id : [])),
  );
  const rows = stacks.flatMap(({ Name, Services }) => {
    const up = Services.filter(({ ID }) => running.has(ID)).length;
    const counts = Object.entries({ exited: Services.length - up, running: up }).filter(
      ([, count]) => count > 0,
    );
    const Status = counts.map(([state, count]) => `${state}(${count})`).join(', ');
    return (flags.all === true ? Services.length : up) > 0 ? { Name, Status } : [];
  });
  if (flags.quiet === true)
    printLines(
      context,
      rows.map(({ Name }) => Name),
    );
  else if (flags.format === 'json') context.out(`${JSON.stringify(rows)}\n`);
  else
    context.out(
      renderList(
        ['Name', 'Status'],
        rows.map(({ Name, Status }) => [Name, Status]),
        flags.format,
      ),
    );
}

export type LogsFlags = ServiceLogsFlags & { readonly logPrefix: boolean };

export async function runComposeLogs(
  context: CommandContext,
  args: Args<LogsFlags>,
  signal: AbortSignal,
): Promise<void> {
  const found = await findStack(context, args, signal);
  const flags = { ...args.flags, taskIds: false, raw: !args.flags.logPrefix };
  // Compose prints both of a container's streams on standard output.
  const sinks = { out: context.sinks.out, err: context.sinks.out };
  const print = (services: readonly string[]): Promise<void> =>
    runStackLogs({ ...context, sinks }, { name: found.name, services, flags }, signal);
  // The nodes may keep logs of services that are no longer deployed.
  if ((flags.since ?? flags.until) !== undefined)
    try {
      return await print(args.services);
    } catch (error) {
      if (!(error instanceof Error && isNotFound(error))) throw error;
      context.err(`Warning: ${printable(error.message)}\n`);
    }
  const deployed = deployedOf(found, args).map(({ Name }) => Name);
  if (deployed.length > 0) await print(args.services.filter((name) => deployed.includes(name)));
}

function printLines(context: CommandContext, lines: readonly string[]): void {
  context.out(printableLines([...new Set(lines)]));
}
