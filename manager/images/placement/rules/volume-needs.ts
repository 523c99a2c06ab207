// Decides which images a node needs before a volume's services come to it, by a move or by a standby's takeover.
import { asId } from '../../../../common/pure/ids.ts';
import { TaskState } from '../../../../proto/gen/objects.ts';
import { keepsImage } from '../../../lifecycle/image-holders.ts';
import type { ImageNeed } from '../../../orchestrator/update/image-needs.ts';
import { followersOf } from '../../../volumes/rules/groups/group-volumes.ts';
import { standbyNode } from '../../../standby/rules/pairs.ts';
import { isJobSpec } from '../../../store/job.ts';
import type { VolumeRow } from '../../../store/tables/volumes.ts';
import type { StoreView } from '../../../store/view.ts';
import { stopsTasks } from '../../../volumes/rules/changes.ts';
import { placedTasks } from '../../../volumes/rules/groups/groups.ts';

/** One need for each version of the running tasks that the volumes' move has yet to stop. */
export function moveNeeds(view: StoreView, volumes: readonly VolumeRow[]): readonly ImageNeed[] {
  const [first] = volumes;
  if (first?.operation === undefined || stopsTasks(first)) return [];
  const nodeId = asId<'node'>(first.operation.toNodeId);
  const running = followersOf(view, volumes)
    .flatMap((service) => placedTasks(view, service))
    .filter(
      (task) => task.reportedState === TaskState.running && task.nodeId === first.home.nodeId,
    );
  return [...new Map(running.map((task) => [task.revision, task])).values()].map((task) => {
    const keepsCopy = keepsImage(view, { ...task, nodeId });
    return { key: task.id, nodeId, spec: task.revision.spec, isRequired: true, keepsCopy };
  });
}

/** A need is required if a failover would start its image. While an update is paused, a replacement runs the image of the task that it replaces. */
export function standbyNeeds(view: StoreView, pairs: readonly VolumeRow[]): readonly ImageNeed[] {
  const nodeId = pairs[0] && standbyNode(view, pairs[0])?.id;
  if (nodeId === undefined) return [];
  const barsTakeover = pairs.some(({ home }) => home.standbyImageError !== '');
  return followersOf(view, pairs).flatMap((service) => {
    const running = placedTasks(view, service).map(({ revision }) => revision);
    return [...new Set([service.current, ...running])].map((revision) => {
      const { spec, version } = revision;
      const isRequired = !isJobSpec(spec) && (running.length === 0 || running.includes(revision));
      const key = `${nodeId} ${service.id} ${version}`;
      return { key, nodeId, spec, isRequired, isUrgent: isRequired && barsTakeover };
    });
  });
}
