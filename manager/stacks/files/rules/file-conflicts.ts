// Project files that a container has changed too. Only the node of a writable copy can find them.
import type { NodeId } from '../../../../common/pure/ids.ts';
import { splitStatusMessage } from '../../../../common/pure/cluster/older-texts.ts';
import {
  cleanTarget,
  filesAnswer,
  keptNotice,
} from '../../../../common/pure/stacks/tree-mounts.ts';
import type { Assignment } from '../../../../proto/gen/dispatcher.ts';
import { ReleaseState, Table } from '../../../../proto/gen/objects.ts';
import type { Mount, ServiceSpec } from '../../../../proto/gen/specs.ts';
import { deployedStack } from '../../rules/deployed.ts';
import { isChanged, latestRelease, partsOf, stackOf } from '../../rules/stack.ts';
import type { StoreEvent } from '../../../store/events.ts';
import type { ServiceRow, TaskRow } from '../../../store/rows.ts';
import { isLive } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';

type FileDeploy = Pick<
  Assignment,
  'deployId' | 'acceptedCopies' | 'undoneDeployId' | 'rollsBackFiles'
>;

/** What a node must know of the release that ships the files of `spec`. Without one, it moves no file of a container. */
export function fileDeployOf(view: StoreView, spec: ServiceSpec): FileDeploy {
  const none = { deployId: '', acceptedCopies: [], undoneDeployId: '', rollsBackFiles: false };
  const files = copiesOf(spec);
  const stack = files === '' || spec.oneOff ? undefined : deployedStack(view, spec);
  const release = latestRelease(stack);
  if (release === undefined) return none;
  const part = partsOf(view, release)
    .filter(isChanged)
    .find(({ spec: { service } }) => service?.name === spec.name && copiesOf(service) === files);
  const differs = part !== undefined && copiesOf(part.before) !== files;
  // The rollback may end before the node of a task that has run all along hears of it.
  if (
    [ReleaseState.releaseRollingBack, ReleaseState.releaseRolledBack].some(
      (one) => one === release.state,
    )
  )
    return differs ? none : { ...none, undoneDeployId: release.id };
  if (part === undefined || release.state !== ReleaseState.releaseRunning) return none;
  if (release.rollbackTo !== 0) return { ...none, rollsBackFiles: differs };
  const acceptedCopies = copyMounts(spec)
    .map(({ source }) => source)
    .filter((volume) => stack?.releases.answers.includes(filesAnswer(volume)));
  return differs || acceptedCopies.length > 0
    ? { ...none, deployId: release.id, acceptedCopies }
    : none;
}

/** The tasks of a node whose `fileDeployOf` an event may have changed. */
export function tasksWithNewFileDeploy(
  view: StoreView,
  event: StoreEvent,
  nodeId: NodeId,
): readonly TaskRow[] {
  if (event.table !== Table.stacks) return [];
  const was = latestRelease(event.before);
  const is = latestRelease(event.after);
  if (was?.id === is?.id && was?.state === is?.state) return [];
  return view
    .tasksOfNode(nodeId)
    .filter(({ revision: { spec } }) => stackOf(spec) === event.key && copiesOf(spec) !== '');
}

/** The mounts of the volumes that hold writable copies. */
export function copyMounts({ task }: ServiceSpec): readonly Mount[] {
  const { mounts = [], trees = [] } = task?.container ?? {};
  return mounts.filter((mount) =>
    trees.some(({ writable, target }) => writable && target === cleanTarget(mount.target)),
  );
}

function copiesOf(spec: ServiceSpec | undefined): string {
  const trees = spec?.task?.container?.trees ?? [];
  return trees.flatMap(({ writable, hash }) => (writable ? hash : [])).join();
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
