import { seededRandom, type Random } from '../../../common/pure/random.ts';
import {
  membershipFaults,
  oneOf,
  threadFaults,
  type FaultKind,
  type SimOptions,
} from '../runner/options.ts';
import { describeStep, type Walk } from '../../walk/plan.ts';
import { drawComposeWalk } from '../compose/plan.ts';
import { drawShared, type SharedOperation } from './shared-plan.ts';
import { drawChange, drawShape, scaled, type ServiceShape } from './service-shape.ts';
import { drawStacks, type StackOperation } from './stack-plan.ts';
import { drawVolumes, type VolumeOperation } from '../volumes/plan.ts';

/** An action of a simulated user on one service. */
export type UserAction =
  | { readonly kind: 'create'; readonly shape: ServiceShape }
  | { readonly kind: 'scale'; readonly change: Partial<ServiceShape> }
  | { readonly kind: 'update'; readonly change: Partial<ServiceShape> }
  | { readonly kind: 'rollback' | 'remove' | 'list' | 'inspect' };

/** An action of one client. Times are virtual milliseconds since cluster init. */
export interface Operation {
  /** The operation's id in the simulation plan: `o1`, `o2`, … */
  readonly id: string;
  readonly atMs: number;
  readonly client: number;
  readonly service: string;
  readonly action: UserAction;
  /** How many times the client polls for the service's progress after the operation. */
  readonly polls: number;
}

export interface Fault {
  /**
   * The fault's id in the simulation plan, such as `f1`. The prefix is `m` for membership faults,
   * `t` for thread faults, `d` for maintenance, and otherwise `f`.
   */
  readonly id: string;
  readonly atMs: number;
  readonly lastsMs: number;
  readonly kind: FaultKind;
  /**
   * The index of the node that the fault hits, modulo the number of nodes. Manager faults use it to
   * choose among the managers.
   */
  readonly node: number;
  /** The random seed for the fault's details, such as which container it hits. */
  readonly pick: number;
}

/**
 * All operations and faults of one simulation, in time order. Removing some of them does not change
 * the others.
 */
export interface Plan {
  readonly operations: readonly Operation[];
  readonly shared: readonly SharedOperation[];
  readonly stacks: readonly StackOperation[];
  readonly volumes: readonly VolumeOperation[];
  readonly walk: Walk | undefined;
  readonly faults: readonly Fault[];
}

const servicesMax = 4;

export function drawPlan(options: SimOptions): Plan {
  const random = seededRandom(options.seed).fork('plan');
  const operations: Operation[] = [];
  for (let client = 0; client < options.clients; client += 1) {
    operations.push(...operationsOf(random.fork(`client ${client}`), client, options));
  }
  const ordered = operations.toSorted((left, right) => left.atMs - right.atMs);
  return {
    operations: ordered.map((operation, index) => ({ ...operation, id: `o${index + 1}` })),
    shared: drawShared(random.fork('shared'), options),
    stacks: drawStacks(random.fork('stacks'), options),
    volumes: drawVolumes(random.fork('volumes'), options),
    walk: drawComposeWalk(random.fork('walk'), options),
    faults: [
      ...faultsOf(random.fork('faults'), options, 'f'),
      ...faultsOf(random.fork('membership'), options, 'm'),
      ...faultsOf(random.fork('threads'), seldom(options), 't'),
      ...maintenanceOf(random.fork('maintenance'), options),
    ].toSorted((left, right) => left.atMs - right.atMs),
  };
}

/** Filters a simulation plan down to the operations and faults with the given ids. */
export function keepOnly(plan: Plan, ids: ReadonlySet<string>): Plan {
  return {
    operations: plan.operations.filter(({ id }) => ids.has(id)),
    shared: plan.shared.filter(({ id }) => ids.has(id)),
    stacks: plan.stacks.filter(({ id }) => ids.has(id)),
    volumes: plan.volumes.filter(({ id }) => ids.has(id)),
    walk: plan.walk && { ...plan.walk, steps: plan.walk.steps.filter(({ id }) => ids.has(id)) },
    faults: plan.faults.filter(({ id }) => ids.has(id)),
  };
}

export function idsOf({
  operations,
  shared,
  stacks,
  volumes,
  walk,
  faults,
}: Plan): readonly string[] {
  if (walk !== undefined) return walk.steps.map(({ id }) => id);
  return [...operations, ...shared, ...stacks, ...volumes, ...faults]
    .toSorted((left, right) => left.atMs - right.atMs)
    .map(({ id }) => id);
}

/** Formats a simulation plan as text, with one line for each operation or fault. */
export function describePlan(plan: Plan): readonly string[] {
  const { operations, shared, stacks, volumes, walk, faults } = plan;
  if (walk !== undefined) return [JSON.stringify(walk.project), ...walk.steps.map(describeStep)];
  const items = [
    ...operations.map(({ id, atMs, client, service, action }) => ({
      atMs,
      text: `${id} client ${client}: ${describeAction(service, action)}`,
    })),
    ...shared.map(({ id, atMs, client, kind, service }) => ({
      atMs,
      text: `${id} shared client ${client}: ${kind} ${service}`,
    })),
    ...stacks.map(({ id, atMs, client, action }) => ({
      atMs,
      text: `${id} stack client ${client}: ${JSON.stringify(action)}`,
    })),
    ...volumes.map(({ id, atMs, action }) => ({
      atMs,
      text: `${id} volume client: ${JSON.stringify(action)}`,
    })),
    ...faults.map(({ id, atMs, lastsMs, kind, node }) => ({
      atMs,
      text: `${id} ${kind} on node ${node} for ${Math.round(lastsMs)} ms`,
    })),
  ].toSorted((left, right) => left.atMs - right.atMs);
  return items.map(({ atMs, text }) => `${(atMs / 1000).toFixed(3).padStart(9)} s  ${text}`);
}

function describeAction(service: string, action: UserAction): string {
  if (action.kind === 'create') return `create ${service} ${JSON.stringify(action.shape)}`;
  if (action.kind === 'scale' || action.kind === 'update') {
    return `${action.kind} ${service} ${JSON.stringify(action.change)}`;
  }
  return `${action.kind} ${service}`;
}

/**
 * The services that the client expects to exist while planning, assuming that every operation
 * succeeds.
 */
interface Belief {
  readonly services: Map<string, ServiceShape>;
  created: number;
}

function operationsOf(random: Random, client: number, options: SimOptions): Operation[] {
  const belief: Belief = { services: new Map(), created: 0 };
  const operations: Operation[] = [];
  let atMs = 0;
  for (;;) {
    atMs += random.unit() * 2 * options.thinkMs;
    if (atMs >= options.chaosMs) return operations;
    const { service, action } = nextAction(random, client, { belief, options });
    operations.push({ id: '', atMs, client, service, action, polls: random.below(12) });
  }
}

function nextAction(
  random: Random,
  client: number,
  { belief, options }: { readonly belief: Belief; readonly options: SimOptions },
): Pick<Operation, 'service' | 'action'> {
  const { services } = belief;
  const choice = random.below(20);
  if (services.size === 0 || (choice < 4 && services.size < servicesMax)) {
    belief.created += 1;
    const service = `c${client}-s${belief.created}`;
    const shape = drawShape(random, options.replicasMax);
    services.set(service, shape);
    return { service, action: { kind: 'create', shape } };
  }
  const service = oneOf(random, [...services.keys()]);
  const action = actionOn(random, choice, { service, belief, options });
  return { service, action };
}

function actionOn(
  random: Random,
  choice: number,
  scope: { readonly service: string; readonly belief: Belief; readonly options: SimOptions },
): UserAction {
  const { service, belief, options } = scope;
  const before = belief.services.get(service) ?? drawShape(random, options.replicasMax);
  const become = (kind: 'scale' | 'update', change: Partial<ServiceShape>): UserAction => {
    belief.services.set(service, { ...before, ...change });
    return { kind, change };
  };
  if (choice < 7) return become('scale', scaled(random, before, options.replicasMax));
  if (choice < 13) return become('update', drawChange(random, before, options.replicasMax));
  if (choice < 15) return { kind: 'rollback' };
  if (choice < 17) {
    belief.services.delete(service);
    return { kind: 'remove' };
  }
  return { kind: choice < 19 ? 'list' : 'inspect' };
}

/**
 * Lowers the rate for a separately drawn group of faults, which would otherwise be as frequent as
 * all others together.
 */
function seldom(options: SimOptions): SimOptions {
  return { ...options, faultEveryMs: options.faultEveryMs * 4 };
}

type Letter = 'f' | 'm' | 't';

/**
 * Draws one group of faults, independently of the other groups.
 * @param letter the prefix of the group's fault ids
 */
function faultsOf(random: Random, options: SimOptions, letter: Letter): Fault[] {
  const kinds = options.faults.filter((kind) => letterOf(kind) === letter);
  const faults: Fault[] = [];
  let atMs = 0;
  while (kinds.length > 0) {
    atMs += exponential(random) * options.faultEveryMs;
    if (atMs >= options.chaosMs) break;
    faults.push({
      id: `${letter}${faults.length + 1}`,
      atMs,
      lastsMs: exponential(random) * options.faultMs,
      kind: oneOf(random, kinds),
      node: random.below(60),
      pick: random.u32(),
    });
  }
  return faults;
}

/**
 * Plans a series of node drains. Each drain ends with a rebalance, and the leader may be killed
 * right after a drain or rebalance begins.
 */
function maintenanceOf(random: Random, options: SimOptions): Fault[] {
  if (options.maintenance === 0 || !options.faults.includes('drain')) return [];
  const faults: Fault[] = [];
  const add = (kind: FaultKind, atMs: number, lastsMs: number): void => {
    const id = `d${faults.length + 1}`;
    faults.push({ id, atMs, lastsMs, kind, node: random.below(60), pick: random.u32() });
  };
  for (let atMs = 4000; atMs < options.chaosMs; atMs += 3000 + random.below(8000)) {
    const lastsMs = 1000 + random.below(8000);
    add('drain', atMs, lastsMs);
    const killAtMs = atMs + oneOf(random, [0, lastsMs]) + random.below(600);
    if (random.below(3) > 0) add('managerKill', killAtMs, 1000);
    atMs += lastsMs;
  }
  return faults;
}

function letterOf(kind: FaultKind): Letter {
  if (membershipFaults.some((one) => one === kind)) return 'm';
  return threadFaults.some((one) => one === kind) ? 't' : 'f';
}

function exponential(random: Random): number {
  return -Math.log(1 - random.unit());
}
