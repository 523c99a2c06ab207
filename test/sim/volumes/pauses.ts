import { basename } from 'node:path';

import type { EngineCall } from '../../../common/platform/engine/transport.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { BackupContainers } from '../../../worker/volumes/backup/port.ts';
import {
  EngineBackupContainers,
  type PauseHost,
} from '../../../worker/volumes/platform/backup/backup-containers.ts';
import type { PauseWatchdog } from '../../../worker/volumes/platform/backup/pause-watchdog.ts';
import type { Incarnation } from '../machines/incarnation.ts';
import type { Machine } from '../machines/machine.ts';
import { override } from '../planted/override.ts';
import type { SimClock } from '../runner/sim-clock.ts';

const never = new AbortController().signal;

/** The product's own pauses, over the node's engine. */
export function enginePauses(node: Machine, life: Incarnation, clock: SimClock): BackupContainers {
  const markers = node.volumes.pauseMarkers;
  const onDisk = <T>(action: () => T): Promise<T> => life.hold(node.storage.pass()).then(action);
  const host: PauseHost = {
    mkdir: async () => undefined,
    readdir: () => onDisk(() => [...markers].map((path) => basename(path))),
    writeFile: (path) => onDisk(() => void markers.add(path)),
    rm: (path) => onDisk(() => void markers.delete(path)),
    startPauseWatchdog: async (_, limitMs, paths) => watchdog(node, life, clock, limitMs, paths),
  };
  const request = async ({ path, limitMs, accept }: EngineCall, signal: AbortSignal) => {
    const [id, verb] = path.split('/').slice(2);
    await life
      .hold(node.engine.setPaused(id, verb === 'pause', limitMs, signal))
      .catch((error: unknown) => {
        if (!isShoalError(error) || !accept.includes(error.fields.statusCode)) throw error;
      });
    return { text: '' };
  };
  const options = { transport: { request }, socketPath: '', markerDirectory: '/paused' };
  return override(new EngineBackupContainers(options, host), { wasMounted: async () => false });
}

/** A model of the process of `pause-watchdog.ts`, which takes any response for a thaw. */
function watchdog(
  node: Machine,
  life: Incarnation,
  clock: SimClock,
  limitMs: number,
  markers: readonly string[],
): PauseWatchdog {
  const { boots, engine, volumes } = node;
  let isDismissed = false;
  const isAlive = (): boolean => !isDismissed && node.boots === boots;
  const resume = (marker: string): Promise<boolean> =>
    engine.setPaused(basename(marker), false, 10_000, never).then(
      () => true,
      (error: unknown) => !isShoalError(error, 'engineUnavailable'),
    );
  const { promise: due, resolve: trigger } = Promise.withResolvers<void>();
  const cancels = [clock.schedule(limitMs, trigger), life.onEnd(trigger)];
  void due.then(async () => {
    for (const cancel of cancels) cancel();
    for (let round = 0, clean = 0; round < 600 && clean < 2; round += 1) {
      await node.processes.pass();
      if (!isAlive()) return;
      if ((await Promise.all(markers.map(resume))).every(Boolean)) clean += 1;
      if (clean < 2) await clock.sleep(1000, never);
      else for (const marker of markers) volumes.pauseMarkers.delete(marker);
    }
  });
  const dismiss = (): void => {
    isDismissed = true;
    trigger();
  };
  return { dismiss, trigger };
}
