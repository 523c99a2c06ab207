import type { Op } from '../../../proto/gen/changeset.ts';
import { VolumeOperationKind, VolumeOperationState, Table } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import {
  activeOperation,
  beginOperation,
  leftOutOfMove,
  readVolume,
  stopsTasks,
} from '../rules/changes.ts';
import { homeNode } from '../rules/copies.ts';
import { isStranded, keepsVolumes } from '../rules/holds.ts';
import { volumeGroup, slotsBoundTo } from '../rules/users.ts';
import { isExcludedBy } from '../../lifecycle/fitness.ts';
import { remainingMs } from '../../orchestrator/slot/decision-time.ts';
import { readNode } from '../../orchestrator/slot/drafts.ts';
import { noDecision, placeholderId, type DecideTime, type Decision } from '../../store/decider.ts';
import { deleteFacetOp, homeOf } from '../../store/ops.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { hasBehaviour } from '../../specs/services/behaviours.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import { ComposeLabel } from '../../../common/pure/labels/labels.ts';
import { tiedVolumes, usersOf } from '../rules/groups/group-volumes.ts';
import { asksForReboot } from '../../specs/nodes/reboot.ts';
import { pickTarget, readyStandby } from '../../standby/placement/standby-swap.ts';
import { asId } from '../../../common/pure/ids.ts';
import { describeImpairment, healthOf, isStalled } from '../../lifecycle/node-health.ts';
import { onVolumes, rulingOn } from '../../operations/ruling.ts';
import { wouldFit } from '../../scheduler/has-room.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { isTerminal } from '../../store/task-state.ts';
import { checkVolumes } from '../transition/check.ts';

/** The pause after an automatic move has failed. It grows with each further failure. */
const retryMs = 30_000;
/** The pause after a first failure that has left the tasks stopped, because their home takes no new ones. */
const urgentRetryMs = 2000;
const failuresKeptMax = 10;

/** Volumes that move together, and their home. */
interface Group {
  readonly view: StoreView;
  readonly volumes: readonly VolumeRow[];
  readonly node: NodeRow;
}

/**
 * Moves a volume, with those tied to it, off a home that is drained or that the constraints of one
 * of its services exclude. If no move is possible, it stores a failed one with the reason, which
 * stops the tasks. It withdraws either when the home is acceptable again, and a move whose destination stalls
 * or whose services gain a volume.
 */
export function planEviction(view: StoreView, volume: VolumeRow, now: DecideTime): Decision {
  const node = homeNode(view, volume);
  if (!isReporting(node)) return noDecision;
  // Nearly always the volume stays, and its placement group need not be searched.
  const own = { view, volumes: volumeGroup(view, volume), node };
  if (!mustLeave(own) && !own.volumes.some(isWithdrawable)) return noDecision;
  const group = { view, volumes: tiedVolumes(view, volume), node };
  const hasStalledTarget = group.volumes.some((row) =>
    isStalled(view.node(asId<'node'>(activeOperation(row)?.toNodeId ?? ''))),
  );
  const hasGrown = own.volumes.some((row) => leftOutOfMove(view, row));
  if (!mustLeave(group) || hasStalledTarget || hasGrown) return withdraw(group);
  // The move waits for releases and jobs later, as an operation of its own.
  const names = group.volumes.map(({ id }) => id);
  const { awaited } = rulingOn(view, onVolumes(view, 'drain', names));
  if (awaited.some(({ volumes }) => volumes)) return noDecision;
  const failed = group.volumes.find(isStranded)?.operation;
  const hasTried = failed !== undefined && failed.toNodeId !== '';
  const failedNodeIds = [...(failed?.failedNodeIds ?? []), ...(hasTried ? [failed.toNodeId] : [])];
  const isUrgent = hasTried && failed.stoppedAtMs > 0 && failedNodeIds.length === 1;
  const delayMs = isUrgent ? urgentRetryMs : retryMs * failedNodeIds.length;
  const delay = { sinceMs: failed?.endedAtMs ?? 0, delayMs };
  const restMs = hasTried ? remainingMs(delay, now) : 0;
  if (restMs > 0) return { ...noDecision, wakeAtMs: now.nowMs + restMs };
  return attempt(group, failedNodeIds.slice(-failuresKeptMax), now);
}

function attempt(group: Group, failedNodeIds: readonly string[], now: DecideTime): Decision {
  const { view, volumes, node } = group;
  const target = whyImmovable(group) ?? pickTarget(view, volumes, failedNodeIds);
  if (whyMoveWaits(group) !== undefined) return { ...noDecision, wakeAtMs: now.nowMs + retryMs };
  const fields = {
    id: placeholderId(0),
    kind: VolumeOperationKind.operationMove,
    automatic: true,
    startedAtMs: now.clusterMs,
    failedNodeIds,
  };
  if (typeof target !== 'string') {
    const ops = beginOperation(volumes, { ...fields, toNodeId: target.id });
    const route = ` from ${nodeName(node)} to ${nodeName(target)}`;
    return decision(group, { action: 'volume move started', suffix: route }, ops);
  }
  // A task that ends on another node may free the room that the move needs.
  const wakeAtMs = now.nowMs + retryMs;
  if (volumes.every((row) => isStranded(row) && row.operation?.error === target))
    return { ...noDecision, wakeAtMs };
  const state = VolumeOperationState.operationFailed;
  const failure = { ...fields, state, error: target, endedAtMs: now.clusterMs };
  const reason = { action: 'volume cannot move', suffix: ` (${target})` };
  return { ...decision(group, reason, beginOperation(volumes, failure)), wakeAtMs };
}

/** Names the stalled or suspect node without which the volumes cannot move. Their tasks run until it has recovered or is given up. */
export function whyMoveWaits(group: Group): string | undefined {
  const { view, volumes, node: home } = group;
  if (whyImmovable(group) !== undefined) return undefined;
  const target = pickTarget(view, volumes, []);
  const mayFit = (node: NodeRow): boolean =>
    node.id !== home.id &&
    node.spec.availability === NodeAvailability.active &&
    usersOf(view, volumes).every((service) => wouldFit(view, service, node));
  const isAway = (node: NodeRow): boolean => isStalled(node) || healthOf(node) === 'suspect';
  // A standby can take over from a stalled home.
  const source = volumes.some((row) => row.home.standby === undefined) ? [home] : [];
  const targets =
    typeof target === 'string' ? view.nodes().filter(isAway).filter(mayFit) : [target];
  const awaited = [...source, ...targets].find(isAway);
  // A node creates no network of the same name until the tasks on the removed one have ended.
  const isLeftOver = (task: TaskRow): boolean =>
    !isTerminal(task) &&
    usersOf(view, volumes).some(
      ({ current }) => stackOf(current.spec) === stackOf(task.revision.spec),
    ) &&
    task.revision.spec.task?.networks.some((one) => !view.row(Table.networks, one.target)) === true;
  if (!awaited && typeof target !== 'string' && view.tasksOfNode(target.id).some(isLeftOver))
    return `it waits for ${nodeName(target)}: tasks of a removed network are still stopping there`;
  return (
    awaited &&
    `it waits for ${nodeName(awaited)}: ${describeImpairment(awaited) || 'that node does not answer'}`
  );
}

/** A move whose tasks have stopped is nearly done, so it is left to finish. */
function isWithdrawable(row: VolumeRow): boolean {
  return isStranded(row) || (activeOperation(row)?.automatic === true && !stopsTasks(row));
}

function withdraw(group: Group): Decision {
  const withdrawn = group.volumes.filter(isWithdrawable);
  if (withdrawn.length === 0) return noDecision;
  const ops = withdrawn.map(({ id: key }) => deleteFacetOp({ ...homeOf.volumeOperation, key }));
  return decision(group, { action: 'volume stays', suffix: ` on ${nodeName(group.node)}` }, ops);
}

/** A volume that no service uses stays where it is. For a reboot, only volumes whose standby is ready leave. */
function mustLeave(group: Group): boolean {
  const { view, volumes, node } = group;
  const swaps = asksForReboot(node.spec) && readyStandby(view, volumes) && !whyImmovable(group);
  if (keepsVolumes(node) && !swaps) return false;
  const isDrained = node.spec.availability === NodeAvailability.drain;
  return volumes
    .flatMap(({ id }) => slotsBoundTo(view, id))
    .some(({ service }) => isDrained || isExcludedBy(service.current, node));
}

/** Returns why the volumes cannot move to any node, or undefined. */
export function whyImmovable({ view, volumes, node }: Group): string | undefined {
  const refusal = checkVolumes(
    view,
    'move',
    volumes.map(({ id }) => id),
  ).find(({ effect }) => effect === 'refuse');
  if (refusal !== undefined) return refusal.text;
  const sticky = volumes
    .flatMap(({ id }) => slotsBoundTo(view, id))
    .map(({ service }) => service.current)
    .find(
      ({ spec }) =>
        hasBehaviour(spec, ComposeLabel.sticky) &&
        nodeMatcher(spec.task?.placement?.constraints ?? [])(node),
    );
  return sticky && `service ${sticky.spec.name} has the label ${ComposeLabel.sticky}`;
}

function decision(
  { view, volumes, node }: Group,
  { action, suffix }: { readonly action: string; readonly suffix: string },
  ops: readonly Op[],
): Decision {
  const reason = reasonWith(action, volumes.map(({ id }) => id).join(', ') + suffix);
  const reads = [...volumes.flatMap(({ id }) => readVolume(view, id)), ...readNode(node.id, node)];
  return { ...noDecision, sets: [{ reason, reads, claims: [], ops }] };
}
