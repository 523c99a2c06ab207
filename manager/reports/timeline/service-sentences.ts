// The sentences about a service's spec, its rolling update and what it waits for.
import { waitPredicate } from '../../../common/pure/cluster/older-texts.ts';
import { readReason, type FormOf } from '../../../common/pure/cluster/reason-formats.ts';
import { counted, listed } from '../../../common/pure/text/phrases.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import { isJobSpec } from '../../store/job.ts';
import { leftOut, type Sentence } from './codes.ts';
import { writesServiceSpec, type History } from './history.ts';
import { startChange, stopChange } from './label-changes.ts';
import { resumes, unchanged } from './reasons.ts';
import type { RowNote, TimelineRecord } from './records.ts';
import { isSameSpec } from '../../store/earlier-spec.ts';
import { serviceChanges } from './spec-changes.ts';

const specVerbs: ReadonlyMap<string, Sentence> = new Map([
  ['service create', { code: 'service-create', text: 'created' }],
  ['service update', { code: 'service-update', text: 'updated' }],
  ['service rollback', { code: 'service-rollback', text: 'rolled back' }],
]);

/** The start of the predicate for each message of an update's status. The rest of the message follows it. */
const rolloutVerbs: Readonly<Record<FormOf<'rollout'>, Sentence>> = {
  requested: { code: 'rollout-start', text: 'started' },
  promoted: { code: 'canary-promote', text: 'was promoted' },
  canary: { code: 'canary-progress', text: '' },
  started: { code: 'rollout-start', text: 'started' },
  waiting: { code: 'rollout-wait', text: 'waits for' },
  paused: { code: 'rollout-pause', text: 'was paused' },
  reverted: { code: 'rollout-revert', text: 'is being rolled back' },
  completed: { code: 'rollout-complete', text: 'completed' },
};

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
    const comma = readReason('cause', detail)?.form === 'byFailedRelease' ? ',' : '';
    const what = after ? `${comma} with ${outline(after)}` : '';
    return { code, text: clause + cause + what };
  }
  const isSame = detail === unchanged || (before && after && isSameSpec(before, after));
  if (isSame === true && action === 'service update' && detail !== resumes)
    return after && isJobSpec(after) && !isScheduled(after)
      ? { code: 'job-rerun', text: `job ${after.name} was started again with the same spec` }
      : leftOut;
  const changes = before && after ? shownChanges(before, after) : [];
  const [from, to] = [before, after].map(replicasIn);
  const isScaled = from !== undefined && to !== undefined && from !== to && changes.length === 1;
  if (isScaled && action === 'service update')
    return {
      code: 'service-scale',
      text: `${subject} was scaled from ${from} to ${counted(to, 'replica')}${cause}`,
    };
  if (changes.join() === 'forced' && action === 'service update')
    return { code: 'service-restart', text: `${subject} was restarted${cause}` };
  if (changes.join() === stopChange) return { code, text: `${subject} was stopped${cause}` };
  if (changes.join() === startChange) return { code, text: `${subject} was started${cause}` };
  return { code, text: withDetails(clause + cause, changes) };
}

function replicasIn(spec: ServiceSpec | undefined): number | undefined {
  const mode = spec?.mode?.mode;
  return mode?.kind === 'replicated' ? mode.value.replicas : undefined;
}

function causeOf(detail: string): string {
  const form = readReason('cause', detail)?.form;
  if (form === 'byFailedRelease') return ` because ${detail}`;
  if (form === 'byRelease') return ` by ${detail}`;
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
  const reading = readReason('rollout', reason);
  if (reading === undefined) return undefined;
  const { form, parts } = reading;
  const [word = '', rest = ''] = parts;
  if (word !== 'update' && word !== 'rollback') return undefined;
  const { code, text: verb } = rolloutVerbs[form];
  const noun = form === 'promoted' || form === 'canary' ? 'canary' : word;
  return { code, text: `the ${noun} of ${subject} ${verb}${withTaskName(history, rest)}` };
}

function withTaskName(history: History, text: string): string {
  const [before, id, after] = readReason('blame', text)?.parts ?? [];
  if (id === undefined) return text;
  const name = history.originOf(id)?.name ?? '';
  return `${before}because ${name === '' ? 'a task' : `task ${name}`} failed or ended early${after}`;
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
