import { asId } from '../../../common/pure/ids.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { Facet, Table, VolumeOperationState } from '../../../proto/gen/objects.ts';
import { adoptionOf, newerCopy } from '../../homes/adoption.ts';
import { beginSeries } from '../../homes/backups.ts';
import {
  activeOperation,
  putHome,
  putOperation,
  readVolume,
  setHome,
} from '../../homes/changes.ts';
import { copyOn, homeNode, isReporting, nodeName } from '../../homes/copies.ts';
import { needsHome } from '../../homes/mounts.ts';
import { isHostPath } from '../../homes/policy.ts';
import { servicesWithMounts, slotUsesOf, volumeRow } from '../../homes/users.ts';
import { readNode } from '../../orchestrator/slot/drafts.ts';
import { serviceKey } from '../../orchestrator/slot/keys.ts';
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
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../timeline/reasons.ts';
import { planEviction } from './eviction.ts';

const volumePrefix = 'volume/';
const servicePrefix = serviceKey('');

/**
 * Decider for the homes of volumes. It adopts a copy that exists already, follows the newest copy
 * when the stored home is out of date, and starts the moves that drains and constraints need. The
 * scheduler claims the home of a volume that no node has.
 */
export class VolumeDecider implements Decider {
  readonly name = 'volumes';
  readonly derivedIndex = undefined;

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.volumes && event.kind === 'update') return [volumePrefix + event.key];
    if (event.table === Table.nodes || event.table === Table.volumes)
      return [...this.allKeys(view)].flat();
    if (event.table === Table.services) {
      const hasSettings = [event.before, event.after].some((row) => row?.current.spec.volumes);
      const isChange = event.kind !== 'update' || event.facets.includes(Facet.spec);
      if (!hasSettings || !isChange) return [];
      return [
        serviceKey(event.key),
        ...view.rows(Table.volumes).map(({ id }) => volumePrefix + id),
      ];
    }
    const task = taskOf(event);
    const spec = task && view.service(task.serviceId)?.current.spec;
    return task !== undefined && spec?.volumes !== undefined ? [serviceKey(task.serviceId)] : [];
  }

  *allKeys(view: StoreView): Iterable<readonly string[]> {
    yield* keyPages(view.eachRow(Table.volumes), ({ id }) => volumePrefix + id);
    yield* keyPages(servicesWithMounts(view), ({ id, current }) =>
      current.spec.volumes === undefined ? undefined : serviceKey(id),
    );
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    budget.spend(1);
    if (key.startsWith(servicePrefix)) {
      const service = view.service(asId<'service'>(key.slice(servicePrefix.length)));
      return { ...noDecision, sets: service === undefined ? [] : adoptions(view, service, now) };
    }
    const volume = volumeRow(view, key.slice(volumePrefix.length));
    if (!key.startsWith(volumePrefix) || volume === undefined) return noDecision;
    const draft = followNewest(view, volume, now) ?? notePresence(view, volume);
    if (draft !== undefined) return { sets: [draft], wakeAtMs: undefined, more: true };
    return planEviction(view, volume, now);
  }
}

function adoptions(view: StoreView, service: ServiceRow, now: DecideTime): readonly Draft[] {
  const uses = slotUsesOf(view, service).flatMap((slot) => slot.uses.filter(needsHome));
  return [...new Set(uses.map(({ name }) => name))].flatMap((name) => {
    const adoption = volumeRow(view, name) === undefined ? adoptionOf(view, name) : undefined;
    if (adoption?.kind !== 'adopt') return [];
    const { node } = adoption;
    const ops = [setHome(view, name, node, now.clusterMs)];
    return [draftOf(view, { action: 'volume adopted', name, node }, ops)];
  });
}

function followNewest(view: StoreView, volume: VolumeRow, now: DecideTime): Draft | undefined {
  const newer = newerCopy(view, volume);
  if (newer?.copy.foreignContainer !== '') return undefined;
  const [{ id: name }, { node }] = [volume, newer];
  const ops = [setHome(view, name, node, now.clusterMs)];
  const operation = activeOperation(volume);
  if (operation !== undefined) {
    const state = VolumeOperationState.operationFailed;
    const error = `a newer copy was found on ${nodeName(node)}`;
    ops.push(putOperation(name, { ...operation, state, error, endedAtMs: now.clusterMs }));
  }
  return draftOf(view, { action: 'volume found', name, node }, ops);
}

/** Records that the home has created its copy, or that a person has removed it there. */
function notePresence(view: StoreView, volume: VolumeRow): Draft | undefined {
  const { id: name, home } = volume;
  const node = homeNode(view, volume);
  if (!isReporting(node) || isHostPath(name) || activeOperation(volume) !== undefined)
    return undefined;
  const established = copyOn(node, name) !== undefined;
  const isKnown = established || node.status.description?.volumes?.truncated === false;
  if (!isKnown || established === home.established) return undefined;
  const action = established ? 'volume created' : 'volume is gone, so the next task starts empty';
  const draft = draftOf(view, { action, name, node }, [putHome(name, { ...home, established })]);
  if (established) return draft;
  const series = beginSeries(view, name, view.clusterMs);
  return { ...draft, reads: [...draft.reads, ...series.reads], ops: [...draft.ops, ...series.ops] };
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
