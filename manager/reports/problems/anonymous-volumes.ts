import { mapInSteps, type Steps } from '../../../common/pure/steps.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { copiesOf } from '../../volumes/rules/copies.ts';
import { imageVolumesOfTask, droppedVolumesOf } from '../../volumes/rules/slots.ts';
import { servicesOfStack } from '../../stacks/rules/stack.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import type { Finding, ProblemSources } from './finding.ts';
import { isAnonymousName } from '../../../common/pure/volumes/image-volumes.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { lastPlaced } from '../../specs/tasks/succession.ts';

/** How long data that a replaced task has left behind stays a problem. */
const abandonedShownMs = 86_400_000;

/** Services of releases that run without the data of a volume that only an image declares. */
export function* anonymousVolumeFindings({
  view,
  nowMs,
}: ProblemSources): Steps<readonly Finding[]> {
  const found = yield* mapInSteps(view.rows(Table.stacks), ({ id }) =>
    servicesOfStack(view, id).flatMap(
      (service) => droppedData(view, service) ?? abandonedData(view, service, nowMs) ?? [],
    ),
  );
  return found.flat();
}

/** An update outside a release asks no question, and accepted leftovers still take up space. */
function droppedData(view: StoreView, { id, current }: ServiceRow): Finding | undefined {
  const { name, task } = current.spec;
  // The spec may mount such a volume by name at another path, as an upgrade to PostgreSQL 18 requires.
  const volume = droppedVolumesOf(view, current.spec)
    .filter((one) => !task?.container?.mounts.some(({ source }) => source === one.name))
    .find((one) => copiesOf(view, one.name).some(({ copy }) => !copy.empty));
  return (
    volume && {
      kind: 'volume-anonymous',
      subject: { Type: 'service', ID: id, Name: name },
      cause: `service ${name} runs without the data of volume ${volume.name}, because its image no longer declares ${volume.target}`,
      remedy: `deploy the former image again; if the data may be lost, remove the volume or declare the path disposable in x-shoal.mounts`,
      sinceMs: current.writtenAtMs,
    }
  );
}

/** Reads stored tasks: 0.3.0 replaced a task without its anonymous volumes, also if its node was only stopped for an upgrade. */
function abandonedData(
  view: StoreView,
  { id, current }: ServiceRow,
  nowMs: number,
): Finding | undefined {
  const { name } = current.spec;
  for (const task of view.tasksOfService(id)) {
    if (!isLive(task) || task.slot === 0 || nowMs - task.createdAtMs > abandonedShownMs) continue;
    const volume = imageVolumesOfTask(view, task).find((one) => isAnonymousName(one.name));
    if (volume === undefined) continue;
    const isFormer = (other: TaskRow): boolean =>
      other.revision.version === task.revision.version &&
      other.runningSinceMs > 0 &&
      imageVolumesOfTask(view, other).length === 0;
    const former = lastPlaced(view.tasksOfSlot(id, task.slot).filter(isFormer));
    if (former === undefined) continue;
    const place = `${former.containerId.slice(0, 12)}:${volume.target}`;
    return {
      kind: 'volume-anonymous',
      subject: { Type: 'service', ID: id, Name: name },
      cause: `service ${name} got a new task before the upgrade was complete, and started without its data in ${volume.target}`,
      remedy: `fetch the earlier data with "docker cp -a ${shellQuote(place)} DIRECTORY" on ${nodeNameOf(view, former.nodeId)}, or declare the path disposable in x-shoal.mounts; this problem ends after a day`,
      sinceMs: task.createdAtMs,
    };
  }
  return undefined;
}
