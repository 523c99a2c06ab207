import { Table } from '../../../proto/gen/objects.ts';
import { checkStop } from '../checks/drain-rule.ts';
import { FileWatch } from '../checks/file-watch.ts';
import { namesOf } from '../checks/final-networks.ts';
import { LeaderWatch } from '../checks/leader-watch.ts';
import { NodeWatch } from '../checks/node-watch.ts';
import { RemovedWatch } from '../checks/removed-watch.ts';
import { checkStartedAddresses } from '../checks/running-addresses.ts';
import { StoreHistory } from '../checks/store-history.ts';
import { StopWatch } from '../checks/stop-watch.ts';
import { sweepStore } from '../checks/sweep.ts';
import { shipsAnything } from '../compose/shipping.ts';
import { drawOptions, lastingFaults, type SimOptions } from './options.ts';
import type { PlantedParts } from '../planted/planted-parts.ts';
import { drawPlan, keepOnly, type Plan } from '../clients/plan.ts';
import { convergenceMsDefault, Scenario } from '../scenario.ts';
import { armTripwires } from './tripwires.ts';
import { isKnownFailure } from '../../walk/known-failures.ts';
import { World, type Violation, type WorldParts } from '../world.ts';

/**
 * The number of simulation steps between full checks of the store. The real event loop also runs at
 * that point.
 */
const sweepSteps = 1000;
/** The maximum number of steps in one simulation. A longer run is treated as non-terminating. */
const stepsMax = 3_000_000;
/** This many steps without virtual time advancing count as a livelock. */
const stillStepsMax = 50_000;

export interface RunRequest {
  readonly seed: number;
  /** Simulation options to use instead of those that the seed draws. */
  readonly options?: SimOptions;
  /** The ids of the planned operations and faults to run; all of them if absent. */
  readonly keep?: ReadonlySet<string>;
  /** The Compose user's walk, instead of the one that the seed draws. */
  readonly walk?: Plan['walk'];
  readonly planted?: PlantedParts;
  /** By default, the run goes on after a known failure. */
  readonly tolerates?: WorldParts['tolerates'];
  /**
   * How long the cluster may take to converge after the faults are healed, in virtual milliseconds.
   */
  readonly convergenceMs?: number;
  readonly traceSink?: (line: string) => void;
  /**
   * A test script that runs in the initialised cluster instead of the planned traffic and faults.
   */
  readonly script?: (world: World) => Promise<void>;
}

export interface RunResult {
  readonly seed: number;
  readonly options: SimOptions;
  readonly violation: Violation | undefined;
  readonly steps: number;
  readonly virtualMs: number;
  /** A hash of the simulation's whole trace. Two runs of one seed have the same hash. */
  readonly digest: string;
  readonly tail: readonly string[];
  /** Names of the rare events that the run reached. */
  readonly seen: ReadonlySet<string>;
  /** The number of operations and faults that the simulation performed, by kind. */
  readonly counts: ReadonlyMap<string, number>;
  /**
   * The operations and faults that were planned for the simulation, including any that it did not
   * reach.
   */
  readonly plan: Plan;
}

export function planOf({ seed, keep, walk }: RunRequest, options: SimOptions): Plan {
  const { faults, stackClients, volumeClients, maintenance, imageUpdates, overlaps } = options;
  const whole = drawPlan({
    ...drawOptions(seed),
    faults,
    stackClients,
    volumeClients,
    maintenance,
    imageUpdates,
    overlaps,
  });
  if (walk !== undefined) return { ...whole, walk };
  return keep === undefined ? whole : keepOnly(whole, keep);
}

/** Runs one seed to its end or to the first violation. */
export async function runSeed(request: RunRequest): Promise<RunResult> {
  const options = request.options ?? drawOptions(request.seed);
  const plan = planOf(request, options);
  const world = newWorld(request, withFaultsOf(plan, options), plan);
  const scenario = new Scenario(world, plan, request.convergenceMs ?? convergenceMsDefault);
  scenarios.set(world, scenario);
  const onRejection = (reason: unknown): void => {
    world.fail(
      'crash',
      `nobody handles ${reason instanceof Error ? reason.stack : String(reason)}`,
    );
  };
  process.on('unhandledRejection', onRejection);
  let steps = 0;
  let movedAt = { steps: 0, nowMs: 0 };
  try {
    const { script } = request;
    world.spawn('scenario', () => (script ? scenario.runScript(script) : scenario.run()));
    while (isGoing(world, scenario, steps)) {
      steps += await stretch(world, scenario);
      const nowMs = world.clock.nowMs();
      if (nowMs > movedAt.nowMs) movedAt = { steps, nowMs };
      else if (steps - movedAt.steps > stillStepsMax) {
        world.fail('livelock', `no time goes by for ${stillStepsMax} steps`);
      }
      await new Promise((resolve) => setImmediate(resolve));
    }
  } finally {
    process.off('unhandledRejection', onRejection);
  }
  return {
    seed: request.seed,
    options,
    violation: world.violation,
    steps,
    virtualMs: world.clock.nowMs(),
    digest: world.trace.digest(),
    tail: world.trace.tail,
    counts: world.counts,
    plan,
    seen: new Set([...world.seen, ...[...world.trace.messages].map((text) => `log: ${text}`)]),
  };
}

/** Nodes get some ports only for a fault that needs them, and a stored walk may have faults that its seed lacks. */
function withFaultsOf({ walk }: Plan, options: SimOptions): SimOptions {
  const added = lastingFaults.filter((kind) =>
    walk?.steps.some(({ action }) => action.kind === 'fault' && action.fault.kind === kind),
  );
  return { ...options, faults: [...new Set([...options.faults, ...added])] };
}

function newWorld(request: RunRequest, options: SimOptions, { walk }: Plan): World {
  const world: World = new World({
    options,
    ships: shipsAnything(walk),
    traceSink: request.traceSink,
    planted: request.planted,
    tolerates: request.tolerates ?? isKnownFailure,
    managerCreated: (node, manager) => {
      histories.get(world)?.follow(node.name, manager);
    },
    leftBehind: ({ name }) => {
      histories.get(world)?.forget(name);
    },
    callAsked: (node, call, container) => {
      if (call === 'stop' || call === 'remove') stops.asked(node, call, container);
      if (['stop', 'kill', 'remove'].includes(call))
        scenarios.get(world)?.compose?.stopAsked(container);
      if (call !== 'stop') return;
      const calmMs = scenarios.get(world)?.nemesis.calmMs ?? 0;
      checkStop(world, node, container, calmMs);
    },
    assigned: (nodeId, message) => {
      files.received(nodeId, message);
    },
    containerStarted: (node, container) => {
      files.started(node, container);
      checkStartedAddresses(world, container);
    },
  });
  const watch = new NodeWatch(world);
  const files = new FileWatch(world);
  const stops = new StopWatch(world);
  const removed = new RemovedWatch(
    (invariant, detail) => {
      world.fail(invariant, detail);
    },
    () => world.clock.nowMs(),
  );
  const isAlone = options.managers === 1;
  world.spawn('node watch', () => watch.run());
  world.spawn('leader watch', () => new LeaderWatch(world).run());
  histories.set(
    world,
    new StoreHistory({
      trace: world.trace,
      seen: (name) => world.seen.add(name),
      complain: (invariant, detail) => {
        world.fail(invariant, detail);
      },
      isTimeTrue: !options.faults.includes('clockJump') && (isAlone || options.skewMs === 0),
      isAlone,
      noted: (event) => {
        watch.note(event);
        stops.note(event);
        removed.note(event);
        files.note(event);
        scenarios.get(world)?.compose?.note(event);
        world.volumeWatch.note(event);
        if (event.table === Table.networks) world.networkIds.add(event.key);
        if (event.table === Table.services && event.after?.current.spec.task?.networks.length)
          for (const name of namesOf(event.after)) world.serviceNames.add(name);
      },
    }),
  );
  return world;
}

const scenarios = new WeakMap<World, Scenario>();
const histories = new WeakMap<World, StoreHistory>();

function isGoing(world: World, scenario: Scenario, steps: number): boolean {
  if (world.violation !== undefined || scenario.isOver) return false;
  if (steps < stepsMax) return true;
  world.fail('liveness', `no end after ${steps} steps`);
  return false;
}

/**
 * Runs a batch of simulation steps with the real clock and randomness trapped, then checks the
 * stores. Returns the number of steps.
 */
async function stretch(world: World, scenario: Scenario): Promise<number> {
  const disarm = armTripwires((name) => {
    world.fail('determinism', `simulated code used ${name}`);
  });
  try {
    let steps = 0;
    while (steps < sweepSteps && world.violation === undefined && !scenario.isOver) {
      steps += 1;
      if (!(await world.clock.step())) {
        world.fail('liveness', 'nothing waits for anything any more');
      }
    }
    sweep(world);
    return steps;
  } finally {
    disarm();
  }
}

function sweep(world: World): void {
  for (const { name, daemon } of world.serving) {
    const view = daemon?.manager?.view;
    if (view === undefined) continue;
    histories.get(world)?.checkServing(name, view);
    sweepStore(view, (invariant, detail) => {
      world.fail(invariant, detail);
    });
  }
}
