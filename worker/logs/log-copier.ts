import type { Clock } from '../../common/ports/clock.ts';
import type { Compression } from '../../common/ports/compression.ts';
import type { DiskRoom } from '../../common/ports/disk-room.ts';
import type { ContainerDetails, EngineApi } from '../../common/ports/engine-api.ts';
import type { Log } from '../../common/ports/log.ts';
import { excessOf } from '../../common/pure/host/disk-amount.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import { taskLabels } from '../../common/pure/docker/task-labels.ts';
import { errorOf, orUndefined, unlessCode } from '../../common/run/failures.ts';
import { Semaphore } from '../../common/run/semaphore.ts';
import { SingleFlight } from '../../common/run/single-flight.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import { newKeptLog, newLogSegment, type KeptLog, type LogSegment } from '../../proto/gen/logs.ts';
import { stackNamespaceLabel } from '../../proto/http/release-request.ts';
import type { LogArchive } from './log-archive.ts';
import { lineOverheadBytes, rotationBytes } from './rotated-start.ts';
import { segmentBytes, SegmentText } from './segment.ts';
import type { LogKeeper, Urgency } from '../../common/ports/log-keeper.ts';

/** Other drivers send the log away, and the engine has at most a cache of it. */
const localDrivers: ReadonlySet<string> = new Set(['json-file', 'local', 'journald']);
/** What is kept while a task waits for the removal. */
const hurriedLines = 20_000;
/** A log without rotation can be far larger than the bound. No more lines are read than would fit at this compressed size. */
const lineBytesMin = 16;
/** A first line that comes this soon after the container's start has not followed a rotation. */
const startMs = 2000;
/** An engine that keeps breaking a log off must not prevent the removal. */
const attemptsMax = 3;
const rememberedMax = 1000;
const urgencies: readonly Urgency[] = ['background', 'awaited', 'hurried'];

type Try = { urgency: Urgency; readonly overtaken: AbortController };

export interface LogCopierParts {
  readonly archive: LogArchive;
  readonly engine: Pick<EngineApi, 'containerLogs' | 'inspectContainer'>;
  readonly compression: Compression;
  readonly room: Pick<DiskRoom, 'spare'>;
  readonly assignments: () => ReadonlyMap<string, Assignment>;
  /** The worker's directory. */
  readonly directory: string;
  readonly clock: Clock;
  readonly log: Log;
}

/** Where segments go, and how many have. */
interface Destination {
  /** Begins the names of the files. */
  readonly id: string;
  readonly log: KeptLog;
  readonly keepMs: number;
  readonly maxBytes: number;
  segments: number;
}

/** One container's log on its way into the archive. */
interface Copy extends Destination {
  readonly container: ContainerDetails;
  readonly tail: number | undefined;
  /** The time up to which the lines are stored. */
  storedMs?: number;
}

/** What the kept log of a task says about it, without the times of its lines. */
export function keptLogOf(assignment: Assignment): KeptLog {
  const { taskId, serviceId, serviceName, slot, specVersion, keepsLogs, spec } = assignment;
  const { createdAtMs = 0, releasedAtMs = 0 } = keepsLogs ?? {};
  const names = { taskId, serviceId, serviceName, slot, specVersion, createdAtMs, releasedAtMs };
  const stack = assignment.serviceLabels.get(stackNamespaceLabel) ?? '';
  return newKeptLog({ ...names, stack, tty: spec?.container?.tty === true });
}

/** Copies the logs of containers that are about to be removed. A container outlasts its copy, so a copy that a crash interrupts is repeated. */
export class LogCopier implements LogKeeper {
  readonly #parts: LogCopierParts;
  readonly #copies = new SingleFlight<void>();
  readonly #tries = new Map<string, Try>();
  readonly #turns: Semaphore;
  /** The attempts that are left for the latest containers. One whose removal is repeated has none. */
  readonly #attempts = new Map<string, number>();

  constructor(parts: LogCopierParts) {
    this.#parts = parts;
    this.#turns = new Semaphore({ clock: parts.clock, width: 1, permitMs: 60_000 });
  }

  async keep(containerId: string, urgency: Urgency, signal: AbortSignal): Promise<void> {
    const current = this.#tries.get(containerId);
    if (current && urgencies.indexOf(urgency) > urgencies.indexOf(current.urgency)) {
      current.urgency = urgency;
      current.overtaken.abort(new ShoalError('cancelled', 'a more urgent copy takes over'));
    }
    await this.#copies.run(
      containerId,
      (shared) => this.#try(containerId, urgency, shared),
      signal,
    );
  }

  /** Begins again whenever a more urgent caller joins. */
  async #try(containerId: string, urgency: Urgency, shared: AbortSignal): Promise<void> {
    const own = { urgency, overtaken: new AbortController() };
    this.#tries.set(containerId, own);
    try {
      return await this.#keep(containerId, own, AbortSignal.any([shared, own.overtaken.signal]));
    } catch (error) {
      if (shared.aborted || !own.overtaken.signal.aborted) throw error;
      return await this.#try(containerId, own.urgency, shared);
    } finally {
      if (this.#tries.get(containerId) === own) this.#tries.delete(containerId);
    }
  }

  async #keep(containerId: string, own: Try, signal: AbortSignal): Promise<void> {
    const { engine, assignments, archive } = this.#parts;
    const { urgency } = own;
    const container = await unlessCode('notFound', engine.inspectContainer(containerId, signal));
    const assignment = assignments().get(container?.Labels[taskLabels.taskId] ?? '');
    if (!container || !assignment?.keepsLogs?.keepMs || this.#attempts.get(runOf(container)) === 0)
      return;
    const log = keptLogOf(assignment);
    if (container.LogConfig?.Type === 'none' || archive.isPurged(log)) return;
    const { keepsLogs } = assignment;
    const most =
      rotationBytes(container) === undefined
        ? Math.ceil(keepsLogs.maxBytes / lineBytesMin)
        : undefined;
    const tail = urgency === 'hurried' ? hurriedLines : most;
    const copy = { ...keepsLogs, id: container.Id, container, log, tail, segments: 0 };
    const turn =
      urgency === 'hurried' ? undefined : await this.#turns.take(signal, urgency === 'awaited');
    // An `awaited` caller gains nothing by interrupting a copy that has its permit.
    if (own.urgency === 'background') own.urgency = 'awaited';
    await this.#copyOrGiveUp(copy, signal).finally(() => turn?.end());
  }

  async noteVanished(taskId: string, endMs: number): Promise<void> {
    const assignment = this.#parts.assignments().get(taskId);
    const segments = await orUndefined(this.#parts.archive.segments(taskId));
    if (!assignment?.keepsLogs?.keepMs || segments?.length) return;
    const copy = { ...assignment.keepsLogs, id: taskId, log: keptLogOf(assignment), segments: 0 };
    const loss = 'another program has removed the container';
    await errorOf(this.#addLoss(copy, loss, copy.createdAtMs, endMs));
  }

  async #copyOrGiveUp(copy: Copy, signal: AbortSignal): Promise<void> {
    const { container, log } = copy;
    const error = await errorOf(this.#copy(copy, signal), signal);
    const left = (this.#attempts.get(runOf(container)) ?? attemptsMax) - 1;
    const isRepeated = isShoalError(error, 'engineUnavailable') && left > 0;
    this.#attempts.set(runOf(container), isRepeated ? left : 0);
    if (this.#attempts.size > rememberedMax)
      this.#attempts.delete(this.#attempts.keys().next().value ?? '');
    if (error === undefined) return;
    if (isRepeated) throw error;
    this.#parts.log.at('warn', "cannot keep a task's log", { taskId: log.taskId, error });
    const isFull = error.code === 'diskFull' || error.code === 'limitExceeded';
    const loss = isFull ? 'the disk was full' : 'the node could not copy them; see its log';
    const endMs = parseRfc3339(container.State.FinishedAt) ?? 0;
    await errorOf(this.#addLoss(copy, loss, copy.storedMs ?? log.createdAtMs, endMs));
  }

  async #copy(copy: Copy, signal: AbortSignal): Promise<void> {
    const { engine, archive } = this.#parts;
    const { container, log, tail } = copy;
    const driver = container.LogConfig?.Type ?? '';
    if (!localDrivers.has(driver)) {
      const endMs = parseRfc3339(container.State.FinishedAt) ?? 0;
      await this.#addLoss(copy, `the log driver ${driver} has them`, log.createdAtMs, endMs);
      return;
    }
    const all = { stdout: true, stderr: true, follow: false, since: '', tail, tty: log.tty };
    const batches = await unlessCode('notFound', engine.containerLogs(container.Id, all, signal));
    if (batches === undefined) return;
    await archive.discard(container.Id);
    let text = new SegmentText();
    let count = 0;
    let engineBytes = 0;
    let first = '';
    try {
      for await (const lines of batches) {
        if (archive.isPurged(log)) return;
        for (const line of lines) {
          text.add(line);
          engineBytes += line.text.length + lineOverheadBytes;
          // The engine's `tail` counts each piece of a long line.
          count += Math.ceil(line.text.length / limits.engineLogCutBytes) || 1;
        }
        first ||= text.first;
        if (text.bytes < segmentBytes) continue;
        const full = text;
        text = new SegmentText();
        await this.#addText(copy, full);
      }
    } finally {
      // The lines before a damaged one are kept too. An empty segment shows that the task wrote nothing.
      if (!signal.aborted && (text.rows > 0 || count === 0)) await this.#addText(copy, text);
    }
    signal.throwIfAborted();
    const firstMs = parseRfc3339(first) ?? 0;
    if (count >= (tail ?? Infinity))
      await this.#addLoss(copy, `only the last ${tail} lines were kept`, log.createdAtMs, firstMs);
    else if (engineBytes > (rotationBytes(container) ?? Infinity))
      if (firstMs > beginningMs(container, firstMs) + startMs)
        await this.#addLoss(copy, 'the engine has rotated them', log.createdAtMs, firstMs);
  }

  async #addText(copy: Copy, text: SegmentText): Promise<void> {
    const { compression, room, directory } = this.#parts;
    const compressed = await compression.compress(text.joined());
    if (excessOf({ bytes: compressed.length, inodes: 1 }, await room.spare('scratch', directory)))
      throw new ShoalError('diskFull', 'the disk is full');
    const [firstMs = 0, lastMs = 0] = [text.first, text.last].map(
      (time) => parseRfc3339(time) ?? copy.log.createdAtMs,
    );
    const log = { ...copy.log, firstMs, lastMs };
    await this.#add(copy, { log, rows: text.rows, textBytes: text.bytes }, compressed);
    copy.storedMs = lastMs;
  }

  async #addLoss(copy: Destination, loss: string, firstMs: number, endMs: number): Promise<void> {
    const log = { ...copy.log, loss, firstMs, lastMs: Math.max(firstMs, endMs) };
    await this.#add(copy, { log }, new Uint8Array(0));
  }

  async #add(
    copy: Destination,
    fields: Partial<LogSegment>,
    compressed: Uint8Array,
  ): Promise<void> {
    const { archive, clock } = this.#parts;
    const keptAtMs = Math.floor(clock.wallMs());
    const segment = newLogSegment({ ...fields, keptAtMs, expiresAtMs: keptAtMs + copy.keepMs });
    const name = `${copy.id}.${String(copy.segments++).padStart(6, '0')}.zst`;
    await archive.add(name, segment, compressed, copy.maxBytes);
  }
}

/** The engine reports only a container's last start. If earlier lines precede it, the container's creation stands for its first start. */
function beginningMs({ Created, State }: ContainerDetails, firstMs: number): number {
  const startedMs = parseRfc3339(State.StartedAt) ?? Infinity;
  return startedMs <= firstMs + startMs ? startedMs : (parseRfc3339(Created) ?? 0);
}

function runOf({ Id, State }: ContainerDetails): string {
  return `${Id} ${State.FinishedAt}`;
}
