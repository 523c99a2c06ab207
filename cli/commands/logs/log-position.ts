import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { type LogLine, sourceOf } from './render/log-line.ts';

/** Allows for lines of other nodes that were still on their way, and for their clocks. */
const overlapMs = 30_000;
const tasksMax = 10_000;

type Query = Readonly<Record<string, string>>;

/** How far a followed log has been printed, so that it can continue on another manager without repeating lines. */
export class LogPosition {
  /** The time of each task's last line, oldest first. The times have a fixed width, so they compare as text. */
  readonly #last = new Map<string, string>();
  #printed: ReadonlyMap<string, string> = new Map();
  #first = '';
  #newest = '';
  readonly #startMs: number;

  constructor(startMs: number) {
    this.#startMs = startMs;
  }

  /** Records a line. Returns false if an earlier stream had it. */
  advance(line: LogLine): boolean {
    const { taskId } = sourceOf(line);
    if (line.time <= (this.#printed.get(taskId) ?? '')) return false;
    this.#first ||= line.time;
    if (line.time > this.#newest) this.#newest = line.time;
    this.#last.delete(taskId);
    this.#last.set(taskId, line.time);
    if (this.#last.size > tasksMax) this.#last.delete(this.#last.keys().next().value ?? '');
    return true;
  }

  /** Begins the next stream, and returns its query. */
  resume(query: Query): Query {
    this.#printed = new Map(this.#last);
    if (this.#first === '' && query['tail'] !== '0') return { ...query, tail: 'all' };
    const firstMs = parseRfc3339(this.#first) ?? this.#startMs;
    const sinceMs = Math.max(firstMs, (parseRfc3339(this.#newest) ?? 0) - overlapMs);
    return { ...query, tail: 'all', since: (Math.floor(sinceMs) / 1000).toFixed(3) };
  }
}
