import type { PlanQuestion } from './stacks.ts';

/**
 * The `Consent` of each kind of question. Only a question that loses nothing has none, so that `--yes` answers it.
 * docs/reference/releases.md#questions is generated from this table.
 */
export const questionKinds = {
  major: 'explicit',
  unset: 'explicit',
  'empty-variables': 'explicit',
  leave: 'explicit',
  mount: 'explicit',
  'mode-volume': 'explicit',
  'image-volume': 'explicit',
  rename: 'explicit',
  hostname: 'explicit',
  container: 'explicit',
  vanished: 'explicit',
  dump: 'explicit',
  rewind: 'explicit',
  volume: 'explicit',
  paths: 'explicit',
  server: 'explicit',
  fork: 'explicit',
  origin: 'explicit',
  open: 'explicit',
  close: 'explicit',
  'close-copy': 'explicit',
  rerun: 'explicit',
  'second-rollback': 'explicit',
  data: 'explicit',
  'left-out': 'explicit',
  newer: 'explicit',
  'older-data': 'explicit',
  'older-checkpoint': 'explicit',
  'newer-checkpoint': 'explicit',
  'mixed-data': 'explicit',
  'preview-variables': undefined,
  upload: undefined,
  config: undefined,
  repeat: undefined,
  'later-deploy': undefined,
} as const;

type QuestionKind = keyof typeof questionKinds;
export type QuestionId = QuestionKind | `${QuestionKind}/${string}`;

/** Builds a question with the consent of its kind. */
export function planQuestion(ID: QuestionId, Text: string): PlanQuestion {
  const Consent = questionKinds[ID.split('/')[0] as QuestionKind];
  return { ID, Text, ...(Consent && { Consent }) };
}
