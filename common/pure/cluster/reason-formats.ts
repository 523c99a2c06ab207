// The formats of the timeline's reasons that have variable parts. Writers fill a format and the timeline reads it back, both by its name.
// Managers have stored each one, so never change one. A new entry uses `codedReason` and needs no format. To reword an entry, change manager/reports/timeline.

/** `{n}` is a number, `{i}` an id, `{w}` a word, `{s}` the shortest text that fits and `{t}` the longest. In each group, the first match counts. */
export const formats = {
  change: {
    sameNodeStatus: 'node status',
    nodeStatus: 'node status: {t}',
    nodeUpdate: 'node update: {t}',
    nodeSaved: 'node update',
    sameLabels: '{w} update: no changes',
    secretUpdate: 'secret update: {t}',
    configUpdate: 'config update: {t}',
    secretSaved: 'secret update',
    configSaved: 'config update',
    sameRelease: 'release {n} of stack {w} started{t}: no changes',
    releaseStart: 'release {n} of stack {w} started{s}: {t}',
    releaseProgress: 'release {n} of stack {w}{t}',
    stackRemove: 'stack {w} removed',
    previewExpire: 'preview {w} expired',
    previewRemove: 'preview {w} removed, except {t}',
    previewImage: 'preview {w} gave up image {t}',
    previewRenew: 'preview {w} renewed',
    previewKeep: 'preview {w} kept',
    stackRequestExpired: 'an unfinished request to change stack {w} was given up',
    stackCommand: 'the services of stack {w} got the command {w}',
    maintenanceOn: 'maintenance of stack {w} on',
    maintenanceOff: 'maintenance of stack {w} off',
    stackOrigin: 'the origin of stack {w} changed',
    stackPaths: 'the classes of the paths of stack {w} changed',
    autoscalingStart: 'autoscaling starts at {n}',
    sleep: 'autoscaling from {n} to 0 (asleep {t})',
    wake: 'autoscaling from 0 to 1 (woken {t})',
    scaleToOne: 'autoscaling from {n} to 1 ({t})',
    scale: 'autoscaling from {n} to {n} ({t})',
    atMaximum: 'autoscaling is at its maximum of {n} ({t})',
    level: 'level {n}',
    tokenCreate: 'token create {t} ({t})',
    tokenRemove: 'token remove {t}',
    registryLogin: 'registry login {t}',
    registryLogout: 'registry logout {t}',
    variablesChange: 'variables change {w}: {t}',
    notifierTest: 'notifier {w} is tested',
    notifierSent: 'notifier {w} was sent a message',
    notifierSkip: 'notifier {w} needs no message',
    notifier: 'notifier {w} {t}',
    sameImage: 'image push {t}: no changes',
    imagePush: 'image push {t}',
    imageRemove: 'image remove {t}',
    seedEnd: 'volume seed end {t}',
    seed: 'volume seed {t}',
    acmeAccount: 'key created: acme-account',
    internalCa: 'key created: internal-ca',
  },
  /** The message of an update's status is also its reason. The first word is `update` or `rollback`. */
  rollout: {
    requested: 'manually requested {w}',
    promoted: '{w} in progress: canary promoted',
    canary: '{w} in progress: the canary {t}',
    started: '{w} in progress{t}',
    waiting: '{w} waiting for{t}',
    paused: '{w} paused{t}',
    reverted: '{w} rolled back{t}',
    completed: '{w} completed{t}',
  },
  /** Within a rollout's message, in swarm mode's words. */
  blame: { dueToTask: '{s}due to failure or early termination of task {i}{t}' },
  /** The detail of a service's change. */
  cause: { byRelease: 'release {n}', byFailedRelease: 'release {n} failed' },
  access: { taskAccess: 'task access {i} {t}' },
  /** The text of `taskAccess`. */
  request: {
    exec: 'exec in {w}: {t}',
    copyTo: 'copy to {s}:{t}',
    copyFrom: 'copy from {s}:{t}',
    forward: 'forward to {w}: {t}',
    closeTerminal: 'close the terminal in {w}',
    kill: 'kill {w}: {t}',
  },
} as const;

type Group = keyof typeof formats;
export type FormOf<Name extends Group> = Name extends Group ? keyof (typeof formats)[Name] : never;

/** One argument for each hole of a format. */
type PartsOf<Format> = Format extends `${string}{${string}}${infer Rest}`
  ? [string | number, ...PartsOf<Rest>]
  : [];
type FormatOf<Form> = {
  [Name in Group]: Form extends keyof (typeof formats)[Name] ? (typeof formats)[Name][Form] : never;
}[Group];

export interface Reading<Form> {
  readonly form: Form;
  readonly parts: readonly string[];
}

const hole = /\{\w\}/g;
const holePatterns: Readonly<Record<string, string>> = {
  '{n}': String.raw`(\d+)`,
  '{i}': String.raw`(\w+)`,
  '{w}': String.raw`(\S+)`,
  '{s}': '(.*?)',
  '{t}': '(.*)',
};

const byForm: ReadonlyMap<string, string> = new Map(
  Object.values(formats).flatMap((group) => Object.entries<string>(group)),
);
const patterns: ReadonlyMap<string, RegExp> = new Map(
  [...byForm].map(([form, format]) => {
    const source = format
      .replaceAll(/[()]/g, String.raw`\$&`)
      .replaceAll(hole, (name) => holePatterns[name] ?? '');
    return [form, new RegExp(`^${source}$`, 's')];
  }),
);

export function reasonAs<Form extends FormOf<Group>>(
  form: Form,
  ...parts: PartsOf<FormatOf<Form>>
): string {
  const rest: (string | number)[] = [...parts];
  return (byForm.get(form) ?? '').replaceAll(hole, () => String(rest.shift()));
}

/** The inverse of `reasonAs`; undefined if `text` has no format of the group. */
export function readReason<Name extends Group>(
  group: Name,
  text: string,
): Reading<FormOf<Name>> | undefined {
  for (const form of Object.keys(formats[group])) {
    const parts = patterns.get(form)?.exec(text)?.slice(1);
    if (parts !== undefined) return { form: form as FormOf<Name>, parts };
  }
  return undefined;
}

/** Ends the message of an update whose canary waits to be promoted. */
export const untilPromotedText = 'until "shoal service promote"';
