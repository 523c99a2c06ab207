// Recognises Shoal's sentences, so that no other module has to. It reads what a node sends or stores without a code: releases before 0.4.0,
// a cluster below level 4, and the fields whose texts swarm mode has fixed. A pattern describes a released text, so never change one.

/** The code of a task's error that has one of swarm mode's texts. */
export function swarmErrorCode(error: string): 'unhealthy' | 'exited' | undefined {
  if (error.endsWith('unhealthy container')) return 'unhealthy';
  return error.startsWith('task: non-zero exit') ? 'exited' : undefined;
}

/** The code of the scheduler's explanation; undefined for a wait that ends by itself. */
export function unplacedCode(explanation: string): 'no-node' | 'extra-replica' | undefined {
  if (explanation.startsWith('an extra replica does not start')) return 'extra-replica';
  return explanation.includes('no suitable node') ? 'no-node' : undefined;
}

const healthNoteStart = String.raw`health check output \(exit code -?\d+\)`;
const commandStart = String.raw`the (?:backup|load) command (?:exited|reported|did not|ended)[\w -]*(?=:)`;
const envErrorStart =
  'expanding env failed|failed to expand templated|invalid environment variable';
const healthNote = new RegExp(`(?:; )?(${healthNoteStart}.*)`, 's');
const output = new RegExp(`(?:${healthNoteStart}|${commandStart}).*`, 's');
const privateInJson = new RegExp(
  String.raw`(${healthNoteStart}|${commandStart}|${envErrorStart})(?:[^"\\]|\\.)*`,
  'g',
);

/** Takes apart a status message as nodes report it, which is the form that a manager of 0.3.0 stores. */
export function splitHealthNote(text: string): Record<'message' | 'output', string> {
  const match = healthNote.exec(text);
  return { message: text.slice(0, match?.index), output: match?.[1] ?? '' };
}

/** Takes apart the error of a backup or load command as nodes report it. Any other error has no output. */
export function splitCommandOutput(text: string): Record<'error' | 'output', string> {
  const match = new RegExp(`^(.*?${commandStart}): (.+)`, 's').exec(text);
  return { error: match?.[1] ?? text, output: match?.[2] ?? '' };
}

/** The end of a sentence that quotes a task's output, from the words that name the program. */
export function outputIn(text: string): string | undefined {
  return output.exec(text)?.[0];
}

/** Ends each string of a JSON text where it begins to quote a task's output or a variable. Idempotent. */
export function withoutOutput(json: string): string {
  return json.replaceAll(privateInJson, '$1 (the details need the read-only role)');
}

/** Ends an error where it begins to quote a variable. */
export function withoutEnvDetails(text: string): string {
  return text.replace(new RegExp(`(${envErrorStart}).*`, 's'), '$1');
}

/** The part of a task's message that lists the files which a container has changed; empty if there is none. */
export function noticeIn(message: string): string {
  const notice = /not updated, because a container has changed them: .*/s;
  return notice.exec(splitHealthNote(message).message)?.[0] ?? '';
}

export function isWaitingForFiles(message: string): boolean {
  return message.startsWith("waiting for the task's files: ");
}

/** The paths that `startedMessage` names, as text; undefined for any other message. */
export function anonymousVolumesIn(message: string): string | undefined {
  return /^started with anonymous volumes at (.*)/s.exec(message)?.[1];
}

/** What the message of an update's status says beyond its state. `traffic` tells of a canary, and `verdict` of the requests at the end. */
export function updateMessageCode(message: string): 'held' | 'traffic' | 'verdict' | undefined {
  if (/^(?:update|rollback) waiting for /.test(message)) return 'held';
  if (message.startsWith('update in progress: ')) return 'traffic';
  return /^\w+ completed./.test(message) ? 'verdict' : undefined;
}

/** The id of the task that has paused an update or rolled it back. */
export function blamedTaskIn(message: string): string | undefined {
  return /failure or early termination of task (\w+)/.exec(message)?.[1];
}

/** The code of a failed volume operation, from its error. */
export function operationErrorCode(error: string): 'cancelled' | 'damaged' | 'lasting' | 'failed' {
  if (/^(?:it was )?cancelled/.test(error)) return 'cancelled';
  if (/snapshot \w+ is damaged/.test(error)) return 'damaged';
  const lasting =
    /cancelled|damaged|diverged|disk is full| free\b|never overwrites|not installed|userns/;
  return lasting.test(error) ? 'lasting' : 'failed';
}

/** For a `MissingNode` without `Code`. */
export function missingNodeCode(reason: string): 'older-release' | 'unreachable' {
  return reason.includes('older release') ? 'older-release' : 'unreachable';
}

/** The image that a plan's note misses in its registry, unless the note has a remedy. */
export function missingImageIn(message: string): string | undefined {
  return message.includes('shoal push')
    ? undefined
    : /^the image (\S+) cannot be /.exec(message)?.[1];
}

/** What a node lacks for overlay networks, from its error. */
export function overlayLack(error: string): Record<'program' | 'module', string | undefined> {
  return {
    program: /^the (\S+) command is not installed/.exec(error)?.[1],
    module: /has no (\S+) module/.exec(error)?.[1],
  };
}

/** True for a node's error about a published port that something else has bound. */
export function isPortTaken(error: string): boolean {
  return /in use|holds/.test(error);
}

/** True for the warning in `/info` of a daemon that answers without its engine. */
export function isEngineWarning(warning: string): boolean {
  return warning.startsWith('WARNING: engine unavailable');
}

/** The code of swarm mode's refusal by a node that serves no control API. A worker's text has none, because a manager also sends it while its role restarts. */
export function notManagerCode(refusal: string): 'no-swarm' | 'locked' | undefined {
  if (refusal.startsWith('Swarm is encrypted')) return 'locked';
  return refusal.startsWith('This node is not a swarm manager. Use') ? 'no-swarm' : undefined;
}
