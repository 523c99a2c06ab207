// Recognises Shoal's sentences, so that no other module has to. It reads what a node sends or stores without a code: releases before 0.4.0,
// a cluster below level 4, the timeline's reasons, and the fields whose texts swarm mode has fixed.
// A pattern describes a released text, so never change one.

/** The code of a task's error that has one of swarm mode's texts. */
export function swarmErrorCode(error: string): 'unhealthy' | 'exited' | undefined {
  if (error.endsWith('unhealthy container')) return 'unhealthy';
  return error.startsWith('task: non-zero exit') ? 'exited' : undefined;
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
  const match = /^(.*?the (?:backup|load) command (?:exited|reported|did not|ended)[\w -]*): (.+)/s.exec(text);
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

/** `UpdateNews.Code`, for a daemon without conditions. */
export function updateMessageCode(message: string): 'traffic' | 'verdict' | undefined {
  if (message.startsWith('update in progress: ')) return 'traffic';
  return /^\w+ completed./.test(message) ? 'verdict' : undefined;
}

/** The id of the task that has paused an update or rolled it back. */
export function blamedTaskIn(message: string): string | undefined {
  return /failure or early termination of task (\w+)/.exec(message)?.[1];
}

/** The code of a failed volume operation, from an error without the field `isLasting`. */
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

/** The code of a daemon's error without the header `errorCodeHeader`. A worker's refusal has none, because a manager also sends that text while its role restarts. */
export function refusalCode(text: string): string | undefined {
  if (text === 'page not found') return 'unknownRoute';
  if (text.includes('update out of sequence')) return 'outOfSequence';
  if (text.startsWith('Swarm is encrypted')) return 'locked';
  return text.startsWith('This node is not a swarm manager. Use') ? 'notInSwarm' : undefined;
}

/** The form of a reason that the timeline has stored, and its variable parts. */
export interface Reading<Form extends string> {
  readonly form: Form;
  readonly parts: readonly (string | undefined)[];
}

/** The first match counts. */
function read<Form extends string>(
  forms: Readonly<Record<Form, RegExp>>,
  text: string,
): Reading<Form> | undefined {
  for (const form of Object.keys(forms) as Form[]) {
    const match = forms[form].exec(text);
    if (match !== null) return { form, parts: match.slice(1) };
  }
  return undefined;
}

export type ReasonForm =
  | 'sameNodeStatus'
  | 'nodeStatus'
  | 'nodeUpdate'
  | 'sameLabels'
  | 'riskAccept'
  | 'riskUnaccept'
  | 'secretUpdate'
  | 'configUpdate'
  | 'secretSaved'
  | 'configSaved'
  | 'sameRelease'
  | 'releaseStart'
  | 'releaseProgress'
  | 'stackRemove'
  | 'stackRequestExpired'
  | 'stackOrigin'
  | 'stackPaths'
  | 'autoscalingStart'
  | 'sleep'
  | 'wake'
  | 'scaleToOne'
  | 'scale'
  | 'atMaximum'
  | 'level'
  | 'tokenCreate'
  | 'tokenRemove'
  | 'registryLogin'
  | 'registryLogout'
  | 'notifierMessage'
  | 'notifier'
  | 'sameImage'
  | 'imagePush'
  | 'imageRemove'
  | 'seedEnd'
  | 'seed'
  | 'acmeAccount'
  | 'internalCa';

const reasonForms: Readonly<Record<ReasonForm, RegExp>> = {
  sameNodeStatus: /^node status$/,
  nodeStatus: /^node status: (.*)/s,
  nodeUpdate: /^node update(: .*)?$/s,
  sameLabels: /^(?:secret|config) update: no changes$/,
  riskAccept: /^risk accept: (.*)/s,
  riskUnaccept: /^risk unaccept: (.*)/s,
  secretUpdate: /^secret update: (.*)/s,
  configUpdate: /^config update: (.*)/s,
  secretSaved: /^secret update$/,
  configSaved: /^config update$/,
  sameRelease: /^(release \d+ of stack \S+ started.*): no changes$/,
  releaseStart: /^(release \d+ of stack \S+ started.*?): (.*)/s,
  releaseProgress: /^(release \d+ of stack .*)/s,
  stackRemove: /^stack (\S+) removed$/,
  stackRequestExpired: /^an unfinished request to change stack (\S+)/,
  stackOrigin: /^the origin of stack (\S+)/,
  stackPaths: /^the classes of the paths of stack (\S+)/,
  autoscalingStart: /^autoscaling starts at (\d+)/,
  sleep: /^autoscaling from \d+ to 0 \(asleep (.*)\)$/,
  wake: /^autoscaling from 0 to 1 \((woken .*)\)$/,
  scaleToOne: /^autoscaling (from \d+ to 1) \((.*)\)$/,
  scale: /^autoscaling (from \d+ to \d+) \((.*)\)$/,
  atMaximum: /^autoscaling is at its maximum of (\d+) \((.*)\)$/,
  level: /^level (\d+)$/,
  tokenCreate: /^token create (.*) \((.*)\)$/,
  tokenRemove: /^token remove (.*)/,
  registryLogin: /^registry login (.*)/,
  registryLogout: /^registry logout (.*)/,
  notifierMessage: /^notifier \S+ (?:is tested|was sent a message)$/,
  notifier: /^(notifier .*)/s,
  sameImage: /^image push .*: no changes$/,
  imagePush: /^image push (.*)/,
  imageRemove: /^image remove (.*)/,
  seedEnd: /^volume seed end /,
  seed: /^volume seed (.*)/,
  acmeAccount: /^key created: acme-account$/,
  internalCa: /^key created: internal-ca$/,
};

export function readReason(text: string): Reading<ReasonForm> | undefined {
  return read(reasonForms, text);
}

export type AccessForm = 'exec' | 'copyTo' | 'copyFrom' | 'forward' | 'closeTerminal' | 'kill';

const accessForms: Readonly<Record<AccessForm, RegExp>> = {
  exec: /^exec in (\S+): (.*)/s,
  copyTo: /^copy to ([^\s:]+):(.*)/s,
  copyFrom: /^copy from ([^\s:]+):(.*)/s,
  forward: /^forward to (\S+): (.*)/s,
  closeTerminal: /^close the terminal in (\S+)/,
  kill: /^kill (\S+): (.*)/s,
};

export function readAccess(text: string): Reading<AccessForm> | undefined {
  return read(accessForms, text);
}

export type RolloutForm =
  | 'requested'
  | 'promoted'
  | 'canary'
  | 'started'
  | 'waiting'
  | 'paused'
  | 'reverted'
  | 'completed';

const rolloutForms: Readonly<Record<RolloutForm, RegExp>> = {
  requested: /^manually requested (rollback)$/,
  promoted: /^(update|rollback) in progress: canary promoted$/,
  canary: /^(update|rollback) in progress: the canary (.*)/s,
  started: /^(update|rollback) in progress(.*)/s,
  waiting: /^(update|rollback) waiting for(.*)/s,
  paused: /^(update|rollback) paused(.*)/s,
  reverted: /^(update|rollback) rolled back(.*)/s,
  completed: /^(update|rollback) completed(.*)/s,
};

export function readRollout(text: string): Reading<RolloutForm> | undefined {
  return read(rolloutForms, text);
}

/** Replaces the words that blame a task for a paused or reverted update. */
export function withBlame(text: string, blame: (taskId: string) => string): string {
  return text.replace(/due to failure or early termination of task (\w+)/, (_, id: string) =>
    blame(id),
  );
}

/** Whether a release has changed a service, or the failure of a release has. */
export function releaseDetailCode(detail: string): 'release' | 'failed-release' | undefined {
  if (/^release \d+ failed$/.test(detail)) return 'failed-release';
  return /^release \d+$/.test(detail) ? 'release' : undefined;
}

/** True for the action of a request that is recorded even if it has had no effect. */
export function isVoidWithoutRows(action: string): boolean {
  return /^(?:rebalance$|volume seed )/.test(action);
}

/** Takes apart a detail such as `data on n1`. */
export function splitVolumeDetail(detail: string): Record<'names' | 'where', string> {
  const [, names = '', where = ''] = /^(.*?)(?: ((?:on |to |from |\().*))?$/s.exec(detail) ?? [];
  return { names, where };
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
