import { destination, pino, stdTimeFunctions } from 'pino';

import type { Log, LogFields, LogLevel } from '../ports/log.ts';
import { withoutOutput } from '../pure/access/private-text.ts';

/**
 * Creates the process's log, which adds `base` to every line. It writes JSON lines to standard
 * error, synchronously, so that the last line before a crash is not lost.
 */
export function processLog(level: LogLevel, base: LogFields): Log {
  const logger = pino(
    {
      level,
      base,
      // An error repeats its message in its stack and in the errors that it causes.
      hooks: { streamWrite: withoutOutput },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    destination({ fd: 2, sync: true }),
  );
  return {
    at: (severity, message, { error, ...rest } = {}) => {
      logger[severity](error === undefined ? rest : { ...rest, err: error }, message);
    },
  };
}
