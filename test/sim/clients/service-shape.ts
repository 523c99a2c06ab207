import type { Random } from '../../../common/pure/random.ts';
import { badImages, goodImages } from '../machines/images.ts';
import { oneOf } from '../runner/options.ts';

/** A service's update or rollback settings, with the values of the Docker API. */
export interface Rollout {
  readonly parallelism: number;
  readonly delayMs: number;
  readonly monitorMs: number;
  readonly action: 'pause' | 'continue' | 'rollback';
  readonly ratio: number;
  readonly order: 'stop-first' | 'start-first';
}

export interface RestartRule {
  readonly condition: 'none' | 'on-failure' | 'any';
  readonly delayMs: number;
  /** The maximum number of restart attempts; 0 means unlimited. */
  readonly attempts: number;
  /** The window in which restart attempts are counted, in milliseconds; 0 means unbounded. */
  readonly windowMs: number;
}

/**
 * The service settings that a simulated user requests. Two values with equal JSON describe the same
 * spec.
 */
export interface ServiceShape {
  readonly mode: 'replicated' | 'global';
  /** The number of replicas; 0 for a global service. */
  readonly replicas: number;
  readonly image: string;
  /**
   * A counter in the container's environment. Changing it forces an update to replace the tasks.
   */
  readonly generation: number;
  /** The service's published port; 0 if it publishes none. */
  readonly port: number;
  readonly isPlaceable: boolean;
  /** Memory that each task reserves, GiB. */
  readonly reservedGib: number;
  readonly restart: RestartRule;
  readonly update: Rollout;
  readonly rollback: Rollout;
}

const firstPort = 8000;
const ports = 6;
/** The minimum restart delay of a crash-looping task, in milliseconds. */
const failingDelayMs = 1000;

export function drawShape(random: Random, replicasMax: number): ServiceShape {
  const isGlobal = random.below(4) === 0;
  return unhurried({
    mode: isGlobal ? 'global' : 'replicated',
    replicas: isGlobal ? 0 : random.below(replicasMax + 1),
    image: drawImage(random),
    generation: 0,
    port: drawPort(random),
    isPlaceable: random.below(10) > 0,
    reservedGib: oneOf(random, [0, 0, 0, 1, 3]),
    restart: drawRestart(random),
    update: drawRollout(random, ['pause', 'continue', 'rollback']),
    rollback: drawRollout(random, ['pause', 'continue']),
  });
}

/**
 * Gives crash-looping services a restart delay. Without one, a simulated minute takes hours to run.
 */
function unhurried(shape: ServiceShape): ServiceShape {
  if (!badImages.includes(shape.image)) return shape;
  const delayMs = Math.max(failingDelayMs, shape.restart.delayMs);
  return { ...shape, restart: { ...shape.restart, delayMs } };
}

/** Draws a typical user change: usually a new image version, sometimes new settings, or both. */
export function drawChange(
  random: Random,
  before: ServiceShape,
  replicasMax: number,
): Partial<ServiceShape> {
  const generation = before.generation + 1;
  const kinds: readonly (() => Partial<ServiceShape>)[] = [
    () => ({ generation }),
    () => ({ image: drawImage(random), generation }),
    () => ({ image: oneOf(random, badImages), generation }),
    () => ({ image: oneOf(random, badImages), update: drawRollout(random, ['rollback']) }),
    () => ({ generation, update: drawRollout(random, ['pause', 'continue', 'rollback']) }),
    () => ({ update: drawRollout(random, ['pause', 'continue', 'rollback']) }),
    () => ({ rollback: drawRollout(random, ['pause', 'continue']) }),
    () => ({ restart: drawRestart(random) }),
    () => ({ port: drawPort(random) }),
    () => ({ reservedGib: oneOf(random, [0, 1, 3]), generation }),
    () => ({ generation, ...scaled(random, before, replicasMax) }),
  ];
  const change = oneOf(random, kinds)();
  const { restart } = unhurried({ ...before, ...change });
  return restart === before.restart ? change : { ...change, restart };
}

export function scaled(
  random: Random,
  before: ServiceShape,
  replicasMax: number,
): Partial<ServiceShape> {
  return before.mode === 'global' ? {} : { replicas: random.below(replicasMax + 1) };
}

function drawImage(random: Random): string {
  return oneOf(random, random.below(6) === 0 ? badImages : goodImages);
}

function drawPort(random: Random): number {
  return random.below(3) === 0 ? 0 : firstPort + random.below(ports);
}

function drawRestart(random: Random): RestartRule {
  return {
    condition: oneOf(random, ['any', 'any', 'any', 'on-failure', 'none']),
    delayMs: oneOf(random, [0, 500, 2000, 5000]),
    attempts: oneOf(random, [0, 0, 0, 1, 3]),
    windowMs: oneOf(random, [0, 0, 10_000]),
  };
}

function drawRollout(random: Random, actions: readonly Rollout['action'][]): Rollout {
  return {
    parallelism: oneOf(random, [0, 1, 1, 2, 3]),
    delayMs: oneOf(random, [0, 0, 500, 3000]),
    monitorMs: oneOf(random, [500, 2000, 5000]),
    action: oneOf(random, actions),
    ratio: oneOf(random, [0, 0, 0.3, 1]),
    order: oneOf(random, ['stop-first', 'start-first']),
  };
}
