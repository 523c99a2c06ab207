import { Table } from '../../../proto/gen/objects.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import { clusterSubject, type Finding, type ProblemSources } from './finding.ts';

/** Notifiers whose deliveries fail. */
export function notifierFindings({ view }: ProblemSources): readonly Finding[] {
  if (isRehearsal(view)) return [];
  return view
    .rows(Table.notifiers)
    .filter(({ state }) => state.error !== '')
    .map(({ id, state }) => ({
      kind: 'notify-failed',
      subject: clusterSubject,
      cause: `deliveries to notifier ${id} fail: ${state.error}`,
      remedy: `fix the receiver and run "shoal notify test ${id}", or run "shoal notify rm ${id}"`,
      sinceMs: state.failingSinceMs,
    }));
}
