import { Table } from '../../../proto/gen/objects.ts';
import { isVisiblePreview } from '../../stacks/previews/rules/previews.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import { isSuspended } from '../../volumes/rules/previews.ts';
import type { Finding, ProblemSources } from './finding.ts';

/** A removal that takes longer than this is stuck. */
const stuckAfterMs = 60_000;

/** Previews that the leader cannot or may not remove. */
export function previewFindings({ view, nowMs }: ProblemSources): readonly Finding[] {
  return view.rows(Table.stacks).flatMap((stack): Finding[] => {
    const { id } = stack;
    const { preview } = stack.releases;
    if (preview === undefined || !isVisiblePreview(view, stack) || isRehearsal(view)) return [];
    const about = { kind: 'preview-stuck', subject: { Type: 'stack', ID: id, Name: id } } as const;
    if (isSuspended(view, preview)) {
      const cause = `preview ${id} does not expire, because the cluster was restored or recovered, and someone may have kept it since`;
      const remedy = `deploy it again with --expires, or run "shoal stack keep ${id}" or "shoal stack rm --volumes ${id}"`;
      return [{ ...about, cause, remedy }];
    }
    const sinceMs = preview.removingSinceMs + stuckAfterMs;
    if (preview.removingSinceMs === 0 || nowMs < sinceMs) return [];
    const cause = `preview ${id} has expired, but its removal waits: ${preview.obstacle || 'the leader has not finished it'}`;
    const remedy =
      'the removal continues once that is resolved; if a node is lost for good, remove it with "shoal cluster rm NODE"';
    return [{ ...about, cause, remedy, sinceMs }];
  });
}
