/** The codes of entries without one fixed sentence. The others are beside their sentences in sentences.ts. */
export const entryCodes = {
  'service-create': 'a service was created',
  'service-update': "a service's spec was changed",
  'service-rollback': 'a service got its previous spec back',
  'service-scale': "only a service's number of replicas was changed",
  'service-restart': 'a service was updated with `--force` alone',
  'service-wait': 'a service waits for a dependency or a volume',
  'job-rerun': 'a job was started again with the same spec',
  'rollout-start': 'a rolling update or rollback started',
  'rollout-wait': 'a rolling update or rollback waits',
  'rollout-pause': 'a rolling update or rollback was paused',
  'rollout-revert': 'a failed update is being rolled back',
  'rollout-complete': 'a rolling update or rollback completed',
  'canary-progress': "a canary's state changed",
  'canary-promote': 'a canary was promoted',
  rebalance: 'a rebalance was requested, or began to move a task',
  'task-created': 'tasks were created',
  'task-replaced': 'tasks were replaced',
  'task-stopped': 'tasks were stopped or removed',
  'task-waiting': 'tasks wait for a node, an address, a dependency or a volume',
  'task-changed': 'a controller changed tasks in another way',
  'task-started': 'tasks started',
  'task-completed': 'tasks exited with code 0',
  'task-failed': 'tasks failed',
  'task-out-of-memory': 'a container, or a process in it, was killed for lack of memory',
  'task-rejected': 'a node rejected tasks',
  'task-restart':
    'a container was restarted, or a new task took over from one that had failed. In entries stored before 0.7.0, also a wait for a restart',
  'task-access': 'a user asked for an exec, a copy, a kill or a port forward',
  'release-start': 'a release started',
  'release-progress': 'a release ended, or took another step',
  'problem-began': 'a problem began',
  'problem-ended': 'a problem ended',
  notifier: 'a notifier was changed, or has a new message or a failure',
  other: 'anything else. A later release may give such an entry a code of its own',
} as const;

/** The sentence of each entry that `codedReason` writes, by its code. A `{name}` is a field. Codes and the names of fields are stored, so they never change. */
export const codedSentences = {
  'database-upgraded': 'the data of volume {name} was upgraded from {from} to {to}',
  'volume-copy-found': 'the backups now include {name}, the copy of a volume on one node',
  'volume-copy-gone': 'the backups no longer include {name}, and its snapshots stay',
  'volume-copy-stop': 'tasks were stopped for the {kind} of {name}',
} as const;

export type EntryCode = keyof typeof entryCodes;

/** What an entry says, for programs and for people. An entry with an empty text is left out. */
export interface Sentence<Code extends string = EntryCode> {
  readonly code: Code;
  readonly text: string;
}

export const leftOut: Sentence = { code: 'other', text: '' };
