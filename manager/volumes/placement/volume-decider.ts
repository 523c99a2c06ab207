import { asId } from '../../../common/pure/ids.ts';
import { isAnonymousName } from '../../../common/pure/volumes/image-volumes.ts';
import { olderMachineId } from '../../../common/pure/cluster/machine-verdict.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { Facet, Table, TaskState, VolumeOperationState } from '../../../proto/gen/objects.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { adoptionOf, newerCopy } from '../rules/adoption.ts';
import { beginSeries } from '../../backups/rules/backups.ts';
import {
  activeOperation,
  putHome,
  putOperation,
  readVolume,
  setHome,
  begunOperation,
} from '../rules/changes.ts';
import { copyOn, homeNode } from '../rules/copies.ts';
import { mayHaveHomes, needsHome, usesOfTask } from '../rules/mounts.ts';
import { isHostPath } from '../rules/policy.ts';
import { servicesWithMounts, slotUsesOf, volumeRow } from '../rules/users.ts';
import { readNode } from '../../orchestrator/slot/drafts.ts';
import { serviceKey } from '../../orchestrator/slot/keys.ts';
import { nodeBucket } from '../../store/buckets.ts';
import {
  noDecision,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
  type Draft,
} from '../../store/decider.ts';
import { taskOf, type StoreEvent } from '../../store/events.ts';
import { keyPages } from '../../store/key-pages.ts';
import { holderId } from '../../store/node-machines.ts';
import { deleteOp, readBucket } from '../../store/ops.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { planEviction } from './eviction.ts';
import { planFailover } from './failover.ts';
import { dataChange, hasVanished } from '../rules/vanished.ts';
import { isPaired } from '../../standby/rules/pairs.ts';
import { setPlainHome } from '../../standby/rules/lost.ts';
import { nodeIs, isReporting } from '../../store/node-status.ts';

const volumePrefix = 'volume/';
const servicePrefix = serviceKey('');

/**
 * Decider for the homes of volumes. It adopts a copy that exists already, follows the newest copy
 * when the stored home is out of date, starts the moves that drains and constraints need, and fails
 * unchanged copies over. The scheduler claims the home of a volume that no node has.
 */
export class VolumeDecider implements Decider {
  readonly name = 'volumes';
  readonly derivedIndex = undefined;

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.volumes && event.kind === 'update') return [volumePrefix + event.key];
    if (event.table === Table.nodes || event.table === Table.volumes)
      return [...this.allKeys(view)].flat();
    if (event.table === Table.services) {
      const hasSettings = [event.before, event.after].some((row) =>
        mayHaveHomes(view, row?.current.spec),
      );
      const isChange = event.kind !== 'update' || event.facets.includes(Facet.spec);
      if (!hasSettings || !isChange) return [];
      return [
        serviceKey(event.key),
        ...view.rows(Table.volumes).map(({ id }) => volumePrefix + id),
      ];
    }
    const task = taskOf(event);
    const spec = task && view.service(task.serviceId)?.current.spec;
    return task !== undefined && mayHaveHomes(view, spec) ? [serviceKey(task.serviceId)] : [];
  }

  *allKeys(view: StoreView): Iterable<readonly string[]> {
    yield* keyPages(view.eachRow(Table.volumes), ({ id }) => volumePrefix + id);
    yield* keyPages(servicesWithMounts(view), ({ id, current }) =>
      mayHaveHomes(view, current.spec) ? serviceKey(id) : undefined,
    );
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    budget.spend(1);
    if (key.startsWith(servicePrefix)) {
      const service = view.service(asId<'service'>(key.slice(servicePrefix.length)));
      if (service === undefined) return noDecision;
      const sets = homedNames(view, service).flatMap(
        (name) => adoption(view, name, now) ?? release(view, name) ?? [],
      );
      return { ...noDecision, sets };
    }
    const volume = volumeRow(view, key.slice(volumePrefix.length));
    if (!key.startsWith(volumePrefix) || volume === undefined) return noDecision;
    const draft =
      followNewest(view, volume, now) ??
      notePresence(view, volume) ??
      noteData(view, volume, now) ??
      noteMachine(view, volume);
    if (draft !== undefined) return { sets: [draft], wakeAtMs: undefined, more: true };
    return (nodeIs(homeNode(view, volume), 'suspect', 'down') ? planFailover : planEviction)(
      view,
      volume,
      now,
    );
  }
}

function homedNames(view: StoreView, service: ServiceRow): readonly string[] {
  const uses = slotUsesOf(view, service).flatMap((slot) => slot.uses.filter(needsHome));
  return [...new Set(uses.map(({ name }) => name))];
}

function adoption(view: StoreView, name: string, now: DecideTime): Draft | undefined {
  const found = volumeRow(view, name) === undefined ? adoptionOf(view, name) : undefined;
  if (found?.kind !== 'adopt') return undefined;
  const { node } = found;
  const ops = [setHome(view, name, node, now.clusterMs)];
  return draftOf(view, { action: 'volume adopted', name, node }, ops);
}

/**
 * Gives up a first home that has rejected every task before the volume was created, for example for
 * lack of the image, or that has left and joined again without it. It has no data, so the next task may try another node.
 */
function release(view: StoreView, name: string): Draft | undefined {
  const volume = volumeRow(view, name);
  if (volume === undefined || !isUnused(volume)) return undefined;
  const home = homeNode(view, volume);
  const node = home ?? rejoinedHome(view, volume);
  if (!isReporting(node) || !lacksCopy(node, name)) return undefined;
  const tasks = view
    .tasksOfNode(node.id)
    .filter((task) => usesOfTask(view, task).some((use) => use.name === name));
  if (
    (home && tasks.length === 0) ||
    tasks.some((task) => task.reportedState !== TaskState.rejected)
  )
    return undefined;
  const action = 'volume was never created, so the next task may use another node';
  const draft = draftOf(view, { action, name, node }, [deleteOp(Table.volumes, name)]);
  const bucket = nodeBucket(node.id);
  return { ...draft, reads: [...draft.reads, readBucket(bucket, view.bucketVersion(bucket))] };
}

/** The new node of a removed home's machine. A name alone could be that of another machine. */
function rejoinedHome(view: StoreView, { home }: VolumeRow): NodeRow | undefined {
  if (['', olderMachineId].includes(home.machineId)) return undefined;
  return view
    .nodes()
    .find((one) => holderId(one) === home.machineId && nodeName(one) === home.nodeName);
}

/** True when the home is unchanged since its claim. A copy that has vanished may return with its disk. */
function isUnused({ id, home, operation, placementVersion, rowVersion }: VolumeRow): boolean {
  const isFirst = home.generation === 1 && placementVersion === rowVersion;
  return (
    isFirst &&
    !home.established &&
    home.standby === undefined &&
    operation === undefined &&
    !isHostPath(id) &&
    !isAnonymousName(id)
  );
}

/** True when the node's inventory is complete and does not list the volume. */
function lacksCopy(node: NodeRow, name: string): boolean {
  return node.status.description?.volumes?.truncated === false && copyOn(node, name) === undefined;
}

function followNewest(view: StoreView, volume: VolumeRow, now: DecideTime): Draft | undefined {
  const newer = newerCopy(view, volume);
  if (newer?.copy.foreignContainer !== '') return undefined;
  const { id: name } = volume;
  const { node } = newer;
  const endsPair = volume.home.standby !== undefined && !newer.copy.isPair;
  const ops = [(endsPair ? setPlainHome : setHome)(view, name, node, now.clusterMs)];
  const operation = activeOperation(volume);
  if (operation !== undefined) {
    const state = VolumeOperationState.operationFailed;
    const found = homeNode(view, volume)
      ? 'a newer copy'
      : `node ${volume.home.nodeName} was removed, and the volume`;
    const error = `${found} was found on ${nodeName(node)}`;
    ops.push(putOperation(name, { ...operation, state, error, endedAtMs: now.clusterMs }));
  }
  return draftOf(view, { action: 'volume found', name, node }, ops);
}

/** Records that the home has created its copy, or that a copy is gone for which no task has to wait. */
function notePresence(view: StoreView, volume: VolumeRow): Draft | undefined {
  const { id: name, home } = volume;
  const node = homeNode(view, volume);
  if (!isReporting(node) || isHostPath(name) || begunOperation(volume) !== undefined)
    return undefined;
  const established = copyOn(node, name) !== undefined;
  const isKnown = established || (lacksCopy(node, name) && !isPaired(volume));
  if (!isKnown || established === home.established || hasVanished(view, volume)) return undefined;
  const action = established ? 'volume created' : 'volume is gone, so the next task starts empty';
  const draft = draftOf(view, { action, name, node }, [putHome(name, { ...home, established })]);
  if (established) return draft;
  const series = beginSeries(view, name, view.clusterMs);
  return { ...draft, reads: [...draft.reads, ...series.reads], ops: [...draft.ops, ...series.ops] };
}

function noteData(view: StoreView, volume: VolumeRow, now: DecideTime): Draft | undefined {
  const { id: name } = volume;
  const node = homeNode(view, volume);
  const change = dataChange(view, volume, now.clusterMs);
  if (change === undefined || node === undefined) return undefined;
  return draftOf(view, { action: change.action, name, node }, [putHome(name, change.home)]);
}

/** Records the home's machine after an upgrade, or after the node has changed machines. */
function noteMachine(view: StoreView, volume: VolumeRow): Draft | undefined {
  const { id: name, home } = volume;
  const node = homeNode(view, volume);
  if (node === undefined || holderId(node) === home.machineId) return undefined;
  if (isUnused(volume) || isPaired(volume) || activeOperation(volume)) return undefined;
  const ops = [putHome(name, { ...home, machineId: holderId(node) })];
  return draftOf(view, { action: 'volume machine', name, node }, ops);
}

function draftOf(
  view: StoreView,
  {
    action,
    name,
    node,
  }: { readonly action: string; readonly name: string; readonly node: NodeRow },
  ops: readonly Op[],
): Draft {
  return {
    reason: reasonWith(action, `${name} on ${nodeName(node)}`),
    reads: [...readVolume(view, name), ...readNode(node.id, node)],
    claims: [],
    ops,
  };
}
