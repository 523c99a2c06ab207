// Decides which images a standby's node needs for a failover.
import type { NodeId } from '../../../../common/pure/ids.ts';
import type { FetchImageRequest } from '../../../../proto/gen/images.ts';
import { followersOf } from '../../../volumes/rules/groups/group-volumes.ts';
import { standbyNode } from '../../../standby/rules/pairs.ts';
import { isJobSpec } from '../../../store/job.ts';
import type { VolumeRow } from '../../../store/tables/volumes.ts';
import type { StoreView } from '../../../store/view.ts';
import { placedTasks } from '../../../volumes/rules/groups/groups.ts';
import { fetchRequestOf } from '../../rules/image-fetch.ts';

export interface StandbyNeed {
  readonly key: string;
  readonly nodeId: NodeId;
  readonly service: string;
  readonly request: FetchImageRequest;
  /** A failover would start this image. */
  readonly isVital: boolean;
  /** An earlier fetch has failed, so the standby cannot take over until this one succeeds. */
  readonly isUrgent: boolean;
}

/** While an update is paused, a replacement runs the image of the task that it replaces. */
export function standbyNeeds(view: StoreView, pairs: readonly VolumeRow[]): readonly StandbyNeed[] {
  const nodeId = pairs[0] && standbyNode(view, pairs[0])?.id;
  if (nodeId === undefined) return [];
  const hasFailed = pairs.some(({ home }) => home.standbyImageError !== '');
  return followersOf(view, pairs).flatMap((service) => {
    const running = placedTasks(view, service).map(({ revision }) => revision);
    return [...new Set([service.current, ...running])].map((revision) => {
      const { spec, version } = revision;
      const isVital = !isJobSpec(spec) && (running.length === 0 || running.includes(revision));
      return {
        key: `${nodeId} ${service.id} ${version}`,
        nodeId,
        service: spec.name,
        request: fetchRequestOf(view, spec),
        isVital,
        isUrgent: isVital && hasFailed,
      };
    });
  });
}
