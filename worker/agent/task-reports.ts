// A status leaves the process with its code, output, notice and readiness beside it, in a report or in the journal. A journal that
// a release before 0.4.0 has stored lacks those fields.
import { reportedMessage } from '../../common/pure/docker/health-note.ts';
import { isStoppingUnhealthy, splitStatusMessage } from '../../common/pure/cluster/older-texts.ts';
import {
  newStatusTexts,
  newTaskReport,
  type TaskIncident,
  type TaskReport,
} from '../../proto/gen/dispatcher.ts';
import type { TaskStatus } from '../../proto/gen/objects.ts';

/** A status on its node. The incidents are no part of the stored status. */
export interface StatusWithIncidents extends TaskStatus {
  readonly incidents?: readonly TaskIncident[];
}

export function reportOf(
  taskId: string,
  { incidents = [], ...status }: StatusWithIncidents,
): TaskReport {
  const { errorCode, message, output, notice, readiness } = status;
  return newTaskReport({
    taskId,
    errorCode,
    readiness,
    incidents,
    texts: output || notice ? newStatusTexts({ message, output, notice }) : undefined,
    status: {
      ...status,
      message: reportedMessage(status),
      output: '',
      notice: '',
      errorCode: '',
      readiness: undefined,
    },
  });
}

export function statusIn(report: TaskReport | undefined): StatusWithIncidents | undefined {
  if (report?.status === undefined) return undefined;
  const { message, output, notice } = report.texts ?? splitStatusMessage(report.status.message);
  const older = isStoppingUnhealthy(report.status.error) ? 'unhealthy' : '';
  return {
    ...report.status,
    message,
    output,
    notice,
    errorCode: report.errorCode || older,
    readiness: report.readiness,
    ...(report.incidents.length > 0 && { incidents: report.incidents }),
  };
}
