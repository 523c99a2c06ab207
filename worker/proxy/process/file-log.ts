import { appendFileSync, existsSync, renameSync, statSync } from 'node:fs';
import type { Log, LogFields, LogLevel } from '../../../common/ports/log.ts';

/** Size at which the proxy process rotates its log file. One old file is kept. */
const maxProxyLogBytes = 262_144;

/** A log file that is renamed to `<path>.1` when it exceeds `bytesMax`. */
export class LogFile {
  readonly #path: string;
  readonly #bytesMax: number;
  #bytes: number;

  constructor(path: string, bytesMax: number = maxProxyLogBytes) {
    this.#bytesMax = bytesMax;
    this.#path = path;
    this.#bytes = sizeOf(path);
  }

  append(line: string): void {
    try {
      if (this.#bytes > this.#bytesMax) {
        // The count restarts first, so that logging continues if the file cannot be renamed.
        this.#bytes = 0;
        if (existsSync(this.#path)) renameSync(this.#path, `${this.#path}.1`);
      }
      appendFileSync(this.#path, line, { mode: 0o600 });
      this.#bytes += line.length;
    } catch {
      // The disk is full or the directory is gone. There is nowhere to report that, and the proxy
      // must keep serving.
    }
  }
}

/**
 * Writes JSON lines to a size-limited file. The previous file is kept as `<path>.1`.
 *
 * The proxy process logs little and must stay small, so it does not use the daemon's logger.
 */
export class FileLog implements Log {
  readonly #file: LogFile;

  constructor(path: string) {
    this.#file = new LogFile(path);
  }

  at(level: LogLevel, message: string, fields: LogFields = {}): void {
    if (level === 'debug') return;
    const time = new Date().toISOString();
    const line = { time, level, message, ...fields };
    this.#file.append(`${JSON.stringify(line, plainError)}\n`);
  }
}

function plainError(_key: string, value: unknown): unknown {
  if (!(value instanceof Error)) return value;
  const { name, message, stack, cause } = value;
  return { name, message, stack, ...(cause === undefined ? {} : { cause }) };
}

function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}
