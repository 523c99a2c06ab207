import { createHash } from 'node:crypto';

import type { Log, LogFields, LogLevel } from '../../../common/ports/log.ts';

/** The number of final trace lines that a failure report shows. */
const tailLines = 100;

/**
 * The event log of one simulation, with one line per event: virtual milliseconds, actor and
 * description. Two runs of one seed have the same lines, hence the same hash.
 */
export class Trace {
  readonly #hash = createHash('sha256');
  readonly #tail: string[] = [];
  /** The distinct log messages that any simulated process has written. */
  readonly messages = new Set<string>();
  readonly #nowMs: () => number;
  readonly #sink: ((line: string) => void) | undefined;

  constructor(nowMs: () => number, sink: ((line: string) => void) | undefined) {
    this.#nowMs = nowMs;
    this.#sink = sink;
  }

  add(who: string, what: string): void {
    const line = `${this.#nowMs().toFixed(3).padStart(12)} ${who.padEnd(8)} ${what}`;
    this.#hash.update(line).update('\n');
    this.#sink?.(line);
    this.#tail.push(line);
    if (this.#tail.length > 2 * tailLines) this.#tail.splice(0, tailLines);
  }

  get tail(): readonly string[] {
    return this.#tail.slice(-tailLines);
  }

  digest(): string {
    return this.#hash.copy().digest('hex').slice(0, 16);
  }
}

/** A logger that writes one simulated process's log lines to the simulation's trace. */
export class TraceLog implements Log {
  readonly #trace: Trace;
  readonly #who: string;
  readonly #isOver: () => boolean;

  constructor(trace: Trace, who: string, isOver: () => boolean) {
    this.#trace = trace;
    this.#who = who;
    this.#isOver = isOver;
  }

  at(level: LogLevel, message: string, fields: LogFields = {}): void {
    if (this.#isOver()) return;
    this.#trace.messages.add(message);
    const text = Object.entries(fields).map(([name, value]) => ` ${name}=${wordOf(value)}`);
    this.#trace.add(this.#who, `${level}: ${message}${text.join('')}`);
  }
}

function wordOf(value: unknown): string {
  if (value instanceof Error) return `"${value.message}"`;
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? 'undefined');
}
