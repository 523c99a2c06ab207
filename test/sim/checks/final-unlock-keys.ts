import type { World } from '../world.ts';

/**
 * Checks invariant K4 after convergence: every manager has encrypted its keys with the cluster's
 * current unlock key.
 */
export function findOldUnlockKeys(world: World): readonly string[] {
  const key = world.manager?.view.authority()?.keys.unlockKey;
  return world.serving
    .filter(({ daemon }) => (daemon?.identity?.unlockKey ?? '') !== key)
    .map(({ name }) => `${name} has an old unlock key`);
}
