// A task's status message ends with the output of its failed health check. Its error keeps swarm mode's text.
import { splitStatusMessage } from '../cluster/older-texts.ts';
import { healthOpening } from '../access/private-text.ts';

/** Characters kept from the end of the output, where programs print their error. */
const outputLength = 500;

/** Describes a failed check in one line. */
export function healthNote(exitCode: number, output: string): string {
  const line = output.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim();
  const end = line.length > outputLength ? `…${line.slice(-outputLength).toWellFormed()}` : line;
  return `${healthOpening(exitCode)}: ${end || '(none)'}`;
}

interface Status {
  readonly message: string;
  readonly output?: string | undefined;
}

/** The note of a task's status; empty if it has none. */
export function healthNoteOf({ message, output }: Status): string {
  return output || splitStatusMessage(message).output;
}

/** The status message without the note. */
export function bareMessage({ message, output }: Status): string {
  return output ? message : splitStatusMessage(message).message;
}

/** The status message with the note, as the Docker API and a task's report have it. */
export function reportedMessage(status: Status): string {
  return status.output ? withHealthNote(status.message, status) : status.message;
}

/** Appends the note of `status`, if any, to `text`. */
export function withHealthNote(text: string, status: Status): string {
  return [text, healthNoteOf(status)].filter(Boolean).join('; ');
}
