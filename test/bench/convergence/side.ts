import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineClient } from '../../../common/platform/engine/client.ts';

/** One contender of the benchmark: it starts `count` containers, replaces them and removes them. */
export interface Side {
  readonly name: string;
  /** Starts `count` containers and resolves when all of them run. */
  create(count: number): Promise<void>;
  /**
   * Replaces each container by one with another environment, stop-first and `updateParallelism` at
   * a time. Resolves when all new containers run.
   */
  update(): Promise<void>;
  /** Stops and removes all containers. Resolves when the engine has none left. */
  remove(): Promise<void>;
}

/** Replicas that a rolling update replaces at one time. */
export const updateParallelism = 8;
export const targetPort = 80;
export const subnet = { base: '10.77.0', prefix: 24 };

const lookMs = 50;

/**
 * Resolves when the engine has no container with `label`. Every contender is polled in this way,
 * because polling loads the engine.
 */
export async function untilGone(
  engine: EngineClient,
  label: string,
  signal: AbortSignal,
): Promise<void> {
  while ((await engine.listContainers({ label: [label] }, signal)).length > 0)
    await sleep(lookMs, undefined, { signal });
}
