import { ComposeLabel, MoveLabel } from '../../../common/pure/labels.ts';
import {
  MountType,
  RestartCondition,
  UpdateOrder,
  type Mount,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { isExclusive } from '../../volumes/rules/mounts.ts';
import { hasImageVolumes } from '../../volumes/rules/slots.ts';
import { tieOf } from '../../volumes/rules/tie.ts';
import type { DecideTime } from '../../store/decider.ts';
import { hasFeature } from '../../store/levels.ts';
import { hasBehaviour } from '../../specs/behaviours.ts';
import { asksToStopFirst } from '../../specs/move-labels.ts';
import { replicasOf } from '../../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeLoss } from '../restart/node-health.ts';
import { remainingMs } from '../slot/decision-time.ts';
import { Freshness } from '../slot/freshness.ts';
import { keptRevision } from '../slot/kept-revision.ts';
import { settingsOf } from '../update/update-config.ts';
import { isUp } from '../../store/task-state.ts';

/** How long a task on a drained node keeps running while its replacement is not. */
const drainMs = 60_000;

/**
 * Returns why the service must not run one more task than it has replicas, or undefined if that is
 * safe: it updates start-first, or has several replicas and no volume or bind mount.
 */
export function whyNoExtraTask(view: StoreView, service: ServiceRow): string | undefined {
  const { spec } = service.current;
  const mode = spec.mode?.mode;
  if (mode?.kind !== 'replicated') return mode?.kind === 'global' ? 'global service' : 'job';
  if (!hasFeature(view, 'moves')) return 'a manager runs an older version of Shoal';
  if (asksToStopFirst(spec)) return `label ${MoveLabel.drain}=stop-first`;
  if (hasBehaviour(spec, ComposeLabel.sticky)) return `label ${ComposeLabel.sticky}`;
  if (spec.task?.restart?.condition === RestartCondition.restartNone)
    return 'restart condition is none';
  if (hasImageVolumes(view, spec)) return 'a volume of its image';
  if (spec.update?.order === UpdateOrder.startFirst && !isExclusive(spec)) return undefined;
  return storageOf(spec) ?? ((replicasOf(service) ?? 0) > 1 ? undefined : 'single replica');
}

/** Names the spec's first volume or bind mount, such as `volume pgdata`. */
export function storageOf(spec: ServiceSpec): string | undefined {
  const mount = spec.task?.container?.mounts.find(({ type }) => type !== MountType.tmpfs);
  return mount && describeMount(mount);
}

function describeMount({ type, source, target }: Mount): string {
  return `${type === MountType.bind ? 'bind mount' : 'volume'} ${source || target}`;
}

/** Returns why a drain stops the task before its replacement starts, or undefined if it does not. */
export function whyStopsFirst(view: StoreView, task: TaskRow): string | undefined {
  const service = view.service(task.serviceId);
  if (service === undefined) return 'service removed';
  const why = whyNoExtraTask(view, service);
  if (why !== undefined) return why;
  if (tieOf(view, task) !== 'free' || nodeLoss(view, task) === 'reboot')
    return storageOf(task.revision.spec);
  if (!isUp(task)) return 'not running';
  const isStopFirst =
    settingsOf(view, service.current.spec, service.lifecycle).order === UpdateOrder.stopFirst;
  const isUpdated =
    new Freshness(view, service).isStale(task) &&
    keptRevision(view, service, task.revision) === undefined;
  return isStopFirst && isUpdated ? 'waits for a stop-first update' : undefined;
}

/** True when a drain has begun to move the task. */
export function isDrainMove({ move }: TaskRow): boolean {
  return move !== undefined && !move.byRebalance;
}

/**
 * Returns how much longer a task on a drained node may run while it waits for its replacement, or 0.
 * Until then the task belongs to the move decider, and afterwards to the restart decider.
 */
export function msKeptForDrain(view: StoreView, task: TaskRow, now: DecideTime): number {
  if (!isUp(task) || nodeLoss(view, task) !== 'drained') return 0;
  if (task.move !== undefined && isDrainMove(task))
    return remainingMs({ sinceMs: task.move.sinceMs, delayMs: drainMs }, now);
  return whyStopsFirst(view, task) === undefined ? drainMs : 0;
}
