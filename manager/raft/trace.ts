/** A lazily built trace line, so that disabled tracing costs no formatting. */
export type Line = () => string;

/** The Raft library's logger. It has no effect on the library's behaviour. */
export interface Trace {
  debug(line: Line): void;
  info(line: Line): void;
  warn(line: Line): void;
  error(line: Line): void;
}

export const silentTrace: Trace = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
};
