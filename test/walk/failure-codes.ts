// Reads a failure as its user does: what kind it is, and which nodes it blames.

/** The first match decides. */
const patterns = {
  cancelled: /was cancelled|stopped (?:by|it\b)|rolled back by|interrupted it/,
  'disk full': /no space left|disk is full|disk space|ENOSPC/,
  'node impaired': /\bis impaired\b|its disk (?:does not answer|is slow)/,
  pull: /\bpull(?:ed)?\b|\bfetch(?:ed)?\b|registry/,
  engine: /\bengine\b/i,
  'node lost':
    /\bis down\b|was removed|connection was lost|session|not connected|may still run on node/,
  'too large': /would take \d+ s or more/,
  preempted: /took over/,
  conflict: /during the second pass|is in use|uses volume/,
  killed: /exited with code 137/,
  task: /exited with code|keeps ending|unhealthy|could not start|task failed/,
  route: /requests|GET \//,
  timeout: /took (?:more|longer) than|timed out|deadline|within \d|after \d+ s/,
};

export type FailureCode = keyof typeof patterns | 'other';

export function codeOf(text = ''): FailureCode {
  const [code = 'other'] = Object.entries(patterns).find(([, one]) => one.test(text)) ?? [];
  return code as FailureCode;
}

export function nodesIn(text: string): readonly string[] {
  return text.match(/\bn\d+\b/g) ?? [];
}

/** A failure without the note on hidden data that may precede it, which names nodes too. */
export function withoutHiddenData(text: string): string {
  return text.replace(/the rollback hides .*\); /, '');
}
