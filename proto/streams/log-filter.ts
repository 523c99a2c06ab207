// Selects log lines, on the nodes and again on the manager.
import type { LogFilter } from '../ports/cluster-api.ts';

interface Line {
  readonly timestamp: string;
  readonly text: Uint8Array;
}

const decoder = new TextDecoder();
/** Colour and cursor sequences of terminals. */
const escapePattern = /\p{Cc}\[[\d;?]*[A-Za-z]/gu;

/** A line as a reader sees it: without terminal colours. */
export function plainLogText(bytes: Uint8Array): string {
  return decoder.decode(bytes).replaceAll(escapePattern, '');
}

export function isPastEnd({ until }: LogFilter, { timestamp }: Line): boolean {
  return until !== '' && timestamp > until;
}

export function passesFilter(filter: LogFilter, line: Line): boolean {
  if (isPastEnd(filter, line)) return false;
  const wanted = filter.text.toLowerCase();
  return wanted === '' || plainLogText(line.text).toLowerCase().includes(wanted);
}
