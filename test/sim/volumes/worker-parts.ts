import type { Clock } from '../../../common/ports/clock.ts';
import type { VolumeHost } from '../../../proto/ports/volume-host.ts';
import type { Random } from '../../../common/pure/random.ts';
import type { WorkerParts } from '../../../worker/worker.ts';
import type { Incarnation } from '../machines/incarnation.ts';
import type { Machine } from '../machines/machine.ts';
import type { SimOptions } from '../runner/options.ts';
import { override } from '../planted/override.ts';
import {
  RestoreFiles,
  simChecker,
  simContainers,
  simRepository,
  simShadows,
  type BackupStorage,
  type RepositoryParts,
} from './backups.ts';
import { SimCopier } from './copier.ts';
import { enginePauses } from './pauses.ts';
import type { SimClock } from '../runner/sim-clock.ts';
import { simPostgres } from './postgres.ts';

/** The longest time that restic takes for a tree, in virtual milliseconds. */
const resticMsMax = 1000;

export interface VolumeParts {
  readonly node: Machine;
  readonly options: SimOptions;
  readonly clock: SimClock;
  readonly random: Random;
  readonly backupStorage: BackupStorage;
}

/** What a worker needs for volumes. Other runs leave it out, because it costs steps. Every worker serves calls. */
export function volumeParts(
  parts: VolumeParts,
  { life, clock }: { readonly life: Incarnation; readonly clock: Clock },
): Partial<WorkerParts> {
  const { node, options, random, backupStorage: storage } = parts;
  if (options.volumeClients + options.composeSteps === 0) return { callHandlers: [] };
  const latency = random.fork('volumes');
  const { signal } = new AbortController();
  const delay = async (): Promise<void> => {
    await clock.sleep(latency.unit() * (options.diskMs + node.diskSlowMs), signal);
    if (node.storage.isPaused) await life.hold(node.storage.pass());
  };
  const watch: VolumeHost['watch'] = (changed, inner) =>
    node.volumes.watch(() => void life.pass().then(changed), inner);
  const work = (inner = signal): Promise<void> => clock.sleep(latency.unit() * resticMsMax, inner);
  const files = new RestoreFiles(node.volumes, work);
  const stamp: RepositoryParts['stamp'] = () => ({
    id: latency.u32().toString(16).padStart(8, '0'),
    timeMs: clock.wallMs(),
    hostname: node.name,
  });
  const { fillEmpty, output, ...postgres } = simPostgres(node, files, clock);
  const restic = { storage, copies: node.volumes, files, stamp, work };
  return {
    callHandlers: [],
    containerProbe:
      node.containerProbe &&
      override(held(node.containerProbe, life, delay), {
        locate: (id, pid) => node.containerProbe.locate(id, pid),
      }),
    ...(options.faults.includes('diskFills') && {
      imageStore: node.space.imageStore(life),
      walkDirectory: () => delay().then(() => new Map()),
    }),
    volumeHost: override(held(override<VolumeHost>(node.volumes, { watch }), life, delay), {
      databases: node.volumes.databases && held(node.volumes.databases, life, () => life.pass()),
    }),
    volumeCopier: new SimCopier(node.volumes, clock, random.fork('copier')),
    backupPorts: {
      repository: ({ location }) => held(simRepository(restic, location), life, delay),
      checker: ({ location }) => held(simChecker(storage, location), life, delay),
      ...postgres,
      clearScratch: async () => undefined,
      storageHostOf: async () => '',
      containers: options.faults.includes('unpauseHangs')
        ? override(enginePauses(node, life, parts.clock), { output })
        : { ...simContainers(node.engine, life), output },
      shadows: simShadows(restic, delay),
      files: held(Object.assign(files, { fillEmpty }), life, delay),
    },
  };
}

/** Wraps a port whose methods are all asynchronous for one process. Each call takes effect after `delay`. */
function held<Port extends object>(
  port: Port,
  life: Incarnation,
  delay: () => Promise<void>,
): Port {
  return new Proxy(port, {
    get: (target, name) =>
      Reflect.get(target, name) === undefined
        ? undefined
        : async (...args: unknown[]): Promise<unknown> => {
            await delay();
            const method = Reflect.get(target, name) as (...all: unknown[]) => Promise<unknown>;
            return await life.hold(method.apply(target, args));
          },
  });
}
