// Project files that a container has changed too. Only the node of a writable copy can find them.
import { splitStatusMessage } from '../../common/pure/older-texts.ts';
import { filesAnswer, keptNotice } from '../../common/pure/tree-mounts.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import { ReleaseState } from '../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { deployedStack } from '../specs/deployed.ts';
import { activeRelease, partsOf } from '../specs/stack.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import { isLive } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { hashesOf } from '../volumes/rules/file-trees.ts';
import { commonMounts } from '../volumes/rules/writers.ts';

/** What a node must know of the deploy that ships the files of `spec`. A rollback tells it nothing, and so is never refused. */
export function fileDeployOf(
  view: StoreView,
  spec: ServiceSpec,
): Pick<Assignment, 'deploysFiles' | 'acceptedCopies'> {
  const files = hashesOf(spec).join();
  const stack = files === '' ? undefined : deployedStack(view, spec);
  const release = activeRelease(stack);
  const isDeploy = release?.state === ReleaseState.releaseRunning && release.rollbackTo === 0;
  const part = (isDeploy ? partsOf(view, release) : []).find(
    ({ spec: { service } }) => service?.name === spec.name && hashesOf(service).join() === files,
  );
  if (part === undefined) return { deploysFiles: false, acceptedCopies: [] };
  return {
    deploysFiles: hashesOf(part.before).join() !== files,
    acceptedCopies: commonMounts(spec)
      .map(({ source }) => source)
      .filter((volume) => stack?.releases.answers.includes(filesAnswer(volume))),
  };
}

function noticeOf({ notice, message }: TaskRow): string {
  return notice || splitStatusMessage(message).notice;
}

/** Names the shipped files that a node has not updated, because a container had changed them. */
export function fileConflictOf(view: StoreView, service: ServiceRow): string | undefined {
  const notice = view
    .tasksOfService(service.id)
    .filter((task) => isLive(task))
    .map(noticeOf)
    .find((one) => one !== '' && !one.startsWith(keptNotice));
  return notice && `files of ${service.current.spec.name} were ${notice}`;
}

/** The conflict as a warning of a plan. */
export function unappliedWarning(
  view: StoreView,
  service: ServiceRow | undefined,
): string | undefined {
  const conflict = service && fileConflictOf(view, service);
  return conflict && `${conflict}; "shoal status" says how to apply your edit`;
}

/** For a verdict: also says where the tasks of the current spec, a job's included, have kept a container's files. */
export function conflictWarning(view: StoreView, service: ServiceRow | undefined): string {
  if (service === undefined) return '';
  const kept = view
    .tasksOfService(service.id)
    .filter((task) => task.revision === service.current && task.notice.startsWith(keptNotice))
    .map(({ notice }) => `files of ${service.current.spec.name} were ${notice}`);
  return [unappliedWarning(view, service), ...kept].filter(Boolean).join('. ');
}
