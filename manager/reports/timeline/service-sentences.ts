// The sentences about a service's spec, its rolling update and what it waits for.
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { isScheduled } from '../../specs/cron-labels.ts';
import { isJobSpec } from '../../store/job.ts';
import { leftOut, type EntryCode, type Sentence } from './codes.ts';
import { writesServiceSpec, type History } from './history.ts';
import { counted, listed } from './names.ts';
import { resumes, unchanged } from './reasons.ts';
import type { RowNote, TimelineRecord } from './records.ts';
import { isSameSpec, serviceChanges } from './spec-changes.ts';
import { waitPredicate } from './task-sentences.ts';

const failedRelease = /^release \d+ failed$/;

const specVerbs: ReadonlyMap<string, Sentence> = new Map([
  ['service create', { code: 'service-create', text: 'created' }],
  ['service update', { code: 'service-update', text: 'updated' }],
  ['service rollback', { code: 'service-rollback', text: 'rolled back' }],
]);

/** How the message of an update's status continues after `update` or `rollback`, and the predicate that says the same. */
const updatePredicates: readonly (readonly [RegExp, string, EntryCode])[] = [
  [/^in progress/, 'started', 'rollout-start'],
  [/^waiting for/, 'waits for', 'rollout-wait'],
  [/^paused/, 'was paused', 'rollout-pause'],
  [/^rolled back/, 'is being rolled back', 'rollout-revert'],
  [/^completed/, 'completed', 'rollout-complete'],
];

/** Returns undefined for a record of another kind, and an empty text for a record that is left out. */
export function serviceSentence(history: History, record: TimelineRecord): Sentence | undefined {
  const { line, action, rows } = record;
  const row = rows.find(({ table }) => table === 'services');
  if (row === undefined) return undefined;
  const subject = `service ${history.nameOf('services', row.id)}`;
  if (specVerbs.has(action)) return specSentence(history, record, row, subject);
  if (action === 'rebalance')
    return { code: 'rebalance', text: rebalanceSentence(history, record, subject) };
  const wait = waitPredicate(action);
  if (wait !== undefined && row.facets.includes('placement'))
    return { code: 'service-wait', text: `${subject} waits ${wait}` };
  const status = updateSentence(history, line.reason, subject);
  if (status === undefined || !writesServiceSpec(row)) return status;
  const { before, after } = history.specsAt(row.id, line.revision);
  return {
    ...status,
    text: withDetails(status.text, before && after ? shownChanges(before, after) : []),
  };
}

function specSentence(
  history: History,
  { line, action, detail }: TimelineRecord,
  row: RowNote,
  subject: string,
): Sentence {
  const { before, after } = history.specsAt(row.id, line.revision);
  const cause = causeOf(detail);
  const { code, text: verb } = specVerbs.get(action) ?? leftOut;
  const clause = `${subject} was ${verb}`;
  if (row.verb === 'create') {
    const what = after ? `${failedRelease.test(detail) ? ',' : ''} with ${outline(after)}` : '';
    return { code, text: clause + cause + what };
  }
  const isSame = detail === unchanged || (before && after && isSameSpec(before, after));
  if (isSame === true && action === 'service update' && detail !== resumes)
    return after && isJobSpec(after) && !isScheduled(after)
      ? { code: 'job-rerun', text: `job ${after.name} was started again with the same spec` }
      : leftOut;
  const changes = before && after ? shownChanges(before, after) : [];
  const [, from, to] = /^replicas (\d+) → (\d+)$/.exec(changes.join()) ?? [];
  if (from !== undefined && action === 'service update')
    return {
      code: 'service-scale',
      text: `${subject} was scaled from ${from} to ${counted(Number(to), 'replica')}${cause}`,
    };
  if (changes.join() === 'forced' && action === 'service update')
    return { code: 'service-restart', text: `${subject} was restarted${cause}` };
  return { code, text: withDetails(clause + cause, changes) };
}

function causeOf(detail: string): string {
  if (failedRelease.test(detail)) return ` because ${detail}`;
  if (/^release \d+$/.test(detail)) return ` by ${detail}`;
  return detail === '' ? '' : ` (${detail})`;
}

function outline({ mode, task }: ServiceSpec): string {
  const image = `image ${(task?.container?.image ?? '').replace(/@.*/, '')}`;
  const kind = mode?.mode;
  return kind?.kind === 'replicated'
    ? `${image} and ${counted(kind.value.replicas, 'replica')}`
    : `${image} in ${(kind?.kind ?? '').replace('Job', '-job')} mode`;
}

/** Leaves out the label in which a stack repeats the image. */
function shownChanges(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  const plain = (spec: ServiceSpec): ServiceSpec => ({
    ...spec,
    labels: new Map([...spec.labels].filter(([key]) => key !== 'com.docker.stack.image')),
  });
  return serviceChanges(plain(before), plain(after));
}

function withDetails(sentence: string, details: readonly string[]): string {
  if (details.length === 0) return sentence;
  return `${sentence}${sentence.includes(': ') ? ';' : ':'} ${details.join('; ')}`;
}

function updateSentence(history: History, reason: string, subject: string): Sentence | undefined {
  if (reason === 'manually requested rollback')
    return { code: 'rollout-start', text: `the rollback of ${subject} started` };
  const [, word = '', rest = ''] = /^(update|rollback) (.*)/s.exec(reason) ?? [];
  if (rest === 'in progress: canary promoted')
    return { code: 'canary-promote', text: `the canary of ${subject} was promoted` };
  if (rest.startsWith('in progress: the canary '))
    return {
      code: 'canary-progress',
      text: `the canary of ${subject} ${rest.slice('in progress: the canary '.length)}`,
    };
  const rule = updatePredicates.find(([pattern]) => pattern.test(rest));
  if (rule === undefined) return undefined;
  const [start, verb, code] = rule;
  const predicate = rest
    .replace(start, verb)
    .replace(/due to failure or early termination of task (\w+)/, (_, id: string) => {
      const name = history.originOf(id)?.name ?? '';
      return `because ${name === '' ? 'a task' : `task ${name}`} failed or ended early`;
    });
  return { code, text: `the ${word} of ${subject} ${predicate}` };
}

/** A user's request writes the plans of services, and each step of a plan also writes tasks. */
function rebalanceSentence(history: History, record: TimelineRecord, subject: string): string {
  const { rows, unlisted } = record;
  const task = rows.find(({ table }) => table === 'tasks');
  if (task !== undefined) {
    const name = history.originOf(task.id)?.name ?? '';
    return `the rebalance of ${subject} began to move ${name === '' ? 'a task' : `task ${name}`}`;
  }
  const names = rows.map(({ id }) => history.nameOf('services', id));
  const services = names.length === 1 ? subject : `services ${listed(names, unlisted)}`;
  return `a rebalance of ${services} was requested`;
}
