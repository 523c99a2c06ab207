/**
 * `error`: the operator must act. `warn`: unusual, but handled. `info`: cluster state changes.
 * `debug`: everything else.
 */
export type LogLevel = 'error' | 'warn' | 'info' | 'debug';

/**
 * The structured fields of a log line. Never secrets, tokens or whole specs. `error` may hold an
 * Error.
 */
export type LogFields = Readonly<Record<string, unknown>>;

export interface Log {
  /** Writes one log line. `message` is constant text; variable data goes into `fields`. */
  at(level: LogLevel, message: string, fields?: LogFields): void;
}
