import type { Clock } from '../../common/ports/clock.ts';
import type {
  ContainerLogLine,
  ContainerLogsOptions,
  EngineApi,
} from '../../common/ports/engine-api.ts';
import type { Log } from '../../common/ports/log.ts';
import { backoffMs } from '../../common/pure/backoff.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import { isPastEnd, passesFilter } from '../../proto/streams/log-filter.ts';
import { LogSource, newLogLine, type LogLine, type LogRead } from '../../proto/gen/logs.ts';
import { rotatedStart } from './rotated-start.ts';
import type { KeptLogs } from './kept-logs.ts';

const retryBackoff = { firstMs: limits.logRetryMs, maxMs: limits.logRetryMsMax };

/** The fields of a task's container that are needed to read its log. */
export interface TaskContainer {
  readonly containerId: string;
  readonly state: 'created' | 'running' | 'exited';
}

export interface TaskLogParts {
  readonly engine: Pick<EngineApi, 'containerLogs' | 'inspectContainer'>;
  /** The container of this node's task; undefined when there is none. */
  readonly inspect: (taskId: string, signal: AbortSignal) => Promise<TaskContainer | undefined>;
  /** True while the task's container may run again after an exit. */
  readonly mayRestart?: (taskId: string) => boolean;
  readonly keptLogs?: Pick<KeptLogs, 'lines'> | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Streams the log of the task's container with the requested options. A followed log resumes after
 * an engine outage and ends with the last exit of the container. The kept lines of the task's removed containers come first.
 *
 * @throws ShoalError with the engine's message when the log cannot be read
 */
export async function* taskLog(
  parts: TaskLogParts,
  read: LogRead,
  signal: AbortSignal,
): AsyncGenerator<readonly LogLine[], void> {
  let { after } = read;
  let failures = 0;
  let next = read;
  const since = (parts.clock.wallMs() / 1000).toFixed(3);
  const kept = read.skipsKept || read.findsRotation ? undefined : parts.keptLogs;
  let lostId: string | undefined;
  while (!signal.aborted) {
    let isLast = !read.follow;
    let container: TaskContainer | undefined;
    try {
      const found = await findContainer(parts, read.taskId, signal);
      container = found?.containerId === lostId ? undefined : found;
      // The tail of a task with a container is that of the container.
      if (kept && (container === undefined || read.tail < 0))
        for await (const lines of kept.lines({ ...read, after }, container?.containerId, signal)) {
          after = lines.at(-1)?.timestamp ?? after;
          yield lines.map(asLogLine);
        }
      if (container === undefined) return;
      // A container that exited before this read writes no further lines, so this read is the last.
      isLast ||= container.state === 'exited' && parts.mayRestart?.(read.taskId) !== true;
      for await (const lines of linesAfter(parts, next, container.containerId, after, signal)) {
        after = lines.at(-1)?.timestamp ?? after;
        failures = 0;
        yield lines;
      }
      // Another read without old lines would skip the first ones of the next run.
      if (read.tail === 0 && parts.mayRestart?.(read.taskId) === true)
        next = { ...read, tail: -1, since };
    } catch (error) {
      if (isShoalError(error, 'notFound')) {
        if (kept === undefined || container === undefined) return;
        // The container has just been removed, so its log is kept by now.
        lostId = container.containerId;
        continue;
      }
      if (!read.follow || !isShoalError(error, 'engineUnavailable')) throw error;
      parts.log.at('debug', 'task log stream was interrupted; retrying', {
        taskId: read.taskId,
        error,
      });
      isLast = false;
      failures += 1;
    }
    if (isLast) return;
    await parts.clock.sleep(backoffMs(retryBackoff, failures), signal);
  }
}

async function findContainer(
  { clock, inspect }: TaskLogParts,
  taskId: string,
  signal: AbortSignal,
): Promise<TaskContainer | undefined> {
  const deadline = { clock, durationMs: limits.engineLogMs, signal };
  try {
    return await withStallLimit(deadline, (inner) => inspect(taskId, inner));
  } catch (error) {
    if (!isShoalError(error, 'timeout')) throw error;
    throw new ShoalError('engineUnavailable', 'the engine does not answer', { cause: error });
  }
}

async function* linesAfter(
  { engine }: TaskLogParts,
  read: LogRead,
  containerId: string,
  after: string,
  signal: AbortSignal,
): AsyncGenerator<readonly LogLine[], void> {
  if (read.findsRotation) {
    const first = await rotatedStart(engine, containerId, read, signal);
    if (first !== undefined && after === '') yield [asLogLine(first)];
    return;
  }
  const options = optionsFor(read, after);
  for await (const lines of await engine.containerLogs(containerId, options, signal)) {
    const fresh = after === '' ? lines : lines.filter(({ timestamp }) => timestamp > after);
    const wanted = fresh.filter((line) => passesFilter(read, line));
    if (wanted.length > 0) yield wanted.map(asLogLine);
    if (lines.length > 0 && lines.every((line) => isPastEnd(read, line))) return;
  }
}

function optionsFor(read: LogRead, after: string): ContainerLogsOptions {
  const { stdout, stderr, follow, since, tail, tty } = read;
  const common = { stdout, stderr, follow, tty };
  if (after !== '') return { ...common, since: unixTime(after), tail: undefined };
  return { ...common, since, tail: tail < 0 ? undefined : tail };
}

/** Converts an RFC 3339 time to the engine's Unix timestamp format, with nanoseconds. */
function unixTime(timestamp: string): string {
  const seconds = Math.floor((parseRfc3339(timestamp) ?? 0) / 1000);
  const [, fraction = ''] = /\.(\d+)/.exec(timestamp) ?? [];
  return `${seconds}.${fraction.padEnd(9, '0')}`;
}

function asLogLine({ source, timestamp, details, text }: ContainerLogLine): LogLine {
  return newLogLine({
    source: source === 'stderr' ? LogSource.stderr : LogSource.stdout,
    timestamp,
    details,
    text,
  });
}
