import { destination, pino, stdTimeFunctions } from 'pino';
import type { Logger } from 'pino';

import type { Log, LogFields, LogLevel } from '../ports/log.ts';
import { withoutOutput } from '../pure/access/private-text.ts';

/**
 * Writes JSON lines to standard error, synchronously, so that the last line before a crash is not
 * lost.
 */
class PinoLog implements Log {
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  at(level: LogLevel, message: string, fields: LogFields = {}): void {
    const { error, ...rest } = fields;
    this.#logger[level](error === undefined ? rest : { ...rest, err: error }, message);
  }

  with(fields: LogFields): Log {
    return new PinoLog(this.#logger.child(fields));
  }
}

/**
 * Creates the process's log on standard error. `setLevel` also applies to every log derived from
 * it.
 */
export function processLog(
  level: LogLevel,
  fields: LogFields,
): { readonly log: Log; setLevel(level: LogLevel): void } {
  const logger = pino(
    {
      level,
      base: fields,
      // An error repeats its message in its stack and in the errors that it causes.
      hooks: { streamWrite: withoutOutput },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    destination({ fd: 2, sync: true }),
  );
  return {
    log: new PinoLog(logger),
    setLevel: (next) => {
      logger.level = next;
    },
  };
}
