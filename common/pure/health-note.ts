// A task's status message ends with the output of its failed health check. Its error keeps swarm mode's text.

/** How the note begins, as a regular expression. The rest is as private as the task's log. */
export const healthNoteStart: string = String.raw`health check output \(exit code -?\d+\)`;

/** Characters kept from the end of the output, where programs print their error. */
const outputLength = 500;

/** Describes a failed check in one line. */
export function healthNote(exitCode: number, output: string): string {
  const line = output.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim();
  const end = line.length > outputLength ? `…${line.slice(-outputLength).toWellFormed()}` : line;
  return `health check output (exit code ${exitCode}): ${end || '(none)'}`;
}

const notePattern = new RegExp(`${healthNoteStart}.*`);

/** The note in a task's status message; empty if it has none. */
export function healthNoteOf(message: string): string {
  return notePattern.exec(message)?.[0] ?? '';
}

/** Appends the note in `message`, if any, to `text`. A note that `text` has is replaced. */
export function withHealthNote(text: string, message: string): string {
  const bare = text.replace(notePattern, '').replace(/; $/, '');
  return [bare, healthNoteOf(message)].filter(Boolean).join('; ');
}
