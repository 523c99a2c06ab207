import { Allocator } from './allocator/allocator.ts';
import { FailedJoinDecider } from './ca/failed-joins.ts';
import { RootRotationDecider } from './ca/rotation-decider.ts';
import { GlobalDecider } from './orchestrator/global/global.ts';
import { JobDecider } from './orchestrator/job/job.ts';
import { MoveDecider } from './orchestrator/move/move.ts';
import { ReaperDecider } from './orchestrator/reaper/reaper.ts';
import { RebalanceDecider } from './orchestrator/rebalance/rebalance.ts';
import { ReplicatedDecider } from './orchestrator/replicated/replicated.ts';
import { RestartDecider } from './orchestrator/restart/restart.ts';
import type { ImageFetches } from './orchestrator/update/image-needs.ts';
import type { TrafficSource } from './orchestrator/update/update-watch.ts';
import { UpdateDecider } from './orchestrator/update/update.ts';
import { spreadPlanner } from './volumes/placement/rebalance-plan.ts';
import { VolumeDecider } from './volumes/placement/volume-decider.ts';
import { hasRoom } from './scheduler/has-room.ts';
import { Scheduler } from './scheduler/scheduler.ts';
import type { Decider } from './store/decider.ts';
import { GroupDecider } from './volumes/placement/group-decider.ts';
import { MeshDecider } from './mesh/mesh-decider.ts';
import { StandbyLabelDecider } from './standby/placement/standby-label-decider.ts';

/**
 * Creates the deciders for one leader term, in the order in which they receive each store event.
 */
export function standardDeciders(
  traffic?: TrafficSource,
  images?: ImageFetches,
): readonly Decider[] {
  const scheduler = new Scheduler();
  return [
    new ReplicatedDecider(),
    new GlobalDecider(),
    new JobDecider(),
    new VolumeDecider(),
    new StandbyLabelDecider(),
    new UpdateDecider(hasRoom, traffic, images),
    new Allocator(),
    scheduler,
    new RestartDecider(),
    new MoveDecider(),
    new GroupDecider(),
    new RebalanceDecider(hasRoom, spreadPlanner(scheduler.derivedIndex)),
    new ReaperDecider(),
    new RootRotationDecider(),
    new MeshDecider(),
    new FailedJoinDecider(),
  ];
}
