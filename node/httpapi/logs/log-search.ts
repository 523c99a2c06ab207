// Searches the logs of a stack's services, and keeps the newest matches.
import type { LogFilter, LogLineMessage, LogMessage } from '../../../proto/ports/cluster-api.ts';
import { invalid, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { plainLogText } from '../../../proto/streams/log-filter.ts';
import type { FoundLine, LogSearch, MissingLogs } from '../../../proto/http/log-search.ts';
import type { Call } from '../call.ts';
import { timeParameter } from './log-stream.ts';
import type { ApiParts } from '../parts.ts';

export const searchLinesMax = 1000;
/** A search ends after this time, with what it has found. */
export const searchMs = 30_000;
const textCharsMax = 1000;
const lineCharsMax = 2000;
/** The end of the year 9999, after which RFC 3339 has no times. */
const secondsMax = 253_402_300_799;

/** Reads `grep` and `until`. @throws ShoalError `invalidArgument` */
export function filterParameters(query: URLSearchParams): LogFilter {
  const text = query.get('grep') ?? '';
  if (text.length > textCharsMax)
    throw new ShoalError('invalidArgument', `the search text is over ${textCharsMax} characters`);
  const end = timeParameter(query, 'until');
  if (end === '') return { text, until: '' };
  if (Number(timeParameter(query, 'since')) > Number(end))
    throw new ShoalError('invalidArgument', 'the time range ends before it begins');
  const [seconds, nanoseconds] = end.split('.');
  const time = formatRfc3339(Math.min(Number(seconds), secondsMax) * 1000);
  return { text, until: time.replace('Z', `.${nanoseconds}Z`) };
}

/** @param names the names of the present services by their ids */
export async function searchLogs(
  { clock, control }: ApiParts,
  { context, request }: Call,
  names: ReadonlyMap<string, string>,
  later: { readonly stack: string; readonly names: readonly string[] },
): Promise<LogSearch> {
  const filter = filterParameters(request.query);
  const since = timeParameter(request.query, 'since');
  const release = request.query.get('release') || undefined;
  if (release !== undefined && !/^[1-9]\d{0,14}$/.test(release))
    throw invalid('release must be the number of a release');
  const options = {
    stdout: true,
    stderr: true,
    follow: false,
    tail: undefined,
    since,
    filter,
    readsKept: true,
    namesGaps: true,
  };
  const api = control.cluster();
  const refs = [...names.keys()];
  const tasks = refs.length === 0 ? [] : await api.listTasks(context, new Map([['service', refs]]));
  const slots = new Map([...tasks].map(({ meta, slot }) => [meta.id, slot]));
  const found = new Findings((line) => ({
    Time: line.timestamp,
    Service:
      names.get(line.serviceId) ?? line.removed?.serviceName.replace(`${later.stack}_`, '') ?? '',
    Slot: (line.removed?.slot ?? slots.get(line.taskId)) || undefined,
    TaskID: line.taskId,
    NodeID: line.nodeId,
    Stream: line.source,
    Text: excerpt(plainLogText(line.text).replace(/\r?\n$/, ''), filter.text),
  }));
  const deadline = { clock, durationMs: searchMs, signal: context.signal };
  let isComplete = false;
  try {
    await withDeadline(deadline, async (signal) => {
      const selector = {
        kind: 'services',
        refs,
        later,
        release: Number(release) || undefined,
      } as const;
      for await (const messages of api.logs({ ...context, signal }, selector, options))
        for (const message of messages) found.add(message);
      isComplete = !signal.aborted;
    });
  } catch (error) {
    if (!isShoalError(error, 'timeout')) throw error;
  }
  context.signal.throwIfAborted();
  return { ...found.result(), TimedOut: !isComplete };
}

class Findings {
  readonly #shown: (line: LogLineMessage) => FoundLine;
  readonly #missing: MissingLogs[] = [];
  readonly #gaps: string[] = [];
  #lines: FoundLine[] = [];
  #matches = 0;

  constructor(shown: (line: LogLineMessage) => FoundLine) {
    this.#shown = shown;
  }

  add(message: LogMessage): void {
    if (message.kind === 'line') {
      this.#matches += 1;
      if (this.#lines.push(this.#shown(message)) >= 2 * searchLinesMax) this.#trim();
    } else if (message.kind === 'gap') this.#gaps.push(message.reason);
    else if (this.#missing.length < limits.logNotices) {
      const task =
        message.kind === 'taskMissing' ? { TaskID: message.taskId, Reason: message.reason } : {};
      this.#missing.push({ NodeID: message.nodeId, ...task });
    }
  }

  result(): Omit<LogSearch, 'TimedOut'> {
    this.#trim();
    return { Lines: this.#lines, Matches: this.#matches, Missing: this.#missing, Gaps: this.#gaps };
  }

  /** The lines of a slow node can arrive after newer ones. */
  #trim(): void {
    this.#lines = this.#lines
      .toSorted((left, right) => Number(left.Time > right.Time) - Number(left.Time < right.Time))
      .slice(-searchLinesMax);
  }
}

function excerpt(line: string, wanted: string): string {
  if (line.length <= lineCharsMax) return line;
  const matchEnd = line.toLowerCase().indexOf(wanted.toLowerCase()) + wanted.length;
  const start = matchEnd <= lineCharsMax ? 0 : matchEnd - (lineCharsMax + wanted.length) / 2;
  const end = start + lineCharsMax;
  return `${start > 0 ? '…' : ''}${line.slice(start, end)}${end < line.length ? '…' : ''}`;
}
