// Decides which nodes fetch which images before a release or an update stops anything.
import { digestOf } from '../../../../common/pure/images/image-reference.ts';
import { PartAction, ReleaseState, Table, type Release } from '../../../../proto/gen/objects.ts';
import { UpdateFailureAction, UpdateOrder, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import { Freshness } from '../../../orchestrator/slot/freshness.ts';
import type { ImageNeed } from '../../../orchestrator/update/image-needs.ts';
import { settingsOf } from '../../../orchestrator/update/update-config.ts';
import { isRollback } from '../../../orchestrator/update/update-status.ts';
import { Candidate } from '../../../scheduler/candidate.ts';
import type { Demand } from '../../../scheduler/filters/filter.ts';
import { FilterPipeline } from '../../../scheduler/filters/pipeline.ts';
import { noLoad, withTasks, type NodeLoad } from '../../../scheduler/node-index.ts';
import { demandOf } from '../../../scheduler/place-group.ts';
import { isSticky } from '../../../lifecycle/sticky-node.ts';
import { isSameVersion } from '../../../specs/tasks/same-container.ts';
import { compareText } from '../../../store/order.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../../store/rows.ts';
import type { PartRow } from '../../../store/tables/stacks.ts';
import { isLive, isPlaced, isUp } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { boundUses } from '../../../volumes/rules/mounts.ts';
import { droppedVolumesOf } from '../../../volumes/rules/slots.ts';
import {
  activeRelease,
  isMember,
  partsOf,
  serviceOfPart,
  stackOf,
} from '../../../stacks/rules/stack.ts';
import { healthOf, isStalled } from '../../../lifecycle/node-health.ts';
import { imageOf } from '../../rules/image-fetch.ts';
import { volumeRow } from '../../../volumes/rules/users.ts';
import { archiveNeeds } from '../../pushed/rules/archive-needs.ts';
import { entriesFor } from '../../../stacks/data/rules/data-record.ts';
import { hashesOf } from '../../../volumes/rules/file-trees.ts';
import { copiedData } from '../../../stacks/postgres-upgrade/rules/upgrades.ts';

/** The needs of each service of a release that has not taken its first step. One that only adds services stops nothing, and needs only the images that may change which data a service gets. */
export function needsOfRelease(
  view: StoreView,
  release: Release,
): readonly { readonly part: PartRow; readonly needs: readonly ImageNeed[] }[] {
  const parts = partsOf(view, release);
  const hasBegun = Boolean(release.data?.phase) || parts.some(({ step }) => step !== undefined);
  if (release.state !== ReleaseState.releaseRunning || hasBegun) return [];
  const onlyAdds = parts.every(({ before }) => before === undefined);
  const { data: record, copy } = view.row(Table.stacks, parts[0]?.spec.stack ?? '')?.memory ?? {};
  return parts.filter(isMember).flatMap((part) => {
    const { service: spec, action } = part.spec;
    if (spec === undefined || action === PartAction.partUnchanged) return [];
    const service = serviceOfPart(view, part);
    if (service !== undefined && isSameVersion(service.current.spec, spec)) return [];
    const tasks = service === undefined ? [] : view.tasksOfService(service.id);
    const replaced = tasks.filter((task) => isLive(task) && isPlaced(task));
    const [data = copiedData(view, copy, spec)?.mount] = entriesFor(record?.mounts ?? [], spec);
    const formerImage = service ? imageOf(service.current.spec) : data?.image;
    const archives =
      formerImage === imageOf(spec) ? [] : archiveNeeds(view, { release, parts, spec });
    const isKnown = (formerImage ?? imageOf(spec)) === imageOf(spec);
    if (onlyAdds && isKnown && droppedVolumesOf(view, spec).length === 0)
      return archives.length > 0 ? { part, needs: archives } : [];
    const homeId = data && volumeRow(view, data.volume)?.home.nodeId;
    const hasRun = (id: string): boolean =>
      id === homeId || replaced.some(({ nodeId }) => nodeId === id);
    const needs = needsOf(view, { scope: part.id, service, spec, replaced, homeId }).map((need) =>
      hasRun(need.nodeId) ? { ...need, formerImage } : need,
    );
    return { part, needs: [...needs, ...archives] };
  });
}

/** The needs of an update that stops running tasks first. A rollback waits only if its tasks cannot move to a node that has the image. */
export function needsOfUpdate(view: StoreView, service: ServiceRow): readonly ImageNeed[] {
  const { id, current, lifecycle } = service;
  const { spec } = current;
  const { order, failureAction, maxFailureRatio } = settingsOf(view, spec, lifecycle);
  if (order !== UpdateOrder.stopFirst) return [];
  const freshness = new Freshness(view, service);
  const replaced = view
    .tasksOfService(id)
    .filter((task) => isLive(task) && isUp(task) && freshness.isStale(task));
  if (replaced.length === 0) return [];
  if (isRollback(lifecycle) && !staysPut(view, service, replaced)) return [];
  const needs = needsOf(view, { scope: `${id}/${current.version}`, service, spec, replaced });
  const isTolerant = failureAction === UpdateFailureAction.updateContinue || maxFailureRatio > 0;
  return isTolerant ? needs.map((need) => ({ ...need, isRequired: false })) : needs;
}

/** The specs that an update or a release is about to give the task's successor. */
export function nextSpecs(view: StoreView, task: TaskRow): readonly (ServiceSpec | undefined)[] {
  const release = activeRelease(view.row(Table.stacks, stackOf(task.revision.spec)));
  const part =
    release &&
    partsOf(view, release).find((one) => serviceOfPart(view, one)?.id === task.serviceId);
  return [view.service(task.serviceId)?.current.spec, part?.spec.service];
}

interface Change {
  readonly scope: string;
  readonly service: ServiceRow | undefined;
  readonly spec: ServiceSpec;
  readonly replaced: readonly TaskRow[];
  /** The node that has the service's data. */
  readonly homeId?: string | undefined;
}

/** Chooses the nodes of the replaced tasks and, unless the tasks stay there, the emptiest nodes, which the scheduler prefers. */
function needsOf(view: StoreView, { scope, service, spec, replaced, homeId }: Change): ImageNeed[] {
  const isOther = (task: TaskRow): boolean => isLive(task) && task.serviceId !== service?.id;
  const able = ableNodes(view, demandOf(view, service?.id ?? '', spec), isOther);
  const used = new Set(replaced.map(({ nodeId }) => nodeId));
  const stays = able.some(({ id }) => used.has(id)) && staysPut(view, service, replaced);
  const planned = able.filter(({ id }) => id === (spec.group?.nodeId ?? homeId));
  const offered = planned.length > 0 ? planned : healthiest(able);
  // The update of a global service takes stalled nodes last, so they hold up no other.
  const isGlobal = spec.mode?.mode?.kind === 'global';
  const hosts = stays ? (isGlobal ? unstalled(able) : able) : healthiest(able);
  const own = hosts.filter(({ id }) => used.has(id));
  const emptiest = (stays ? [] : offered)
    .map((node) => ({ node, load: view.tasksOfNode(node.id).filter(isOther).length }))
    .toSorted((left, right) => left.load - right.load || compareText(left.node.id, right.node.id))
    .slice(0, Math.max(1, used.size))
    .map(({ node }) => node);
  const image = imageOf(spec);
  const holders = new Set(
    replaced
      .filter((task) => isUp(task) && imageOf(task.revision.spec) === image)
      .map(({ nodeId }) => nodeId),
  );
  const images = [...new Set([...own, ...emptiest])]
    .filter(({ id }) => !holders.has(id))
    .map(({ id }) => ({
      key: `${scope}/${id}`,
      nodeId: id,
      spec,
      // An image without a digest may have been built on only some nodes.
      isRequired: digestOf(image) !== '' || used.has(id),
    }));
  const outdated = replaced.filter(
    (task) =>
      isUp(task) && hashesOf(spec).some((one) => !hashesOf(task.revision.spec).includes(one)),
  );
  const files = own.flatMap(({ id: nodeId }) => {
    const filesOf = outdated.find((task) => task.nodeId === nodeId)?.serviceId;
    // The call is repeated while no manager has the files.
    return filesOf
      ? { key: `${scope}/${nodeId}/files`, nodeId, spec, isRequired: true, filesOf }
      : [];
  });
  return [...images, ...files];
}

/** The nodes that the scheduler tries first. */
function healthiest(nodes: readonly NodeRow[]): readonly NodeRow[] {
  const healthy = nodes.filter((node) => healthOf(node) === 'healthy');
  return healthy.length > 0 ? healthy : unstalled(nodes);
}

/** Leaves out the stalled nodes, unless all are. */
function unstalled(nodes: readonly NodeRow[]): readonly NodeRow[] {
  return nodes.every(isStalled) ? nodes : nodes.filter((node) => !isStalled(node));
}

/** True when each replacement runs on the node of the task that it replaces. */
function staysPut(
  view: StoreView,
  service: ServiceRow | undefined,
  tasks: readonly TaskRow[],
): boolean {
  return (
    isSticky(service) || tasks.every((task) => task.slot === 0 || boundUses(view, task).length > 0)
  );
}

/** The nodes that have room for a task. The nodes of the service's own tasks count as empty, because the release may make room there. */
function ableNodes(
  view: StoreView,
  demand: Demand,
  isOther: (task: TaskRow) => boolean,
): readonly NodeRow[] {
  const loadOf = ({ id }: NodeRow): NodeLoad => {
    const tasks = view.tasksOfNode(id).filter(isLive);
    return tasks.every(isOther) ? withTasks(noLoad, tasks) : noLoad;
  };
  const pipeline = new FilterPipeline(demand);
  const idle = { occupants: 0, serviceTasks: 0, totalTasks: 0, failures: 0, failedAtMs: 0 };
  return view
    .nodes()
    .filter((row) => pipeline.admits(new Candidate({ ...idle, row }, loadOf(row), demand)));
}
