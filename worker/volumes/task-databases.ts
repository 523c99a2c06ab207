import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError, lastingRefusal, ShoalError } from '../../common/pure/errors.ts';
import { holdsNoData } from '../../common/pure/volumes/system-paths.ts';
import { utf8Length } from '../../common/pure/text/utf8.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import {
  newSeenDatabase,
  TaskState,
  type SeenDatabase,
  type TaskStatus,
} from '../../proto/gen/objects.ts';
import { MountType } from '../../proto/gen/specs.ts';
import type { LayerDatabases } from '../../proto/ports/container-probe.ts';
import type {
  DatabaseHost,
  HostVolume,
  SaveOutcome,
  VolumeHost,
} from '../../proto/ports/volume-host.ts';
import { deadlines } from '../deadlines.ts';
import { mounts, writesTo } from './users.ts';

/** The interval between two searches of a container doubles, because most programs open their database soon after they start. */
const search = { firstMs: 2000, maxMs: 600_000, pauseMs: 100 };
/** What fits into the node's description. */
const reported = { perTask: 4, all: 48, pathBytes: 160 };
/** A refused checkpoint is repeated sooner, unless someone has removed the container. */
const refusalShownMs = 30_000;

export interface TaskDatabasesParts {
  readonly host: DatabaseHost;
  readonly clock: Clock;
  readonly log: Log;
  readonly changed: () => void;
}

interface ContainerView {
  readonly taskId: string;
  readonly containerId: string;
  readonly state: 'created' | 'running' | 'exited';
  readonly pid: number;
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
}

/** Searches the layer of a container that does not run. */
type LayerSearch = (signal: AbortSignal) => Promise<LayerDatabases | undefined>;

interface Run {
  readonly container: ContainerView;
  /** Set if the container has stopped. It is searched once, for what it wrote after the last search. */
  readonly searchLayer: LayerSearch | undefined;
  readonly sinceMs: number;
  readonly held: Disposable | undefined;
  dueMs: number;
  seen: readonly SeenDatabase[];
}

/** Reports the databases in the tasks' containers, and saves what a container that has exited holds of a mounted one. */
export class TaskDatabases {
  readonly #parts: TaskDatabasesParts;
  readonly #runs = new Map<string, Run>();
  readonly #started = new Wakeup();
  #refusal: { readonly taskId: string; readonly text: string; readonly atMs: number } | undefined;

  constructor(parts: TaskDatabasesParts) {
    this.#parts = parts;
  }

  get seen(): readonly SeenDatabase[] {
    return [...this.#runs.values()].flatMap(({ seen }) => seen).slice(0, reported.all);
  }

  /** Names the first container that is kept for its log. */
  get warnings(): readonly string[] {
    const last = this.#refusal;
    return last && this.#parts.clock.nowMs() - last.atMs < refusalShownMs ? [last.text] : [];
  }

  /** Must succeed before an exit is reported or the container is removed, because successors, moves and backups wait for that. */
  async observe(
    assignment: Assignment,
    status: TaskStatus,
    container: ContainerView & { readonly searchLayer?: LayerSearch },
    signal: AbortSignal,
  ): Promise<void> {
    const { taskId, state, startedAtMs } = container;
    const last = this.#runs.get(taskId);
    // The container of a task that has ended may be older than its files, unless it has run until now.
    const isCurrent = state === 'running' || last?.container.state === 'running';
    if (status.state > TaskState.running && !isCurrent) return;
    if (last?.container.state === state && last.container.startedAtMs === startedAtMs) return;
    if (state === 'exited' && mayMountFile(assignment)) await this.checkpoint(container, signal);
    last?.held?.[Symbol.dispose]();
    const { host } = this.#parts;
    const held =
      state === 'running' && host.hold && mayMountFile(assignment)
        ? await host.hold(container.containerId, container.pid, signal)
        : undefined;
    const sinceMs = this.#parts.clock.nowMs();
    const searchLayer = state === 'exited' ? container.searchLayer : undefined;
    const dueMs = state === 'running' || searchLayer ? sinceMs + search.firstMs : Infinity;
    const seen = last?.seen ?? [];
    this.#runs.set(taskId, { container, searchLayer, held, sinceMs, dueMs, seen });
    if (dueMs < Infinity) this.#started.notify();
  }

  forget(taskId: string): void {
    if (this.#runs.get(taskId)?.seen.length) this.#parts.changed();
    this.#runs.get(taskId)?.held?.[Symbol.dispose]();
    this.#runs.delete(taskId);
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    try {
      for (;;) {
        let nextMs = clock.nowMs() + search.maxMs;
        for (const run of this.#runs.values()) {
          if (run.dueMs <= clock.nowMs()) await this.#search(run, signal);
          nextMs = Math.min(nextMs, run.dueMs);
        }
        const durationMs = Math.max(search.pauseMs, nextMs - clock.nowMs());
        await this.#started.waitUpTo({ clock, durationMs, signal });
        signal.throwIfAborted();
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      for (const { held } of this.#runs.values()) held?.[Symbol.dispose]();
    }
  }

  async #search(run: Run, signal: AbortSignal): Promise<void> {
    const { host, clock, changed } = this.#parts;
    const { taskId, pid } = run.container;
    const pauseMs = Math.min(clock.nowMs() - run.sinceMs, search.maxMs);
    run.dueMs = run.searchLayer ? Infinity : clock.nowMs() + pauseMs;
    const found = await (run.searchLayer?.(signal) ?? host.find(pid, signal)).catch(
      (error: unknown) => {
        if (signal.aborted || !isShoalError(error)) throw error;
        return run.seen;
      },
    );
    // A layer holds no mounted file, and its search may give up.
    const earlier = run.searchLayer ? run.seen : [];
    const known = [...earlier, ...(found === undefined || found === 'tooLarge' ? [] : found)];
    const seen = [...new Map(known.map((one) => [one.path, one])).values()]
      .filter(({ path }) => utf8Length(path) <= reported.pathBytes && !/\p{C}/u.test(path))
      .slice(0, reported.perTask)
      .map((one) => newSeenDatabase({ ...one, taskId }));
    if (JSON.stringify(seen) !== JSON.stringify(run.seen)) changed();
    run.seen = seen;
    await clock.sleep(search.pauseMs, signal);
  }

  /** @throws ShoalError while the container may hold commits, and must be kept */
  async checkpoint(
    { taskId, containerId, finishedAtMs }: ContainerView,
    signal: AbortSignal,
  ): Promise<void> {
    try {
      await this.#parts.host.checkpoint(containerId, finishedAtMs, signal);
      this.#parts.changed();
      if (this.#refusal?.taskId === taskId) this.#refusal = undefined;
    } catch (error) {
      if (isShoalError(error, 'engineRefused')) {
        const text = `cannot save SQLite's write-ahead log from a stopped container; "docker rm ${containerId.slice(0, 12)}" on the node gives up its commits: ${error.message}`;
        if (this.warnings.length === 0 || this.#refusal?.taskId === taskId)
          this.#refusal = { taskId, text, atMs: this.#parts.clock.nowMs() };
        throw new ShoalError('unavailable', text);
      }
      if (!isShoalError(error, 'notFound')) throw error;
      this.#parts.log.at('warn', "cannot reach a container's write-ahead log", { taskId, error });
    }
  }
}

export function mayMountFile({ spec }: Assignment): boolean {
  const { trees = [], mounts: all = [] } = spec?.container ?? {};
  const binds = all.filter(({ type, readOnly }) => type === MountType.bind && !readOnly);
  return (
    trees.some(({ writable }) => writable) ||
    binds.some(({ source }) => !holdsNoData(source, false))
  );
}

/** Says which commits a copy of the volume would lack, because they lie in a running container. */
export async function pendingCommits(
  host: VolumeHost,
  volume: HostVolume,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (host.databases === undefined) return undefined;
  for (const user of await host.users(signal)) {
    if (!user.isRunning || !mounts(user, volume.name)) continue;
    const wal = await host.databases.pendingWal(user.containerId, volume, signal);
    if (wal !== undefined)
      return `a live copy of ${volume.name} lacks the commits that SQLite keeps in ${wal}, inside the container ${user.containerName}`;
  }
  return undefined;
}

/** @throws ShoalError if there are `pendingCommits` */
export async function requireCommits(
  host: VolumeHost,
  volume: HostVolume,
  signal: AbortSignal,
): Promise<void> {
  const lack = await pendingCommits(host, volume, signal);
  if (lack !== undefined) throw lastingRefusal(`${lack}: stop the service first, which saves them`);
}

/** Has the servers that keep the volume's data in memory save it. No failure of a server prevents the copy. Undefined if it finds no server. */
export async function saveMemory(
  { copies: { host }, clock }: { copies: { host: VolumeHost }; clock: Clock },
  name: string,
  signal: AbortSignal,
  {
    durationMs = deadlines.memorySaveMs,
    isDryRun = false,
  }: { durationMs?: number; isDryRun?: boolean } = {},
): Promise<SaveOutcome | undefined> {
  if (host.databases?.save === undefined) return undefined;
  const users = (await host.users(signal)).filter((one) => one.isRunning && writesTo(one, name));
  const late = `it did not save within ${durationMs / 1000} s`;
  const limit = { clock, durationMs, signal, error: () => new ShoalError('timeout', late) };
  const saves = users.map(({ containerId, containerName }) =>
    withDeadline(limit, async (timed): Promise<SaveOutcome | undefined> => {
      const outcome = await host.databases
        ?.save?.(containerId, name, timed, isDryRun)
        .catch((cause: unknown) => {
          if (timed.aborted) return { why: late };
          const message = `cannot search container ${containerName} for a server that has to save`;
          throw new ShoalError('unavailable', message, { cause });
        });
      return outcome?.why && timed.aborted ? { why: late } : outcome;
    }),
  );
  const results = await Promise.all(saves);
  signal.throwIfAborted();
  if (users.length === 0) return { why: '' };
  const failed = results.filter((one) => one?.why);
  // One server that a stop would not save rules the stop out.
  return failed.find((one) => one?.stopObstacle !== '') ?? failed[0] ?? results.find(Boolean);
}
