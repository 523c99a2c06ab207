// Tells a machine's fault from the version's: requests that fail during a disturbance are no evidence against an update or a release.
import type { NodeId, ServiceId } from '../../../common/pure/ids.ts';
import { Impairment } from '../../../proto/gen/objects.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { describeImpairment, healthOf, impairmentOf } from '../../lifecycle/node-health.ts';
import { wasInterrupted } from '../../specs/tasks/exits.ts';
import { probeOf } from '../../specs/routes/route-probe.ts';
import { isServing, lacksEngine, repeats } from '../../specs/tasks/serving.ts';
import type { DecideTime } from '../../store/decider.ts';
import { deadTasksOf, isDown } from '../../store/node-status.ts';
import { isStopped } from '../../store/replicas.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { momentMs, recentMs } from '../../traffic/route-judge.ts';
import type { ProbeCall, StartProbe } from '../../traffic/route-probes.ts';
import { RouteTrial, type TaskFilter } from '../../traffic/route-trial.ts';
import { trafficWindowMsMax } from '../../traffic/traffic-view.ts';
import { isInCrashLoop } from '../restart/backoff.ts';
import { isWanted } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';
import { exemptionMs } from './verdict.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';

/** A node that has not answered a call after this time is silent. Its heartbeats show that much later. */
const silentMs = 2000;
const retryMs = 400;

export interface Inquiry {
  readonly view: StoreView;
  readonly service: ServiceRow;
  readonly now: DecideTime;
  readonly of: 'update' | 'release';
  /** Cluster time at which the update or the release began. */
  readonly startedAtMs: number;
  /** Old tasks still serve, and would show a fault of the rest of the stack too. */
  readonly hasOldTasks?: boolean;
}

/** What the route's figures show now. */
interface Symptoms {
  readonly isFailing: boolean;
  readonly isProven: boolean;
  /** The name of the route whose failures are proven. */
  readonly route?: string | undefined;
  /** The tasks that may be migrating data, under a key that changes with them. They are probed once failures are proven. */
  readonly writers?:
    | { readonly key: string; readonly isTried?: TaskFilter | undefined }
    | undefined;
}

interface Findings {
  /** For how long the route has been watched, not counting disturbances. 0 during one. */
  readonly watchedMs: number;
  /** See `FailedRequests.confirmedMs`. */
  readonly confirmedMs: number;
  /** Continues a verdict with what else is wrong. Mostly empty. */
  readonly note: string;
}

/** The state of one update's or release's inquiry into a route. */
interface Watched {
  readonly startedAtMs: number;
  exemptSinceMs?: number | undefined;
  confirmedMs: number;
  watchedMs: number;
  lastPoll?: { readonly atMs: number; readonly confirms: boolean };
  migration?: { readonly key: string; readonly trial: RouteTrial };
}

interface History extends Partial<Record<Inquiry['of'], Watched>> {
  disturbedAtMs?: number;
}

interface Ping {
  readonly call: ProbeCall | undefined;
  readonly sentMs: number;
  /** The start of the first call that the node has not answered. */
  readonly firstMs: number;
  endedMs?: number;
}

/** Remembers the disturbances of one leader term, on the monotonic clock. */
export class Disturbances {
  readonly #start: StartProbe | undefined;
  readonly #routes = new Map<ServiceId, History>();
  readonly #pings = new Map<NodeId, Ping>();

  constructor(start?: StartProbe) {
    this.#start = start;
  }

  /** For how long the route's requests have been evidence again. Negative while they are not, and Infinity if they always were. */
  calmMs({ service, now, startedAtMs }: Inquiry): number {
    const agoMs = now.nowMs - (this.#routes.get(service.id)?.disturbedAtMs ?? -Infinity);
    return agoMs > now.clusterMs - startedAtMs ? Infinity : agoMs - recentMs;
  }

  /** Looks for a disturbance while the route fails requests. Call it once for each decision. */
  inquire(inquiry: Inquiry, symptoms: Symptoms): Findings {
    const { nowMs } = inquiry.now;
    const [history, watched] = this.#stateOf(inquiry);
    const migration = this.#migration(inquiry, watched, symptoms);
    const { isDisturbed, isPending, note = '' } = symptoms.isFailing ? this.#survey(inquiry) : {};
    if (isDisturbed) watched.exemptSinceMs ??= nowMs;
    if (migration === 'likely') watched.exemptSinceMs = undefined;
    const mayExempt = nowMs - (watched.exemptSinceMs ?? nowMs) < exemptionMs;
    if (migration === 'likely' || (isDisturbed && mayExempt)) history.disturbedAtMs = nowMs;
    const isCalm = this.calmMs(inquiry) > 0;
    const stands = symptoms.isProven && isCalm;
    const confirms = stands && migration === 'none' && !(isPending && mayExempt);
    addPoll(watched, { atMs: nowMs, isCalm, stands, confirms });
    return {
      watchedMs: isCalm ? watched.watchedMs : 0,
      confirmedMs: confirms ? watched.confirmedMs : 0,
      note,
    };
  }

  #stateOf({ view, service, of, startedAtMs }: Inquiry): readonly [History, Watched] {
    const history: History = this.#routes.get(service.id) ?? {};
    const known = history[of];
    if (known?.startedAtMs === startedAtMs) return [history, known];
    for (const id of this.#routes.keys()) if (!view.service(id)) this.#routes.delete(id);
    this.#routes.set(service.id, history);
    history[of] = { startedAtMs, confirmedMs: 0, watchedMs: 0 };
    return [history, history[of]];
  }

  /** Checks the nodes of the route's tasks, and the rest of its stack. */
  #survey(inquiry: Inquiry): { isDisturbed: boolean; isPending: boolean; note: string } {
    const { view, service, now } = inquiry;
    // The route's figures from before the change already include an older fault.
    const sinceMs = inquiry.startedAtMs - trafficWindowMsMax;
    const others = inquiry.hasOldTasks ? [] : siblingsOf(view, service);
    const tasks = [service, ...others].flatMap(({ id }) =>
      view.tasksOfService(id).filter(isWanted),
    );
    const nodes = [...new Set(tasks.flatMap(({ nodeId }) => view.node(nodeId) ?? []))].filter(
      (node) => !isDown(node) || node.updatedAtMs >= sinceMs,
    );
    const waits = nodes.map((node) => (isDown(node) ? silentMs : this.#ping(node, now.nowMs)));
    // Containers keep serving beside a hung engine or a slow daemon, so the verdict only names those.
    const lost = nodes.find(
      (node, at) => (waits[at] ?? 0) >= silentMs || impairmentOf(node) === Impairment.diskStalled,
    );
    const stopped = others.find((other) => hasStopped(inquiry, other, sinceMs));
    return {
      isDisturbed:
        (lost ?? stopped) !== undefined || tasks.some((task) => endedWithEngine(inquiry, task)),
      isPending: waits.some((ms) => ms > 0),
      note: noteOf(lost ?? nodes.find((node) => healthOf(node) === 'impaired'), stopped),
    };
  }

  /** Asks the writers how they fail, which the visitors' figures do not say. */
  #migration(
    { view, service, now }: Inquiry,
    watched: Watched,
    { writers, isProven, route: name }: Symptoms,
  ): 'none' | 'pending' | 'likely' {
    const { spec } = service.current;
    const tried = watched.migration?.trial.probe.route;
    const route = routesOf(spec).find((one) => one.name === (name ?? tried)) ?? spec.route;
    const probe = route && probeOf(route, spec);
    if (!writers || !probe) return 'none';
    if (watched.migration?.key !== writers.key || tried !== probe.route) {
      if (!isProven) return 'none';
      const trial = new RouteTrial(probe, this.#start, writers.isTried);
      watched.migration = { key: writers.key, trial };
    }
    const { trial } = watched.migration;
    if (!trial.suggestsMigration(view, service, now.nowMs)) return 'none';
    return trial.status === undefined ? 'pending' : 'likely';
  }

  /** Returns for how long the node has left calls unanswered. One broken call says nothing about its containers. */
  #ping(node: NodeRow, nowMs: number): number {
    let ping = this.#pings.get(node.id);
    if (ping && ping.call?.outcome !== 'pending')
      ping.endedMs ??= Math.min(nowMs, ping.sentMs + silentMs);
    const ageMs = nowMs - (ping?.sentMs ?? 0);
    const isRetry = ping?.call?.outcome === 'unreachable' && ageMs >= retryMs && ageMs < recentMs;
    if (!ping || isRetry || nowMs - (ping.endedMs ?? nowMs) >= momentMs) {
      const firstMs = ping && isRetry ? ping.firstMs : nowMs;
      ping = { call: this.#start?.(node, {}), sentMs: nowMs, firstMs };
      this.#pings.set(node.id, ping);
    }
    return typeof ping.call?.outcome === 'string' ? nowMs - ping.firstMs : 0;
  }
}

function addPoll(
  watched: Watched,
  poll: Readonly<{ atMs: number; isCalm: boolean; stands: boolean; confirms: boolean }>,
): void {
  const { lastPoll = poll } = watched;
  // A longer gap between two polls may be the leader's own pause.
  const gapMs = Math.min(momentMs, poll.atMs - lastPoll.atMs);
  if (poll.isCalm) watched.watchedMs += gapMs;
  if (poll.confirms && lastPoll.confirms) watched.confirmedMs += gapMs;
  if (!poll.stands) watched.confirmedMs = 0;
  watched.lastPoll = poll;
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
function hasStopped({ view, now }: Inquiry, service: ServiceRow, sinceMs: number): boolean {
  const tasks = view.tasksOfService(service.id);
  if (isInProgress(service.lifecycle) || tasks.some((task) => isServing(view, task))) return false;
  const hasRun = service.createdAtMs < sinceMs || tasks.some((task) => task.runningSinceMs > 0);
  const next = tasks.filter((task) => isWanted(task) && task.updatedAtMs >= sinceMs);
  return hasRun && next.some((task) => !repeats(task) && !isInCrashLoop(task, now.clusterMs));
}

/** A container may outlive its engine, and its node needs a moment to tell. */
function endedWithEngine({ view, now }: Inquiry, task: TaskRow): boolean {
  const node = view.node(task.nodeId);
  if (node === undefined || !lacksEngine(view, task)) return wasInterrupted(task);
  return deadTasksOf(node).includes(task.id) || now.clusterMs - node.updatedAtMs < recentMs;
}

function noteOf(node: NodeRow | undefined, stopped: ServiceRow | undefined): string {
  if (node === undefined) return stopped ? `, while ${stopped.current.spec.name} was down` : '';
  const name = node.status.description?.hostname || node.id;
  const impairment = describeImpairment(node);
  return `, while node ${name} ${impairment ? `was impaired (${impairment})` : 'did not answer'}`;
}
