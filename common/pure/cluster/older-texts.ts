// Recognises the sentences that have no code or field: in rows and journals that were stored before 0.4.0, and a few that a current
// cluster can produce too (`isMissingImage`, `splitCommandOutput`, `waitPredicate`, `withoutTaskPrefix`). A caller tries the code first.
// A pattern describes a released text, so never change one.

/** The code of a task's error that has one of swarm mode's texts. */
export function swarmErrorCode(error: string): 'unhealthy' | 'exited' | undefined {
  if (error.endsWith('unhealthy container')) return 'unhealthy';
  return error.startsWith('task: non-zero exit') ? 'exited' : undefined;
}

/** True for swarm mode's error of a task whose image is missing. It has no code. */
export function isMissingImage(error: string): boolean {
  return error.startsWith('No such image: ');
}

/** True for the error of a task that is being stopped as unhealthy. */
export function isStoppingUnhealthy(error: string): boolean {
  return error === 'unhealthy container';
}

/** The code of the scheduler's explanation; undefined for a wait that ends by itself. */
export function unplacedCode(explanation: string): 'no-node' | undefined {
  return explanation.includes('no suitable node') ? 'no-node' : undefined;
}

const healthNote = /(?:; )?(health check output \(exit code -?\d+\).*)/s;

/** Takes apart a task's status message without `StatusTexts`, which is also the form that is stored below level 4. */
export function splitStatusMessage(text: string): Record<'message' | 'output' | 'notice', string> {
  const match = healthNote.exec(text);
  const message = text.slice(0, match?.index);
  const [notice = ''] =
    /not updated, because a container has changed them: .*/s.exec(message) ?? [];
  return { message, output: match?.[1] ?? '', notice };
}

/** Takes apart the error of a backup or load command without the field `outputLength`. Any other error has no output. */
export function splitCommandOutput(text: string): Record<'error' | 'output', string> {
  const match =
    /^(.*?the (?:backup|load) command (?:exited|reported|did not|ended)[\w -]*): (.+)/s.exec(text);
  return { error: match?.[1] ?? text, output: match?.[2] ?? '' };
}

/** The paths that `startedMessage` names, as text; undefined for any other message. */
export function anonymousVolumesIn(message: string): string | undefined {
  return /^started with anonymous volumes at (.*)/s.exec(message)?.[1];
}

/** True for the message of an update that waits for a dependency or an allocation. */
export function isHeldMessage(message: string): boolean {
  return /^(?:update|rollback) waiting for /.test(message);
}

/** The id of the task that has paused an update or rolled it back. */
export function blamedTaskIn(message: string): string | undefined {
  return /failure or early termination of task (\w+)/.exec(message)?.[1];
}

/** The code of a failed volume operation that was stored without one. */
export function operationErrorCode(error: string): 'cancelled' | 'damaged' | 'lasting' | 'failed' {
  if (/^(?:it was )?cancelled/.test(error)) return 'cancelled';
  if (/snapshot \w+ is damaged/.test(error)) return 'damaged';
  const lasting =
    /cancelled|damaged|diverged|disk is full| free\b|never overwrites|not installed|userns/;
  return lasting.test(error) ? 'lasting' : 'failed';
}

/** What follows `waits` for a reason with which the scheduler holds tasks back; undefined for any other reason. */
export function waitPredicate(action: string): string | undefined {
  if (action.startsWith('waiting for ')) return action.slice('waiting '.length);
  return /^(?:volume|host path) /.test(action) ? `because ${action}` : undefined;
}

/** Drops swarm mode's subject from the error of an exit. */
export function withoutTaskPrefix(error: string): string {
  return error.replace(/^task: (?=non-zero)/, '');
}
