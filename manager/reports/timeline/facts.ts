import { readReason } from '../../../common/pure/cluster/reason-formats.ts';
import { slotsUsing } from '../../volumes/rules/users.ts';
import type { History } from './history.ts';
import type { TimelineRecord } from './records.ts';
import { accessSentence, codedSentence, sentenceOf } from './sentences.ts';
import { serviceSentence } from './service-sentences.ts';
import { reportFacts, stepFacts, type TaskClause } from './task-sentences.ts';

/** Something that a change set did and a user wants to know. */
export interface Fact {
  readonly kind: string;
  readonly code: string;
  /** The service or node that it is about, or empty. */
  readonly serviceId: string;
  readonly nodeId: string;
  /** The sentence, or its predicate if there are `tasks`. */
  readonly text: string;
  /** The rest of a sentence about tasks. Facts that differ only in their tasks are folded. */
  readonly tasks?: TaskClause;
}

/** Routine steps that follow from a change that the timeline shows anyway. */
const noise: ReadonlySet<string> = new Set([
  'addresses of ended tasks given back',
  'attachment update',
  'backup check requested',
  'backup checks reset',
  'backup data read',
  'backup schedule',
  'backups checked',
  'log shipped',
  'certificate in use again',
  'certificate renewal hint',
  'certificate unused',
  'cron schedule set',
  'file tree copied',
  'file tree copy lost',
  'file tree upload',
  'image copied',
  'incident upkeep',
  'network allocated',
  'one-off progress',
  'outdated before it started; the update replaces it',
  'rebalance progress',
  'release staging',
  'image pin upkeep',
  'spare image upkeep',
  'replacement is running',
  'replacement starts',
  'service allocated',
  'service removed',
  'standby comparison advanced',
  'tasks allocated',
  'tasks placed',
  'tunnel addresses allocated',
  'update noted its traffic',
]);

const subjectTables = ['services', 'nodes', 'secrets', 'configs', 'networks', 'tasks'];

const blank = { kind: 'cluster', serviceId: '', nodeId: '' };

/** Puts one record into words. Returns nothing for a routine step, or for a write that changed nothing. */
export function factsOf(history: History, record: TimelineRecord): readonly Fact[] {
  const { line, action, rows } = record;
  if (noise.has(action) || line.actor === 'controller:reaper') return [];
  const access = rows.length === 0 ? readReason('access', line.reason) : undefined;
  if (access !== undefined) {
    const [serviceId = '', request = ''] = access.parts;
    const text = accessSentence(line.actor, request);
    return [{ ...blank, kind: 'access', code: 'task-access', serviceId, text }];
  }
  const topic = topicOf(history, record);
  const coded = codedSentence(record);
  if (coded !== undefined) return [{ ...topic, ...coded }];
  if (action === 'status report' || topic.kind === 'task') {
    const facts = (action === 'status report' ? reportFacts : stepFacts)(history, record);
    return facts.map((fact) => ({ ...blank, kind: 'task', ...fact }));
  }
  const ofService = serviceSentence(history, record);
  const { code, text } = ofService ?? sentenceOf(history, record);
  // A release may write its stack together with the service.
  const serviceId =
    topic.serviceId || (ofService && rows.find(({ table }) => table === 'services')?.id);
  return text === '' ? [] : [{ ...topic, serviceId: serviceId ?? '', code, text }];
}

/** A volume's record counts for the first service that mounts the volume, so that the service's timeline shows it. */
function topicOf({ view }: History, { action, rows }: TimelineRecord): typeof blank {
  if (rows.some(({ table }) => table === 'stacks')) return { ...blank, kind: 'release' };
  const volume = rows.find(({ table }) => table === 'volumes');
  if (volume !== undefined)
    return {
      ...blank,
      kind: 'volume',
      serviceId: slotsUsing(view, volume.id)[0]?.service.id ?? '',
    };
  const [row] = subjectTables.flatMap((name) => rows.find(({ table }) => table === name) ?? []);
  if (row === undefined || action.startsWith('cluster')) return blank;
  const kind = row.table.slice(0, -1);
  return {
    kind,
    serviceId: kind === 'service' ? row.id : '',
    nodeId: kind === 'node' ? row.id : '',
  };
}
