// A status leaves the process with its code beside it. Release 0.3.0 keeps the unknown fields of a status, from a
// report or from the journal, and its manager would store a field that the cluster's level forbids.
import { isStoppingUnhealthy } from '../../common/pure/older-texts.ts';
import { newTaskReport, type TaskReport } from '../../proto/gen/dispatcher.ts';
import type { TaskStatus } from '../../proto/gen/objects.ts';

export function reportOf(taskId: string, status: TaskStatus): TaskReport {
  const { errorCode } = status;
  return newTaskReport({ taskId, errorCode, status: { ...status, errorCode: '' } });
}

export function statusIn(report: TaskReport | undefined): TaskStatus | undefined {
  if (report?.status === undefined) return undefined;
  const older = isStoppingUnhealthy(report.status.error) ? 'unhealthy' : '';
  return { ...report.status, errorCode: report.errorCode || older };
}
