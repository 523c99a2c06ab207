import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { shortList, counted } from '../../../common/pure/text/phrases.ts';
import { NodeState } from '../../../proto/gen/objects.ts';
import {
  NodeAvailability,
  portProtocolName,
  type Platform,
  type PortConfig,
  type ResourceReservations,
} from '../../../proto/gen/specs.ts';
import type { NodeProblem } from '../../../proto/http/explanation.ts';
import type { Filter } from '../../scheduler/filters/filter.ts';
import { pluginsFilter } from '../../scheduler/filters/plugins.ts';
import { hostPortKey, hostPortsOf } from '../../scheduler/host-port.ts';
import { constraintValue, nodeMatcher, parseConstraint } from '../../specs/nodes/constraint.ts';
import { taskName } from '../../specs/tasks/task-name.ts';
import { compareText } from '../../store/order.ts';
import type { TaskRow } from '../../store/rows.ts';
import {
  activateNode,
  addNodeLabel,
  lowerCpu,
  lowerMemory,
  movePort,
  raiseMaxReplicas,
  removeConstraint,
  reviveNode,
  type Remedy,
} from './remedies.ts';
import { offerOf, refusalsOf, type Trial } from './trial.ts';

/** One reason why a task does not fit on a node. */
export interface Misfit extends NodeProblem {
  /** Alternative ways to solve it. Empty if only another node helps. */
  readonly remedies: readonly Remedy[];
}

/** Describes each scheduling filter that rejects the node, with numbers. Empty if the task fits. */
export function problemsOf(trial: Trial): readonly Misfit[] {
  return refusalsOf(trial).flatMap((filter) => describers[filter.kind](trial, filter));
}

const describers: Readonly<
  Record<Filter['kind'], (trial: Trial, filter: Filter) => readonly Misfit[]>
> = {
  ready: unavailability,
  disputed: () => [problem('claimed by two machines', 'see "shoal status"')],
  resources: (trial) => [
    ...cpuShortage(trial),
    ...memoryShortage(trial),
    ...genericShortage(trial),
  ],
  plugins: missingPlugins,
  constraints: unmetConstraints,
  platform: wrongPlatform,
  capability: (_, filter) => [problem('feature not supported', filter.explain(1))],
  portAddresses: (_, filter) => [problem('address missing', filter.explain(1))],
  hostPorts: takenPorts,
  maxReplicas: replicaLimit,
};

function problem(Verdict: string, Detail: string, ...remedies: readonly Remedy[]): Misfit {
  return { Verdict, Detail, remedies };
}

function unavailability({ node }: Trial): readonly Misfit[] {
  const { state, message, description } = node.status;
  const problems: Misfit[] = [];
  if (state !== NodeState.nodeReady) {
    const verdict = state === NodeState.nodeDown ? 'node is down' : 'node is not connected';
    problems.push(problem(verdict, message, reviveNode(node)));
  } else if (description?.engineAvailable !== true) {
    problems.push(problem('engine is down', 'the Docker Engine does not answer', reviveNode(node)));
  }
  if (node.spec.availability !== NodeAvailability.active) {
    const word = node.spec.availability === NodeAvailability.drain ? 'drained' : 'paused';
    problems.push(problem(`node is ${word}`, 'it takes no new tasks', activateNode(node)));
  }
  return problems;
}

function cpuShortage(trial: Trial): readonly Misfit[] {
  const wanted = trial.demand.spec.reservations?.nanoCpus ?? 0;
  const free = Math.max(0, offerOf(trial).freeNanoCpus);
  if (wanted <= free) return [];
  const total = trial.node.status.description?.nanoCpus ?? 0;
  const detail = shortage(trial, { wanted, free, total }, (one) => one.nanoCpus, cpus);
  return [problem('not enough CPU', detail, lowerCpu({ wanted, free }))];
}

function memoryShortage(trial: Trial): readonly Misfit[] {
  const wanted = trial.demand.spec.reservations?.memoryBytes ?? 0;
  const free = Math.max(0, offerOf(trial).freeMemoryBytes);
  if (wanted <= free) return [];
  const total = trial.node.status.description?.memoryBytes ?? 0;
  const detail = shortage(trial, { wanted, free, total }, (one) => one.memoryBytes, humanBytes);
  return [problem('not enough memory', detail, lowerMemory({ wanted, free }))];
}

function genericShortage(trial: Trial): readonly Misfit[] {
  const offered = trial.node.status.description?.genericResources ?? [];
  const held = trial.tasks.flatMap((task) => task.genericResources);
  return (trial.demand.spec.reservations?.genericResources ?? []).flatMap(({ kind, count }) => {
    const sum = (resources: typeof offered): number =>
      resources.reduce((all, one) => all + (one.kind === kind ? one.count : 0), 0);
    const total = sum(offered);
    const free = Math.max(0, total - sum(held));
    if (count <= free) return [];
    const amounts = { wanted: count, free, total };
    const detail = shortage(trial, amounts, (one) => sum(one.genericResources), String);
    return [problem(`not enough ${kind}`, detail)];
  });
}

function cpus(nanoCpus: number): string {
  return String(nanoCpus / 1e9);
}

/** Formats the numbers of a resource, and the services that reserve most of it. */
function shortage(
  { tasks }: Trial,
  { wanted, free, total }: Readonly<Record<'wanted' | 'free' | 'total', number>>,
  amountOf: (reservations: ResourceReservations) => number,
  format: (amount: number) => string,
): string {
  const byService = new Map<string, number>();
  for (const { revision } of tasks) {
    const { name, task } = revision.spec;
    const amount = task?.reservations === undefined ? 0 : amountOf(task.reservations);
    if (amount > 0) byService.set(name, (byService.get(name) ?? 0) + amount);
  }
  const holders = [...byService]
    .toSorted((left, right) => right[1] - left[1] || compareText(left[0], right[0]))
    .map(([name, amount]) => `${name} ${format(amount)}`);
  const numbers = `wants ${format(wanted)}, ${format(free)} of ${format(total)} unreserved`;
  return holders.length === 0 ? numbers : `${numbers} (reserved by ${shortList(holders)})`;
}

function missingPlugins(trial: Trial): readonly Misfit[] {
  const offer = offerOf(trial);
  return trial.demand.plugins
    .filter((plugin) => !pluginsFilter.check({ ...trial.demand, plugins: [plugin] }, offer))
    .map(({ type, name }) =>
      problem('missing plugin', `the engine has no ${type.toLowerCase()} driver ${name}`),
    );
}

function unmetConstraints({ node, demand }: Trial): readonly Misfit[] {
  const texts = demand.spec.placement?.constraints ?? [];
  return [...new Set(texts)]
    .filter((text) => !nodeMatcher([text])(node))
    .map((text) => {
      const verdict = `constraint ${text}`;
      const parsed = parseConstraint(text);
      if (parsed.kind === 'invalid')
        return problem(verdict, parsed.message, removeConstraint(text));
      const { key } = parsed.constraint;
      const value = constraintValue(key, node);
      const known = value === '' ? `${key} is not set` : `${key} is ${value ?? ''}`;
      const detail = value === undefined ? `no node has the attribute ${key}` : known;
      // Overwriting a label could evict the tasks of other services.
      const labelling = value === '' ? addNodeLabel(node, parsed.constraint) : [];
      return problem(verdict, detail, ...labelling, removeConstraint(text));
    });
}

function wrongPlatform({ node, demand }: Trial): readonly Misfit[] {
  const text = ({ os, architecture }: Platform): string => `${os || '*'}/${architecture || '*'}`;
  const own = node.status.description?.platform;
  const wanted = shortList([...new Set(demand.spec.placement?.platforms.map(text))]);
  const detail = `the image is for ${wanted}, the node is ${own === undefined ? 'unknown' : text(own)}`;
  return [problem('unsupported platform', detail)];
}

function takenPorts(trial: Trial): readonly Misfit[] {
  const holdersOf = (port: PortConfig): readonly TaskRow[] =>
    trial.tasks.filter(({ revision }) =>
      hostPortsOf(revision.spec).some((held) => hostPortKey(held) === hostPortKey(port)),
    );
  return trial.demand.hostPorts.flatMap((port) => {
    const [holder] = holdersOf(port);
    if (holder === undefined) return [];
    const verdict = `host port ${port.publishedPort}/${portProtocolName(port.protocol)} taken`;
    // The service's own tasks would move to the other port too.
    const remedies = holder.serviceId === trial.demand.serviceId ? [] : movePort(trial, port);
    return [problem(verdict, `by ${taskName(trial.view, holder)}`, ...remedies)];
  });
}

function replicaLimit(trial: Trial): readonly Misfit[] {
  const limit = trial.demand.spec.placement?.maxReplicas ?? 0;
  const { occupants } = offerOf(trial);
  const detail = `has ${counted(occupants, 'task')} of the service, the limit is ${limit}`;
  return [problem('replica limit reached', detail, raiseMaxReplicas(occupants + 1))];
}
