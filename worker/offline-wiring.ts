import type { Log } from '../common/ports/log.ts';
import type { TaskFiles } from '../common/ports/task-files.ts';
import { newAssignment, newAssignmentsMessage } from '../proto/gen/dispatcher.ts';
import { TaskSecrets } from './agent/task-secrets.ts';
import type { OfflineParts } from './backups/offline-containers.ts';
import type { DockerExecutor } from './executor/docker/docker-executor.ts';

/** Implements `OfflineParts.prepareOffline`. */
export function offlinePreparer(
  { files: taskFiles, log }: { readonly files: TaskFiles; readonly log: Log },
  executor: () => DockerExecutor,
): OfflineParts['prepareOffline'] {
  return async ({ assignment = newAssignment(), files }, signal) => {
    const body = await executor().bodyWithImage(assignment, signal);
    const secrets = new TaskSecrets(taskFiles, log, executor());
    secrets.receive(newAssignmentsMessage({ files }), new Set());
    await secrets.provide(assignment, signal);
    return { body, [Symbol.asyncDispose]: () => secrets.release(assignment) };
  };
}
