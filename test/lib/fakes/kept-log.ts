import type { Log, LogFields, LogLevel } from '../../../common/ports/log.ts';

/** A logger that records its lines in memory for a test to inspect. */
export class KeptLog implements Log {
  readonly lines: {
    readonly level: LogLevel;
    readonly message: string;
    readonly fields: LogFields;
  }[] = [];

  at(level: LogLevel, message: string, fields: LogFields = {}): void {
    this.lines.push({ level, message, fields: { ...fields } });
  }
}
