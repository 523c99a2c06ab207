// The openings after which a text quotes a task's output or a variable, and the filters that cut there. Swarm mode's fields and many
// sentences carry such quotes, so the filters work on any text. Each opening is a stored format: add one, but never change one.

/** An exit code, or how else a command has failed. It is never free text. */
export type CommandOutcome =
  | number
  | 'did not read the whole dump'
  | 'did not start'
  | 'ended early'
  | 'reported';

export function healthOpening(exitCode: number): string {
  return `health check output (exit code ${exitCode})`;
}

export function commandOpening(
  kind: 'backup' | 'load' | 'post_start',
  outcome: CommandOutcome,
): string {
  const what = typeof outcome === 'number' ? `exited with code ${outcome}` : outcome;
  return `the ${kind} command ${what}`;
}

const healthStart = String.raw`health check output \(exit code -?\d+\)`;
const commandStart = String.raw`the (?:backup|load|post_start) command (?:exited|reported|did not|ended)[\w -]*(?=:)`;
/** The texts of swarm mode and of the engine. */
const envErrorStart =
  'expanding env failed|failed to expand templated|invalid environment variable';
const output = new RegExp(`(?:${healthStart}|${commandStart}).*`, 's');
const privateInJson = new RegExp(
  String.raw`(${healthStart}|${commandStart}|${envErrorStart})(?:[^"\\]|\\.)*`,
  'g',
);
const valueInJson = new RegExp(String.raw`(${envErrorStart}|\bexec(?=: \\+"))(?:[^"\\]|\\.)*`, 'g');

/** The end of a sentence that quotes a task's output, from the words that name the program. */
export function outputIn(text: string): string | undefined {
  return output.exec(text)?.[0];
}

/** Ends each string of a JSON text where it begins to quote a task's output or a variable. Idempotent. */
export function withoutOutput(json: string): string {
  return json.replaceAll(privateInJson, '$1 (the details need the read-only role)');
}

/** Ends each string of a JSON text where it begins to quote a variable, or the command that the engine could not start. */
export function withoutValues(json: string): string {
  return json.replaceAll(valueInJson, '$1 (the details need the operator role)');
}

/** Ends an error where it begins to quote a variable. */
export function withoutEnvDetails(text: string): string {
  return text.replace(new RegExp(`(${envErrorStart}).*`, 's'), '$1');
}
