import { backoffMs } from '../../common/pure/backoff.ts';
import { ProgressMarks, workOf } from '../../common/pure/text/progress-text.ts';

const reportBackoff = { firstMs: 1000, maxMs: 30_000 };

/** Selects the progress messages that a task reports. Each report is a Raft write, and extends the default timeout of a release. */
export function progressFilter(): (message: string, nowMs: number) => boolean {
  const marks = new ProgressMarks();
  const begun = new ProgressMarks();
  let reports = 0;
  let nextMs = 0;
  return (message, nowMs) => {
    const isNewWork = begun.advances(workOf(message));
    if (!marks.advances(message) || (!isNewWork && nowMs < nextMs)) return false;
    nextMs = nowMs + backoffMs(reportBackoff, isNewWork ? reports : (reports += 1));
    return true;
  };
}
