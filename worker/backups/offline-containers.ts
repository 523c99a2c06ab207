import type { Clock } from '../../common/ports/clock.ts';
import type {
  ContainerCreateBody,
  ContainerDetails,
  EngineApi,
  MountBody,
} from '../../common/ports/engine-api.ts';
import { refused } from '../../common/pure/errors.ts';
import { decodeUtf8 } from '../../common/pure/text/utf8.ts';
import { containerPathOf } from '../../common/pure/volumes/image-volumes.ts';
import { errorOf, unlessCode } from '../../common/run/failures.ts';
import type { OfflineService } from '../../proto/gen/backups.ts';
import { deadlines } from '../deadlines.ts';
import { retryCall } from '../volumes/retrying-host.ts';
import type { ContainerSpec } from '../../proto/gen/specs.ts';

const label = 'shoal.offline';
/** A server may also end through its stop signal's default action. */
const cleanExitCodes: ReadonlySet<number> = new Set([0, 130, 143]);
const output = { lines: 5, charsMax: 300 };

export interface OfflineParts {
  readonly engine: EngineApi;
  readonly clock: Clock;
  /** Gets the service's image and files onto the node. Disposing of the result removes the secrets. */
  readonly prepareOffline: (
    service: OfflineService,
    signal: AbortSignal,
  ) => Promise<AsyncDisposable & { readonly body: ContainerCreateBody }>;
}

export interface OfflineRun {
  /** Its spec has the command and the arguments. */
  readonly service: OfflineService;
  /** The node's directories, by their path in the container. An empty one first gets the image's files and owner, as a new volume does. */
  readonly directories: ReadonlyMap<string, string>;
  /** Paths in the container that appear empty. */
  readonly hidden: readonly string[];
  /** Further variables, as `NAME=value`. */
  readonly env: readonly string[];
  /** A directory is a volume's own, so the container is stopped before it is removed, and no task may start beside it. */
  readonly isOnLiveData?: boolean;
}

export interface OfflineContainer {
  readonly id: string;
  /** Undefined while the container runs. */
  readonly ending: () => Promise<{ readonly code: number; readonly output: string } | undefined>;
  /** @throws ShoalError `failedPrecondition` unless the container has ended cleanly */
  readonly stop: () => Promise<void>;
}

/** Runs the image of a service without a network on staged directories, while the service's task continues. */
export class OfflineContainers {
  readonly #parts: OfflineParts;
  /** The names of the containers that are in use. */
  readonly #names = new Set<string>();
  /** No container is left from an earlier daemon or a failed removal. */
  #isSwept = false;

  constructor(parts: OfflineParts) {
    this.#parts = parts;
  }

  /** Starts a container, and removes it once `work` has ended. */
  async run(
    run: OfflineRun,
    signal: AbortSignal,
    work: (container: OfflineContainer) => Promise<void>,
  ): Promise<void> {
    const { engine, clock, prepareOffline } = this.#parts;
    const name = `shoal-offline-${run.service.assignment?.taskId ?? ''}`;
    await using prepared = await retryCall(clock, () => prepareOffline(run.service, signal));
    this.#names.add(name);
    try {
      const { Id: id } = await retryCall(clock, async () => {
        await this.#remove(name, run.isOnLiveData === true, signal);
        return await engine.createContainer(name, bodyOf(prepared.body, run), signal);
      });
      // A start whose response was lost must not run the command a second time.
      await retryCall(clock, async () => {
        if ((await this.#state(id, signal)).Status === 'created')
          await engine.startContainer(id, signal);
      });
      await work({
        id,
        ending: () => this.#ending(id, signal),
        stop: () => this.#stop(id, signal),
      });
    } finally {
      // Also after a cancellation. `removeLeftovers` tries again.
      const removal = this.#remove(name, run.isOnLiveData === true, new AbortController().signal);
      if (await errorOf(removal)) this.#isSwept = false;
      this.#names.delete(name);
    }
  }

  /** Removes the containers of an earlier daemon. */
  async removeLeftovers(signal: AbortSignal): Promise<void> {
    for (const { id, isOnLiveData } of await this.#leftovers(signal))
      await this.#remove(id, isOnLiveData, signal);
    this.#isSwept = true;
  }

  /** True if a container of an earlier daemon may still run a server on a volume. */
  async hasLiveLeftover(signal: AbortSignal): Promise<boolean> {
    return !this.#isSwept && (await this.#leftovers(signal)).some((one) => one.isOnLiveData);
  }

  async #leftovers(signal: AbortSignal): Promise<readonly { id: string; isOnLiveData: boolean }[]> {
    return (await this.#parts.engine.listContainers({ label: [label] }, signal))
      .filter(({ Names }) => !Names.some((name) => this.#names.has(name.slice(1))))
      .map(({ Id, Labels }) => ({ id: Id, isOnLiveData: Labels[label] === 'live' }));
  }

  async #state(id: string, signal: AbortSignal): Promise<ContainerDetails['State']> {
    const { engine, clock } = this.#parts;
    return (await retryCall(clock, () => engine.inspectContainer(id, signal))).State;
  }

  async #ending(id: string, signal: AbortSignal): ReturnType<OfflineContainer['ending']> {
    const { engine } = this.#parts;
    const state = await this.#state(id, signal);
    if (state.Status === 'running') return undefined;
    const options = { stdout: true, stderr: true, follow: false, since: '', tty: false };
    const logs = await engine.containerLogs(id, { ...options, tail: output.lines }, signal);
    const lines = (await Array.fromAsync(logs)).flat().map(({ text }) => decodeUtf8(text));
    const text = lines.join(' ').replaceAll(/[\p{Cc}\s]+/gu, ' ');
    return { code: state.ExitCode, output: text.trim().slice(-output.charsMax) };
  }

  async #stop(id: string, signal: AbortSignal): Promise<void> {
    const { engine, clock } = this.#parts;
    await retryCall(clock, () => engine.stopContainer(id, deadlines.offlineStopMs / 1000, signal));
    const { ExitCode: code } = await this.#state(id, signal);
    if (!cleanExitCodes.has(code))
      throw refused(`the temporary server did not stop cleanly, but exited with code ${code}`);
  }

  async #remove(container: string, stopsFirst: boolean, signal: AbortSignal): Promise<void> {
    const { engine, clock } = this.#parts;
    const seconds = deadlines.offlineStopMs / 1000;
    const options = { force: true, volumes: true };
    await retryCall(clock, async () => {
      if (stopsFirst)
        await unlessCode('notFound', engine.stopContainer(container, seconds, signal));
      await unlessCode('notFound', engine.removeContainer(container, options, signal));
    });
  }
}

export function withContainer(
  service: OfflineService,
  fields: Partial<ContainerSpec>,
): OfflineService {
  const { assignment } = service;
  const { spec } = assignment ?? {};
  if (!assignment || !spec?.container) return service;
  const container = { ...spec.container, ...fields };
  return { ...service, assignment: { ...assignment, spec: { ...spec, container } } };
}

/** The container has none of the task's labels, so neither the agent nor a proxy takes it for a task. */
function bodyOf(task: ContainerCreateBody, run: OfflineRun): ContainerCreateBody {
  const isShown = ([path]: readonly [string, MountBody]): boolean =>
    !run.hidden.some((hidden) => path.startsWith(`${hidden}/`));
  // A later mount wins its path.
  const all: readonly MountBody[] = [
    ...(task.HostConfig?.Mounts ?? []),
    ...run.hidden.map((Target) => ({ Type: 'tmpfs' as const, Target })),
    ...[...run.directories].map(([Target, device]) => {
      const DriverConfig = { Name: 'local', Options: { type: 'none', o: 'bind', device } };
      const VolumeOptions = { DriverConfig, NoCopy: numericUser(task.User) !== undefined };
      return { Type: 'volume' as const, Target, VolumeOptions };
    }),
  ];
  const byPath = new Map(all.map((mount) => [containerPathOf(mount.Target), mount]));
  return {
    ...task,
    Env: [...(task.Env ?? []), ...run.env],
    Labels: { [label]: run.isOnLiveData ? 'live' : 'true' },
    Tty: false,
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      ...task.HostConfig,
      NetworkMode: 'none',
      LogConfig: { Type: 'local', Config: {} },
      Mounts: [...byPath].filter(isShown).map(([, mount]) => mount),
    },
  };
}

/** The ids of a `user` such as `1000:1000`, unless that is root. The caller gives the directories to such a user, whom the image may not know. */
export function numericUser(user = ''): { readonly uid: number; readonly gid: number } | undefined {
  const [, uid, gid = '0'] = /^([1-9]\d*)(?::(\d+))?$/.exec(user) ?? [];
  return uid === undefined ? undefined : { uid: Number(uid), gid: Number(gid) };
}
