import type { PlanQuestion } from './stacks.ts';

/** The `Consent` of each kind of question; undefined is the ordinary one. docs/reference/releases.md#questions is generated from it. */
export const questionKinds = {
  major: 'explicit',
  version: 'explicit',
  unset: 'explicit',
  'left-out': 'explicit',
  newer: 'explicit',
  'older-data': 'explicit',
  'older-checkpoint': 'explicit',
  'newer-checkpoint': 'explicit',
  'mixed-data': 'explicit',
  leave: undefined,
  mount: undefined,
  'mode-volume': undefined,
  'image-volume': undefined,
  rename: undefined,
  hostname: undefined,
  vanished: undefined,
  paths: undefined,
  upload: undefined,
  config: undefined,
  network: undefined,
  volume: undefined,
  replace: undefined,
  origin: undefined,
  repeat: undefined,
  'later-deploy': undefined,
  data: undefined,
  container: 'client',
  server: 'optional',
  replicas: 'optional',
  open: 'optional',
  'second-rollback': 'optional',
} as const;

/** The consents that override that of `leave`: a node has seen the data, or its loss is only a guess. */
export const leaveConsents = { seen: 'explicit', guessed: 'optional' } as const;

type QuestionKind = keyof typeof questionKinds;
export type QuestionId = QuestionKind | `${QuestionKind}/${string}`;

/** Builds a question, by default with the consent of its kind. */
export function planQuestion(
  ID: QuestionId,
  Text: string,
  Consent: PlanQuestion['Consent'] = questionKinds[ID.split('/')[0] as QuestionKind],
): PlanQuestion {
  return { ID, Text, ...(Consent && { Consent }) };
}
