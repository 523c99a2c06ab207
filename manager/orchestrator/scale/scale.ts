import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { Facet, newServiceScale, Table, type ServiceScale } from '../../../proto/gen/objects.ts';
import type { ScaleSettings } from '../../../proto/gen/specs.ts';
import { keptDatabase } from '../../lifecycle/kept-database.ts';
import {
  noDecision,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
  type Draft,
} from '../../store/decider.ts';
import type { StoreEvent } from '../../store/events.ts';
import { keyPages } from '../../store/key-pages.ts';
import { deleteFacetOp, homeOf, putOp } from '../../store/ops.ts';
import { isStopped, replicasOf } from '../../store/replicas.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { readScale, readServiceSpec } from '../slot/drafts.ts';
import { parseKey, serviceKey } from '../slot/keys.ts';
import { isInProgress } from '../slot/update-state.ts';
import { followCatchUp, type CatchUp } from './catch-up.ts';
import { backlogOf, describeNeed, loadsOf, type LoadSources } from './loads.ts';
import { judge, type Memory, type ScaleDecision } from './policy.ts';
import { timeAwake, wakeCause, type SleepScope } from './sleep.ts';

/** How often a service is judged while its windows move on without a report. */
const judgeEveryMs = 1_000;

/** A new value of the scale facet; undefined deletes it. */
interface ScaleWrite {
  readonly reason: string;
  readonly scale: ServiceScale | undefined;
}

/**
 * Decider that sets the replica count of autoscaled services. It writes only their scale facet, and
 * the replicated decider creates and removes the tasks.
 */
export class ScaleDecider implements Decider {
  readonly name = 'autoscale';
  readonly derivedIndex = undefined;
  readonly #sources: LoadSources;
  /** Observed state, like the figures that it summarizes. By work-queue key. */
  readonly #memories = new Map<string, Memory>();
  readonly #catchUps = new Map<string, CatchUp>();

  constructor(sources: LoadSources) {
    this.#sources = sources;
  }

  keysOf(event: StoreEvent): readonly string[] {
    if (event.table !== Table.services) return [];
    const isChange =
      event.kind !== 'update' ||
      [Facet.spec, Facet.scale].some((one) => event.facets.includes(one));
    const isOurs = [event.before, event.after].some((row) => row !== undefined && isScaled(row));
    return isChange && isOurs ? [serviceKey(event.key)] : [];
  }

  keysOfTraffic(service: ServiceRow): readonly string[] {
    return isScaled(service) ? [serviceKey(service.id)] : [];
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return keyPages(view.eachService(), (row) => (isScaled(row) ? serviceKey(row.id) : undefined));
  }

  decide(view: StoreView, key: string, time: DecideTime, budget: Budget): Decision {
    const scope = parseKey(key);
    const service = scope && view.service(scope.serviceId);
    const settings = service?.current.spec.scaling;
    const replicas = service && replicasOf(service);
    if (service === undefined || settings === undefined || replicas === undefined) {
      this.#memories.delete(key);
      this.#catchUps.delete(key);
      if (service?.scale === undefined) return noDecision;
      const off = { reason: 'autoscaling is off', scale: undefined };
      return { ...noDecision, sets: [draftOf(service, off)] };
    }
    if (isStopped(service.current.spec)) return noDecision;
    budget.spend(1);
    const sleep = { ...time, ...this.#sources, view, service, idleMs: settings.idleMs };
    // Neither sleep nor a lower count may delete a database that lies in a container.
    const isKept = view.tasksOfService(service.id).some((task) => keptDatabase(view, task));
    const min = isKept ? Math.min(Math.max(settings.min, replicas), settings.max) : settings.min;
    const awake = min === 0 && replicas > 0 ? timeAwake(sleep) : undefined;
    if (replicas === 0 || (awake !== undefined && awake.restMs <= 0)) {
      this.#memories.delete(key);
      this.#catchUps.delete(key);
      const write = awake ? sleepWrite(sleep, replicas, awake.nodeId) : wakeWrite(sleep);
      return write ? { ...noDecision, sets: [draftOf(service, write)] } : noDecision;
    }
    const bounds = { ...settings, min: Math.max(1, min) };
    const decision = this.#followLoad(view, service, { settings: bounds, replicas }, time);
    return { ...decision, wakeAtMs: decision.wakeAtMs ?? (awake && time.nowMs + awake.restMs) };
  }

  #followLoad(
    view: StoreView,
    service: ServiceRow,
    { settings, replicas }: { readonly settings: ScaleSettings; readonly replicas: number },
    { nowMs, clusterMs }: DecideTime,
  ): Decision {
    const key = serviceKey(service.id);
    const fromMs = this.#countsFromMs(view, service, nowMs);
    const loads = loadsOf(this.#sources, view, service, { nowMs, fromMs });
    const isHeld = isInProgress(service.lifecycle);
    const verdict = judge(this.#memories.get(key), { settings, replicas, loads, isHeld, nowMs });
    this.#memories.set(key, verdict.memory);
    const write =
      countWrite(service, verdict, clusterMs) ??
      limitWrite(service, settings, verdict, { nowMs, clusterMs });
    const isIdle =
      fromMs < nowMs &&
      replicas === settings.min &&
      !service.scale?.limitedSinceMs &&
      loads.every(({ kind, steady }) => kind !== 'cpu' && steady === 0);
    return {
      sets: write === undefined ? [] : [draftOf(service, write)],
      wakeAtMs: isIdle ? undefined : nowMs + judgeEveryMs,
      more: false,
    };
  }

  /** From when the figures are load. Only a service that scales to zero holds requests while it starts. */
  #countsFromMs(view: StoreView, { id, current }: ServiceRow, nowMs: number): number {
    if (current.spec.scaling?.min !== 0) return -Infinity;
    const backlog = backlogOf(this.#sources.traffic, view, id, nowMs);
    const catchUp = followCatchUp(this.#catchUps.get(serviceKey(id)), backlog);
    this.#catchUps.set(serviceKey(id), catchUp);
    return catchUp.kind === 'done' ? catchUp.countsFromMs : Infinity;
  }
}

function isScaled({ current, scale }: ServiceRow): boolean {
  return current.spec.scaling !== undefined || scale !== undefined;
}

/** Stores a new count. One that only the labels have changed is stored too, so that wider bounds do not bring the old one back. */
function countWrite(
  { scale }: ServiceRow,
  { memory, replicas, need }: ScaleDecision,
  clusterMs: number,
): ScaleWrite | undefined {
  if (replicas === scale?.replicas) return undefined;
  const isByLoad = need !== undefined && replicas !== memory.replicas;
  const from = isByLoad ? memory.replicas : scale?.replicas;
  const why = isByLoad
    ? `${replicas < memory.replicas ? 'at most ' : ''}${describeNeed(need)}`
    : boundsCause(from);
  const reason =
    from === undefined
      ? reasonAs('autoscalingStart', replicas)
      : reasonAs('scale', from, replicas, why);
  const lastNodeId = scale?.lastNodeId ?? '';
  return {
    reason,
    scale: newServiceScale({ replicas, changedAtMs: clusterMs, reason, lastNodeId }),
  };
}

function boundsCause(from: number | undefined): string {
  return from === 0 ? 'woken by an update' : 'the labels set new bounds';
}

function sleepWrite(
  { service, idleMs, clusterMs }: SleepScope,
  from: number,
  lastNodeId: string,
): ScaleWrite {
  const idle = idleMs % 60_000 === 0 ? `${idleMs / 60_000} min` : `${idleMs / 1_000} s`;
  const reason = reasonAs('sleep', from, `after ${idle} without requests`);
  const sleptVersion = service.current.version;
  const scale = newServiceScale({ changedAtMs: clusterMs, reason, sleptVersion, lastNodeId });
  return { reason, scale };
}

function wakeWrite(scope: SleepScope): ScaleWrite | undefined {
  const reason = wakeCause(scope);
  if (reason === undefined) return undefined;
  const lastNodeId = scope.service.scale?.lastNodeId ?? '';
  const scale = newServiceScale({ replicas: 1, changedAtMs: scope.clusterMs, reason, lastNodeId });
  return { reason, scale };
}

/** Records that the load asks for more than `max`, and that it has not done so for `downAfterMs`. */
function limitWrite(
  { scale }: ServiceRow,
  { max, downAfterMs }: ScaleSettings,
  { memory, replicas, need }: ScaleDecision,
  { nowMs, clusterMs }: DecideTime,
): ScaleWrite | undefined {
  if (scale === undefined) return undefined;
  if (scale.limitedSinceMs === 0) {
    if (need === undefined) return undefined;
    const limitedBy = describeNeed(need);
    return {
      reason: reasonAs('atMaximum', max, limitedBy),
      scale: { ...scale, limitedSinceMs: clusterMs, limitedBy },
    };
  }
  if (replicas === max && nowMs - memory.copesSinceMs < downAfterMs) return undefined;
  return {
    reason: 'autoscaling is no longer limited by its maximum',
    scale: { ...scale, limitedSinceMs: 0, limitedBy: '' },
  };
}

function draftOf(service: ServiceRow, { reason, scale }: ScaleWrite): Draft {
  const facet = { ...homeOf.serviceScale, key: service.id };
  const op = scale ? putOp(facet, { kind: 'serviceScale', value: scale }) : deleteFacetOp(facet);
  const reads = [readServiceSpec(service.id, service), readScale(service)];
  return { reason, reads, claims: [], ops: [op] };
}
