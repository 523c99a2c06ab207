import { type LogFrame, LogFrames } from '../../../common/pure/logs/log-frames.ts';
import type { Task } from '../../../proto/http/docker-objects.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { detailsText, type LogLine, parseLogLine, sourceOf } from './render/log-line.ts';
import { printable, printableLog } from '../../render/text.ts';
import { type ByteSink, CliError, type CommandContext, exitCodes } from '../context.ts';
import { LogNames } from './log-names.ts';
import { LogPosition } from './log-position.ts';
import { isOutage } from '../outage.ts';
import { waitFor } from '../waiter.ts';
import { apiPath, getService, isNotFound, getObject } from '../resources.ts';
import { sinceText, type UserTime } from '../since.ts';
import { parseCount } from '../service/spec/quantities.ts';
import { removedTaskDetail } from '../../../proto/http/log-search.ts';

/** Size of one log line that the CLI reassembles. */
const maxClientLogFrameBytes = 4_194_304;
const workingStreamMs = 2000;
const resumePauseMs = 500;

export interface ServiceLogsFlags {
  readonly follow?: boolean;
  readonly since?: string;
  /** Only `stack logs` has `release`, `until` and `grep`. */
  readonly release?: string;
  readonly until?: string;
  readonly grep?: string;
  readonly tail?: string;
  readonly timestamps?: boolean;
  readonly details?: boolean;
  /** False for `--no-resolve`. */
  readonly resolve?: boolean;
  /** False for `--no-task-ids`. */
  readonly taskIds?: boolean;
  readonly trunc?: boolean;
  /** Print only the containers' output, without task prefixes. */
  readonly raw?: boolean;
  readonly json?: boolean;
  /** False if `since` is not the user's, so that kept logs are not read and missing lines need no warning. */
  readonly gaps?: false;
}

export interface ServiceLogsArgs {
  /** A service name or id, or a task id if no service matches. */
  readonly target: string;
  readonly flags: ServiceLogsFlags;
}

/**
 * `service logs`: prints the logs of a service's tasks, each line prefixed with its task and node
 * as in the Docker CLI. Pipes get the original bytes. On a terminal, control sequences other than
 * colours are escaped unless `--raw` is given.
 */
export async function runServiceLogs(
  context: CommandContext,
  { target, flags }: ServiceLogsArgs,
  signal: AbortSignal,
): Promise<void> {
  await printLogs(context, () => findTarget(context, target, signal), flags, signal);
}

export interface StackLogsArgs {
  readonly name: string;
  readonly services: readonly string[];
  readonly flags: ServiceLogsFlags;
}

/** `stack logs`: like `service logs`. The manager also sends the output of a terminal as lines. */
export async function runStackLogs(
  context: CommandContext,
  { name, services, flags }: StackLogsArgs,
  signal: AbortSignal,
): Promise<void> {
  const release =
    flags.release === undefined
      ? ''
      : `/releases/${parseCount('--release', flags.release, Number.MAX_SAFE_INTEGER)}`;
  const path = `/shoal${apiPath('stacks', name)}${release}`;
  const target = { path, hasTerminal: false, query: { services: services.join(',') } };
  await printLogs(context, () => Promise.resolve(target), flags, signal);
}

async function printLogs(
  context: CommandContext,
  find: () => Promise<LogTarget>,
  flags: ServiceLogsFlags,
  signal: AbortSignal,
): Promise<void> {
  const options = logsQuery(flags, context);
  try {
    const found = await find();
    const query = { ...options, ...found.query };
    if (found.hasTerminal && flags.raw !== true) {
      throw new CliError('logs of services with a terminal have no lines: use --raw');
    }
    const path = `${found.path}/logs`;
    if (flags.follow === true && !found.hasTerminal && context.api.canFailOver?.() === true) {
      await followAcrossManagers(context, { path, query, flags }, signal);
      return;
    }
    const pieces = await context.api.stream({ method: 'GET', path, query }, signal);
    if (found.hasTerminal) await copy(pieces, context.sinks.out);
    else await printFrames(context, pieces, new LogPrinter(context, flags), signal);
  } catch (error) {
    if (signal.aborted) throw new CliError('', exitCodes.interrupted);
    if (error instanceof LogStreamError) throw new CliError(printable(error.message));
    throw error;
  }
}

/** Follows a log, and continues it on another manager when its own fails. */
async function followAcrossManagers(
  context: CommandContext,
  log: {
    readonly path: string;
    readonly query: Readonly<Record<string, string>>;
    readonly flags: ServiceLogsFlags;
  },
  signal: AbortSignal,
): Promise<void> {
  const position = new LogPosition(context.clock.wallMs());
  const printer = new LogPrinter(context, log.flags, position);
  const first = { ...log.query, details: '1', timestamps: '1' };
  const open = (query: typeof log.query): Promise<AsyncIterable<Uint8Array>> =>
    context.api.stream({ method: 'GET', path: log.path, query }, signal);
  for (let pieces = await open(first); ;) {
    const openedMs = context.clock.nowMs();
    try {
      await printFrames(context, pieces, printer, signal);
      return;
    } catch (error) {
      // A manager that stops ends the stream with an error. A permanent error comes again at once.
      const isCut =
        error instanceof LogStreamError && context.clock.nowMs() - openedMs > workingStreamMs;
      if (signal.aborted || !(isCut || isOutage(error))) throw error;
    }
    await context.clock.sleep(resumePauseMs, signal);
    const query = position.resume(first);
    pieces = await waitFor(
      context,
      {
        observe: async () => ({ result: await open(query) }),
        advice: () => 'The logs are incomplete.',
      },
      signal,
    );
  }
}

function logsQuery(flags: ServiceLogsFlags, time: UserTime): Readonly<Record<string, string>> {
  const isSearch = (flags.since ?? flags.until ?? flags.release ?? flags.grep) !== undefined;
  return {
    stdout: '1',
    stderr: '1',
    // Request details, because they identify the task that wrote each line.
    ...(flags.raw === true ? {} : { details: '1' }),
    ...(flags.follow === true ? { follow: '1' } : {}),
    ...(flags.timestamps === true || flags.json === true ? { timestamps: '1' } : {}),
    ...(flags.since === undefined ? {} : { since: sinceText(flags.since, time) }),
    ...(flags.until === undefined ? {} : { until: sinceText(flags.until, time, '--until') }),
    ...(flags.grep === undefined ? {} : { grep: flags.grep }),
    ...(isSearch && flags.gaps !== false ? { gaps: '1', kept: '1' } : {}),
    tail: tailText(flags.tail ?? 'all'),
  };
}

function tailText(text: string): string {
  return text === 'all' ? text : String(parseCount('--tail', text, Number.MAX_SAFE_INTEGER));
}

interface LogTarget {
  readonly path: string;
  readonly hasTerminal: boolean;
  readonly query?: Readonly<Record<string, string>>;
}

async function findTarget(
  context: CommandContext,
  target: string,
  signal: AbortSignal,
): Promise<LogTarget> {
  try {
    const service = await getService(context, target, signal);
    const hasTerminal = service?.Spec?.TaskTemplate?.ContainerSpec?.TTY === true;
    return { path: apiPath('services', target), hasTerminal };
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
  const task = await findTask(context, target, signal);
  const hasTerminal = task?.Spec?.ContainerSpec?.TTY === true;
  return { path: apiPath('tasks', target), hasTerminal };
}

async function findTask(
  context: CommandContext,
  target: string,
  signal: AbortSignal,
): Promise<Sparse<Task>> {
  try {
    return await getObject(context.api, '/tasks', target, signal);
  } catch (error) {
    if (isNotFound(error)) throw new CliError(`no such task or service: ${target}`);
    throw error;
  }
}

async function copy(pieces: AsyncIterable<Uint8Array>, sink: ByteSink): Promise<void> {
  for await (const piece of pieces) await sink.write(piece);
}

async function printFrames(
  context: CommandContext,
  pieces: AsyncIterable<Uint8Array>,
  printer: LogPrinter,
  signal: AbortSignal,
): Promise<void> {
  const frames = new LogFrames(maxClientLogFrameBytes, { hasGaps: true });
  for await (const piece of pieces) {
    const found = frames.push(piece);
    if (found === undefined) throw new LogStreamError('the daemon sent something else than logs');
    for (const frame of found) {
      if (frame.source === 'failure')
        throw new LogStreamError(await printer.plainFailure(failureText(frame), signal));
      const sink = frame.source === 'stderr' ? context.sinks.err : context.sinks.out;
      if (frame.source === 'gap') context.err(`Warning: ${printable(failureText(frame))}\n`);
      else await printer.print(frame, sink, signal);
    }
  }
  if (!frames.isWhole) throw new LogStreamError('the logs ended in the middle of a line');
}

function failureText({ bytes }: LogFrame): string {
  const text = new TextDecoder().decode(bytes).trim();
  return text === '' ? 'the daemon ended the logs with an error' : text;
}

/** The daemon ended the log stream with an error, or sent malformed log data. */
class LogStreamError extends Error {}

class LogPrinter {
  readonly #context: CommandContext;
  readonly #flags: ServiceLogsFlags;
  readonly #names: LogNames;
  readonly #decoder = new TextDecoder();
  readonly #position: LogPosition | undefined;

  /** @param position given if every frame has a time and details, whatever the flags */
  constructor(context: CommandContext, flags: ServiceLogsFlags, position?: LogPosition) {
    this.#position = position;
    this.#context = context;
    this.#flags = flags;
    this.#names = new LogNames(context, {
      isResolved: flags.resolve !== false,
      hasTaskIds: flags.taskIds !== false,
      isWhole: flags.trunc === false,
    });
  }

  async print(frame: LogFrame, sink: ByteSink, signal: AbortSignal): Promise<void> {
    if (this.#flags.raw === true && this.#position === undefined) {
      await sink.write(frame.bytes);
      return;
    }
    const line = parseLogLine(frame.bytes, this.#hasTime() || this.#position !== undefined);
    if (line === undefined)
      throw new LogStreamError('a line of the logs does not say where it is from');
    if (this.#position?.advance(line) === false) return;
    if (this.#flags.raw === true) {
      if (this.#hasTime()) await sink.write(new TextEncoder().encode(`${line.time} `));
      await sink.write(line.message);
    } else if (this.#flags.json === true) await this.#printJson(frame, line);
    else await this.#printText(line, sink, signal);
  }

  /** Rewords the error of an incomplete log. Its text is fixed by the Docker API, and comes without a code. */
  async plainFailure(text: string, signal: AbortSignal): Promise<string> {
    let [, reasons] = /incomplete log stream\..*? the following reasons: (.*)/s.exec(text) ?? [];
    if (reasons === undefined) return text;
    for (const [reason, id = ''] of reasons.matchAll(/node (\w+) is not available/g)) {
      const name = await this.#names.nodeName(id, signal);
      reasons = reasons.replace(reason, () => `node ${name} is not available`);
    }
    return `some logs are missing: ${reasons}`;
  }

  #hasTime(): boolean {
    return this.#flags.timestamps === true || this.#flags.json === true;
  }

  #printJson(frame: LogFrame, line: LogLine): Promise<void> {
    const { taskId, nodeId, serviceId } = sourceOf(line);
    const object = {
      Time: line.time,
      ServiceID: serviceId,
      TaskID: taskId,
      NodeID: nodeId,
      Stream: frame.source,
      Message: this.#decoder.decode(line.message).replace(/\r?\n$/, ''),
    };
    const { out } = this.#context.sinks;
    const json = JSON.stringify(object);
    return out.write(new TextEncoder().encode(`${out.isTerminal ? printable(json) : json}\n`));
  }

  async #printText(line: LogLine, sink: ByteSink, signal: AbortSignal): Promise<void> {
    const time = this.#hasTime() ? `${line.time} ` : '';
    const details = this.#flags.details === true ? `${detailsText(line)} ` : '';
    const name = await this.#names.prefix(
      { ...sourceOf(line), removed: line.details.get(removedTaskDetail) },
      signal,
    );
    const head = `${time}${name}    | ${details}`;
    if (sink.isTerminal) {
      const message = printableLog(this.#decoder.decode(line.message));
      await sink.write(new TextEncoder().encode(printable(head) + message));
    } else {
      const headBytes = new TextEncoder().encode(printable(head));
      const bytes = new Uint8Array(headBytes.length + line.message.length);
      bytes.set(headBytes);
      bytes.set(line.message, headBytes.length);
      await sink.write(bytes);
    }
  }
}
