import type { Log, LogFields, LogLevel } from '../../../common/ports/log.ts';

/** A logger that records its lines in memory for a test to inspect. */
export class KeptLog implements Log {
  readonly lines: {
    readonly level: LogLevel;
    readonly message: string;
    readonly fields: LogFields;
  }[];
  readonly #fields: LogFields;

  constructor(fields: LogFields = {}, lines: KeptLog['lines'] = []) {
    this.#fields = fields;
    this.lines = lines;
  }

  at(level: LogLevel, message: string, fields: LogFields = {}): void {
    this.lines.push({ level, message, fields: { ...this.#fields, ...fields } });
  }

  with(fields: LogFields): Log {
    return new KeptLog({ ...this.#fields, ...fields }, this.lines);
  }
}
