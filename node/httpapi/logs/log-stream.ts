import { invalid, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { limits } from '../../../common/pure/limits.ts';
import { formatRfc3339, parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type {
  LogFilter,
  LogLineMessage,
  LogMessage,
  LogOptions,
  LogSelector,
  RequestContext,
} from '../../../proto/ports/cluster-api.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import type { Call } from '../call.ts';
import { errorReply, incompleteLogs } from '../errors.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { flagParameter } from '../query.ts';
import { encodeText, streamReply } from '../reply.ts';
import { deadlines } from '../../deadlines.ts';
import { removedTaskDetail } from '../../../proto/http/log-search.ts';

/**
 * From this minor API version on, multiplexed logs have their own media type. Older clients check
 * the spec's TTY setting instead.
 */
const multiplexedSinceMinor = 42;

/**
 * Stream ids in log frame headers. `system` carries a daemon error, and clients stop reading at it.
 * `gap` is not Docker's, and goes only to a client that asks with `gaps`.
 */
const frameSources = { stdout: 1, stderr: 2, system: 3, gap: 4 } as const;
const frameHeaderBytes = 8;

/** The output format of log lines. */
interface LineForm {
  readonly timestamps: boolean;
  readonly details: boolean;
  /** True if the containers have a TTY: lines are then written without frame headers. */
  readonly tty: boolean;
}

/**
 * Looks up what a logs request names, and whether its lines are written for a TTY.
 */
type Find = (
  context: RequestContext,
  readsKept: boolean,
) => Promise<{ readonly selector: LogSelector; readonly tty: boolean }>;

/**
 * Serves the logs of a service, task or stack, streaming until the logs end or the client
 * disconnects.
 */
export async function logReply(
  parts: ApiParts,
  call: Call,
  find: Find,
  filter?: LogFilter,
): Promise<Response> {
  const { clock, control } = parts;
  const { context, minor, request } = call;
  const streams = streamParameters(request.query);
  const deadline = { clock, durationMs: deadlines.apiRequestMs, signal: context.signal };
  const range = rangeParameters(request.query);
  const asksGaps = flagParameter(request.query, 'gaps');
  // The Docker CLI fails on a line of a task that it cannot inspect, so on Docker's routes the client has to ask.
  // So it has with `since`, which a client also sends of its own accord, as when it reconnects.
  const isSearch = filter && `${filter.until}${filter.text}${call.params['number'] ?? ''}` !== '';
  const readsKept = flagParameter(request.query, 'kept') || isSearch === true;
  const { selector, tty } = await withStallLimit(deadline, (signal) =>
    find({ ...context, signal }, readsKept),
  );
  const extras = { ...(asksGaps && !tty && { namesGaps: true }), ...(readsKept && { readsKept }) };
  const options = { ...streams, ...range, ...extras, filter };
  if (options.follow && filter?.until) throw invalid('logs cannot be followed until a time');
  const form = {
    timestamps: flagParameter(request.query, 'timestamps'),
    details: flagParameter(request.query, 'details'),
    tty,
  };
  const messages = control.cluster().logs(context, selector, options);
  const isFramed = minor >= multiplexedSinceMinor && !tty;
  const name = isFramed ? 'multiplexed-stream' : 'raw-stream';
  return streamReply(
    new LogWriter(parts, options, form).write(messages),
    `application/vnd.docker.${name}`,
  );
}

function streamParameters(query: URLSearchParams): Pick<LogOptions, 'stdout' | 'stderr'> {
  const stdout = flagParameter(query, 'stdout');
  const stderr = flagParameter(query, 'stderr');
  if (stdout || stderr) return { stdout, stderr };
  throw new ShoalError('invalidArgument', "must specify at least one of 'stdout' or 'stderr'");
}

function rangeParameters(query: URLSearchParams): Pick<LogOptions, 'follow' | 'since' | 'tail'> {
  return {
    follow: flagParameter(query, 'follow'),
    since: timeParameter(query, 'since'),
    tail: tailParameter(query.get('tail') ?? ''),
  };
}

function tailParameter(text: string): number | undefined {
  if (text === '' || text === 'all') return undefined;
  if (!/^[+-]?\d{1,15}$/.test(text)) {
    throw new ShoalError('invalidArgument', 'tail value must be a positive integer or "all"', {
      fields: { field: 'tail' },
    });
  }
  if (Number(text) < 0) throw invalid('negative tail values not supported');
  return Number(text);
}

/**
 * Normalizes a time to `seconds.nanoseconds`. Accepts Unix seconds with optional decimals, or RFC
 * 3339.
 */
export function timeParameter(query: URLSearchParams, name: 'since' | 'until'): string {
  const text = query.get(name) ?? '';
  if (text === '' || text === '0') return '';
  const match = /^(\d{1,12})(?:\.(\d{1,9}))?$/.exec(text);
  if (match !== null) return `${match[1]}.${(match[2] ?? '').padEnd(9, '0')}`;
  const ms = parseRfc3339(text);
  if (ms !== undefined && ms >= 0) return (ms / 1000).toFixed(9);
  throw invalid(
    `${name}: ${JSON.stringify(text.slice(0, 64))} is not a time: expected seconds or RFC 3339`,
  );
}

const noBytes = new Uint8Array(0);

/**
 * Encodes log messages in Docker's format, one chunk per batch. Missing logs are reported in an
 * error at the end or, with `follow`, in a warning line each.
 */
class LogWriter {
  readonly #parts: ApiParts;
  readonly #options: LogOptions;
  readonly #form: LineForm;
  readonly #missing: string[] = [];
  #origin: { readonly line: LogLineMessage; readonly details: string } | undefined;

  constructor(parts: ApiParts, options: LogOptions, form: LineForm) {
    this.#parts = parts;
    this.#options = options;
    this.#form = form;
  }

  async *write(pieces: AsyncIterable<readonly LogMessage[]>): AsyncGenerator<Uint8Array, void> {
    try {
      for await (const messages of pieces) {
        const bytes = concatBytes(messages.flatMap((message) => this.#message(message)));
        if (bytes.length > 0) yield bytes;
      }
      if (this.#missing.length > 0) yield concatBytes(this.#failure(incompleteLogs(this.#missing)));
    } catch (error) {
      if (!isShoalError(error)) throw error;
      yield concatBytes(this.#failure(error));
    }
  }

  #message(message: LogMessage): readonly Uint8Array[] {
    if (message.kind === 'line') return this.#line(message);
    if (message.kind === 'gap') return this.#frame('gap', noBytes, encodeText(message.reason));
    if (this.#options.follow) return this.#notice(message);
    if (this.#missing.length < limits.logNotices) this.#missing.push(missingText(message));
    return [];
  }

  #line(line: LogLineMessage): readonly Uint8Array[] {
    const time = this.#form.timestamps ? `${line.timestamp} ` : '';
    const details = this.#form.details ? `${this.#details(line)} ` : '';
    return this.#frame(line.source, encodeText(time + details), line.text);
  }

  /**
   * Formats a line's details. Consecutive lines usually come from one task, so the last result is
   * cached.
   */
  #details(line: LogLineMessage): string {
    const known = this.#origin;
    if (known?.line.taskId === line.taskId && known.line.details === line.details)
      return known.details;
    const details = detailsText(line);
    this.#origin = { line, details };
    return details;
  }

  #notice(message: Exclude<LogMessage, LogLineMessage>): readonly Uint8Array[] {
    if (!this.#options.stderr) return [];
    const seconds = formatRfc3339(Math.floor(this.#parts.clock.wallMs() / 1000) * 1000);
    return this.#line({
      ...message,
      kind: 'line',
      source: 'stderr',
      timestamp: seconds.replace('Z', '.000000000Z'),
      details: '',
      text: encodeText(`warning: some logs are missing: ${missingText(message)}\n`),
    });
  }

  #failure(error: ShoalError): readonly Uint8Array[] {
    const { message } = errorReply(error, this.#parts.control.facts());
    return this.#frame('system', noBytes, encodeText(`Error grabbing logs: ${message}\n`));
  }

  #frame(
    source: keyof typeof frameSources,
    prefix: Uint8Array,
    text: Uint8Array,
  ): readonly Uint8Array[] {
    if (this.#form.tty) return [prefix, text];
    const header = new Uint8Array(frameHeaderBytes);
    const view = new DataView(header.buffer);
    view.setUint8(0, frameSources[source]);
    view.setUint32(4, prefix.length + text.length);
    return [header, prefix, text];
  }
}

function missingText(message: Exclude<LogMessage, LogLineMessage>): string {
  if (message.kind === 'nodeMissing') return `node ${message.nodeId} is not available`;
  return `task ${message.taskId}: ${message.reason}`;
}

/**
 * Formats log details sorted by name. The cluster's node, service and task ids override details of
 * the same name.
 */
function detailsText({ details, nodeId, serviceId, taskId, removed }: LogLineMessage): string {
  const own = new Map([
    ['com.docker.swarm.node.id', nodeId],
    ['com.docker.swarm.service.id', serviceId],
    ['com.docker.swarm.task.id', taskId],
  ]);
  if (removed) own.set(removedTaskDetail, `${removed.serviceName}.${removed.slot}`);
  const given = details.split(',').map((pair): [string, string] => {
    const [name = '', value = ''] = pair.split('=');
    return [name, value];
  });
  const all = [...given.filter(([name]) => name !== '' && !own.has(name)), ...own];
  return all
    .toSorted(([left], [right]) => (left < right ? -1 : 1))
    .map(([name, value]) => `${name}=${value}`)
    .join(',');
}
