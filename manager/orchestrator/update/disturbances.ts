// Tells a machine's fault from the version's: requests that fail during a disturbance are no evidence against an update or a release.
import type { NodeId, ServiceId } from '../../../common/pure/ids.ts';
import { Impairment } from '../../../proto/gen/objects.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { describeImpairment, healthOf, impairmentOf } from '../../lifecycle/node-health.ts';
import { mayMigrate } from '../../lifecycle/tie.ts';
import { probeOf } from '../../specs/route-probe.ts';
import { isServing, repeats } from '../../specs/serving.ts';
import type { DecideTime } from '../../store/decider.ts';
import { isDown } from '../../store/node-status.ts';
import { isStopped } from '../../store/replicas.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { momentMs, recentMs } from '../../traffic/route-judge.ts';
import type { ProbeCall, StartProbe } from '../../traffic/route-probes.ts';
import { RouteTrial } from '../../traffic/route-trial.ts';
import { trafficWindowMsMax } from '../../traffic/traffic-view.ts';
import { isInCrashLoop } from '../restart/backoff.ts';
import { isWanted } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';

/** Disturbances excuse a route for this long, because the version may be at fault too. */
const excusedMs = 300_000;
/** A node that has not answered a call after this time is silent. Its heartbeats show that much later. */
const silentMs = 2000;

export interface Inquiry {
  readonly view: StoreView;
  readonly service: ServiceRow;
  readonly now: DecideTime;
  /** Cluster time at which the update or the release began. */
  readonly startedAtMs: number;
  /** Old tasks still serve, and would show a fault of the rest of the stack too. */
  readonly hasOldTasks?: boolean;
}

export interface Findings {
  /** A node has yet to answer, so it is too early for a verdict. */
  readonly isPending: boolean;
  /** Continues a verdict with what else is wrong. Mostly empty. */
  readonly note: string;
}

interface Ping {
  readonly call: ProbeCall | undefined;
  readonly sentMs: number;
  endedMs?: number;
}

/** Remembers the disturbances of one leader term, on the monotonic clock. */
export class Disturbances {
  readonly #start: StartProbe | undefined;
  readonly #seen = new Map<ServiceId, { firstMs: number; lastMs: number }>();
  readonly #pings = new Map<NodeId, Ping>();
  readonly #migrations = new Map<ServiceId, { version: number; trial: RouteTrial }>();

  constructor(start?: StartProbe) {
    this.#start = start;
  }

  /** For how long the route's requests have been evidence again. Negative while they are not, and Infinity if they always were. */
  calmMs({ service, now, startedAtMs }: Inquiry): number {
    const agoMs = now.nowMs - (this.#seen.get(service.id)?.lastMs ?? -Infinity);
    return agoMs > now.clusterMs - startedAtMs ? Infinity : agoMs - recentMs;
  }

  /** Looks for a disturbance. Called while the route fails requests. */
  inquire(inquiry: Inquiry): Findings {
    const {
      view,
      service,
      now: { nowMs },
    } = inquiry;
    // The route's figures from before the change already include an older fault.
    const sinceMs = inquiry.startedAtMs - trafficWindowMsMax;
    const others = inquiry.hasOldTasks ? [] : siblingsOf(view, service);
    const tasks = [service, ...others].flatMap(({ id }) =>
      view.tasksOfService(id).filter(isWanted),
    );
    const nodes = [...new Set(tasks.flatMap(({ nodeId }) => view.node(nodeId) ?? []))].filter(
      (node) => !isDown(node) || node.updatedAtMs >= sinceMs,
    );
    const answers = nodes.map((node) => (isDown(node) ? 'silent' : this.#ping(node, nowMs)));
    // Containers keep serving beside a hung engine or a slow daemon, so the verdict only names those.
    const lost = nodes.find(
      (node, index) => answers[index] === 'silent' || impairmentOf(node) === Impairment.diskStalled,
    );
    const stopped = others.find((other) => isInterrupted(inquiry, other, sinceMs));
    for (const id of this.#seen.keys()) if (view.service(id) === undefined) this.#seen.delete(id);
    const known = this.calmMs(inquiry) < Infinity ? this.#seen.get(service.id) : undefined;
    const firstMs = known?.firstMs ?? nowMs;
    const mayExcuse = nowMs - firstMs < excusedMs;
    if (mayExcuse && (lost ?? stopped)) this.#seen.set(service.id, { firstMs, lastMs: nowMs });
    const named = lost ?? nodes.find((node) => healthOf(node) === 'impaired');
    return { isPending: mayExcuse && answers.includes('pending'), note: noteOf(named, stopped) };
  }

  /** Begins to ask the tasks of a failing version whether they migrate their data. */
  suspectMigration({ view, service }: Inquiry, version: number): void {
    const probe = probeOf(service.current.spec);
    if (!probe || this.#migrations.get(service.id)?.version === version) return;
    for (const id of this.#migrations.keys()) if (!view.service(id)) this.#migrations.delete(id);
    const isWriter = (latest: StoreView, task: TaskRow): boolean =>
      task.revision.version >= version && isServing(latest, task) && mayMigrate(latest, task);
    const trial = new RouteTrial(probe, this.#start, isWriter);
    this.#migrations.set(service.id, { version, trial });
  }

  /** True while a suspected migration may go on. It counts as a disturbance, for as long as a release's deadline allows. */
  awaitsMigration(inquiry: Inquiry, version: number, hasDeadline: boolean): boolean {
    const { view, service, now, startedAtMs } = inquiry;
    const known = this.#migrations.get(service.id);
    if (known?.version !== version) return false;
    if (!hasDeadline && now.clusterMs - startedAtMs >= excusedMs) return false;
    if (!known.trial.suggestsMigration(view, service, now.nowMs)) return false;
    if (known.trial.status !== undefined)
      this.#seen.set(service.id, { firstMs: now.nowMs, lastMs: now.nowMs });
    return true;
  }

  #ping(node: NodeRow, nowMs: number): 'answered' | 'pending' | 'silent' {
    let ping = this.#pings.get(node.id);
    if (ping && ping.call?.outcome !== 'pending')
      ping.endedMs ??= Math.min(nowMs, ping.sentMs + silentMs);
    if (ping === undefined || nowMs - (ping.endedMs ?? nowMs) > momentMs) {
      ping = { call: this.#start?.(node, {}), sentMs: nowMs };
      this.#pings.set(node.id, ping);
    }
    const outcome = ping.call?.outcome ?? 0;
    if (typeof outcome === 'number') return 'answered';
    return outcome === 'pending' && nowMs - ping.sentMs < silentMs ? 'pending' : 'silent';
  }
}

function siblingsOf(view: StoreView, service: ServiceRow): readonly ServiceRow[] {
  const stack = service.current.spec.labels.get(stackNamespaceLabel);
  return (stack === undefined ? [] : view.services()).filter(
    ({ id, job, current: { spec } }) =>
      spec.labels.get(stackNamespaceLabel) === stack &&
      id !== service.id &&
      !job &&
      !spec.oneOff &&
      !isStopped(spec),
  );
}

/** True for a service that has stopped serving without an update, as for a backup, a move or a reboot. */
function isInterrupted({ view, now }: Inquiry, service: ServiceRow, sinceMs: number): boolean {
  const tasks = view.tasksOfService(service.id);
  if (isInProgress(service.lifecycle) || tasks.some((task) => isServing(view, task))) return false;
  const hasRun = service.createdAtMs < sinceMs || tasks.some((task) => task.runningSinceMs > 0);
  const next = tasks.filter((task) => isWanted(task) && task.updatedAtMs >= sinceMs);
  return hasRun && next.some((task) => !repeats(task) && !isInCrashLoop(task, now.clusterMs));
}

function noteOf(node: NodeRow | undefined, stopped: ServiceRow | undefined): string {
  if (node === undefined) return stopped ? `, while ${stopped.current.spec.name} was down` : '';
  const name = node.status.description?.hostname || node.id;
  const impairment = describeImpairment(node);
  return `, while node ${name} ${impairment ? `was impaired (${impairment})` : 'did not answer'}`;
}
