import { basename } from 'node:path';

import type { EngineCall } from '../../../common/platform/engine/transport.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { BackupContainers } from '../../../worker/backups/port.ts';
import {
  EngineBackupContainers,
  type PauseHost,
} from '../../../worker/backups/platform/backup-containers.ts';
import type {
  PausedContainer,
  PauseWatchdog,
} from '../../../worker/backups/platform/pause-watchdog.ts';
import type { Freezer } from '../../../worker/backups/platform/cgroup-freezer.ts';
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
    freezerOf: (id) => freezerOf(node, id),
    startPauseWatchdog: async (_, limitMs, all) => watchdog(node, life, clock, limitMs, all),
  };
  const request = async ({ path, limitMs, accept }: EngineCall, signal: AbortSignal) => {
    const [id, verb] = path.split('/').slice(2);
    if (verb === 'json') return { text: '' };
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

function freezerOf({ engine }: Machine, id: string): Freezer {
  const paused = () => engine.containers().find((one) => one.id === id && one.isPaused);
  return {
    state: () => (paused() ? (paused().cgroup ?? 'frozen') : 'thawed'),
    set: (isFrozen) => {
      paused()?.stuck?.resolve();
      Object.assign(paused() ?? {}, { cgroup: isFrozen ? 'frozen' : 'thawed', stuck: undefined });
    },
  };
}

/** A model of the process of `pause-watchdog.ts`. */
function watchdog(
  node: Machine,
  life: Incarnation,
  clock: SimClock,
  limitMs: number,
  containers: readonly PausedContainer[],
): PauseWatchdog {
  const { boots, engine, volumes } = node;
  let isDismissed = false;
  const isAlive = (): boolean => !isDismissed && node.boots === boots;
  const unpause = async ({ id, freezer }: PausedContainer, graceMs: number): Promise<string> => {
    const cancel = clock.schedule(graceMs, () => freezer?.set(false));
    const failure = await engine
      .setPaused(id, false, 30_000, never)
      .catch((error: unknown) => error);
    cancel();
    freezer?.set(false);
    if (isShoalError(failure) && failure.message.includes('container not paused')) return 'refused';
    return isShoalError(failure, 'engineUnavailable') ? '' : 'resumed';
  };
  const resume = async (one: PausedContainer): Promise<number> => {
    for (let round = 1, clean = 0; round < 600; round += 1) {
      await node.processes.pass();
      if (!isAlive()) break;
      let answer = await unpause(one, 500);
      if (answer === 'refused') {
        one.freezer?.set(true);
        answer = await unpause(one, Math.min(round * 2000, 10_000));
      }
      if (answer === 'resumed' && (clean += 1) === 2) {
        volumes.pauseMarkers.delete(one.marker);
        return 0;
      }
      await clock.sleep(1000, never);
    }
    return 1;
  };
  const { promise: due, resolve: trigger } = Promise.withResolvers<void>();
  const cancels = [clock.schedule(limitMs, trigger), life.onEnd(trigger)];
  const closed = due.then(async () => {
    for (const cancel of cancels) cancel();
    return Math.max(...(await Promise.all(containers.map(resume))));
  });
  const dismiss = (): void => {
    isDismissed = true;
    trigger();
  };
  return { dismiss, closed: life.hold(closed) };
}
