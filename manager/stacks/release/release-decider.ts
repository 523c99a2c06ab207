import { attempt, isShoalError, type ShoalError } from '../../../common/pure/errors.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import {
  Facet,
  PartAction,
  ReleaseState,
  StepState,
  Table,
  type Release,
} from '../../../proto/gen/objects.ts';
import { scanCost } from '../../orchestrator/slot/chunks.ts';
import { verdictOf } from '../../orchestrator/verdict/verdict.ts';
import type { ImageFetches } from '../../orchestrator/update/image-needs.ts';
import { isStalled } from '../../lifecycle/node-health.ts';
import { needsOfRelease } from '../../images/placement/rules/needed-fetches.ts';
import {
  evidenceOf,
  faultWith,
  isSettled,
  progressOf,
  restorationOf,
  type PartProgress,
  type ReleaseEvidence,
} from './rules/progress.ts';
import { releaseTally, withFinalTally } from './rules/release-traffic.ts';
import { nextSharedHomes } from '../plan/rules/shared-homes.ts';
import {
  activeRelease,
  latestRelease,
  partsOf,
  predecessorsOf,
  putRelease,
  putReleases,
  readReleases,
  readStep,
  serviceOfPart,
  stackOf,
} from '../rules/stack.ts';
import { stateChangeDraft } from './rules/state-change.ts';
import { isRestoring } from '../../store/cluster-restore.ts';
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
import { stackKey, type PartRow, type StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { removeServiceChange } from '../../controlapi/services/service.ts';
import { nextCleanup } from './cleanup.ts';
import { errorText } from '../plan/draft.ts';
import { awaitedByRelease } from '../../operations/turns.ts';
import { stopMsMax } from '../../orchestrator/restart/plan-restart.ts';
import type { TrafficSource } from '../../orchestrator/update/update-watch.ts';
import { failedProbes } from './rules/route-probes.ts';
import { RollbackProbes } from '../rollback/rollback-probes.ts';
import { RouteWatch } from './route-watch.ts';
import { forwardStep, givingUpStep, restoringStep, undoingStep, type Scope } from './steps.ts';
import { frozenContainersOf } from '../../store/node-status.ts';
import { deadlineOf } from './rules/deadline.ts';
import { extensionFor, extensionStepMs } from './rules/extensions.ts';
import { fillCopy } from './copy-steps.ts';
import { nextCommandStep } from '../commands/command-steps.ts';
import { earlier } from '../../orchestrator/slot/decision-time.ts';
import { checkedStepBack, checkFetched, nextKeeping, nextRecord } from './data-steps.ts';
import { copiesOn, nextExpiry } from '../checkpoints/rules/retention.ts';
import { frozenEvidence } from '../checkpoints/rules/steps.ts';
import { awaitData } from '../rollback/data-rollback.ts';
import { nextReturn } from '../rollback/database-return.ts';
import { replacedLogins, routeHandovers } from './route-handover.ts';
import { loginsInUse } from './rules/guards.ts';
import { nextCovering, nextGuarding, nextOpening, withKeptGuards } from './guard-steps.ts';
import { hasPassed, LoginTrials, type OpenLogin } from './login-trials.ts';
import { endRelease } from './rules/end-release.ts';
import { unexitedJobs } from './rules/waiting.ts';
import {
  type Next,
  type Stage,
  failing,
  fatal,
  firstOpen,
  takeTurn,
  awaitCheckpoint,
  awaitUpgrade,
  judge,
  unfinished,
} from './stages.ts';
import { inUpgradeOrder } from '../postgres-upgrade/rules/progress.ts';

/** A new service that has failed stays this long, so that the client can read its logs. */
const logGraceMs = 3000;
const commandPollMs = 200;
/** No event announces the outcome of a probe. */
const routePollMs = 200;
/** The pause between the probes of a route that fails after a rollback. */
const reprobeMs = 10_000;

/**
 * Decider that carries out commands and releases, rolls failed ones back, and removes what no kept release needs.
 *
 * It makes one change set per decision, because each admission must see the previous one.
 */
export class ReleaseDecider implements Decider {
  readonly name = 'release';
  readonly derivedIndex = undefined;
  readonly #checks: Scope['checks'];
  readonly #images: ImageFetches | undefined;
  readonly #traffic: TrafficSource;
  /** By the name of the stack. */
  readonly #routes = new Map<string, RouteWatch>();
  readonly #logins = new Map<string, LoginTrials>();
  readonly #rollbacks = new Map<string, RollbackProbes>();

  constructor(checks: Scope['checks'], traffic: TrafficSource, images?: ImageFetches) {
    this.#traffic = traffic;
    this.#images = images;
    this.#checks = checks;
  }

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.stacks) return [stackKey(event.key)];
    if (event.table === Table.slots)
      return event.after ? [stackKey(event.after.identity.stack)] : [];
    if (event.table === Table.backupRepositories) return [...this.allKeys(view)].flat();
    // No task changes when an engine returns to containers that have outlived it.
    if (event.table === Table.nodes && [event.before, event.after].some(isStalled))
      return [...this.allKeys(view)].flat();
    if (event.table === Table.nodes && copiesOn(event.after).some(({ isDiskLow }) => isDiskLow))
      return [...this.allKeys(view)].flat();
    if (event.table === Table.nodes && frozenContainersOf(event.before).length > 0)
      return [...this.allKeys(view)].flat();
    if (event.table === Table.releaseParts)
      return [stackKey((event.after ?? event.before)?.spec.stack ?? '')];
    const service = event.table === Table.services ? (event.before ?? event.after) : undefined;
    const spec = (service?.current ?? taskOf(event)?.revision)?.spec;
    const name = spec === undefined ? '' : stackOf(spec);
    const stack = name === '' ? undefined : view.row(Table.stacks, name);
    const matters =
      activeRelease(stack) !== undefined ||
      (stack && service && (event.kind !== 'update' || event.facets.includes(Facet.spec)));
    return matters ? [stackKey(name)] : [];
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return keyPages(view.eachRow(Table.stacks), ({ id }) => stackKey(id));
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const name = key.slice(stackKey('').length);
    const stack = view.row(Table.stacks, name);
    if (this.#routes.get(name)?.releaseId !== activeRelease(stack)?.id) this.#routes.delete(name);
    if (this.#logins.get(name)?.releaseId !== activeRelease(stack)?.id) this.#logins.delete(name);
    if (!this.#rollbacks.get(name)?.isFor(latestRelease(stack))) this.#rollbacks.delete(name);
    if (stack === undefined || isRestoring(view)) return noDecision;
    budget.spend(scanCost(view.rowsBy(Table.releaseParts, key).length));
    const next = this.#next(view, stack, now);
    if (typeof next === 'object') return { sets: [next], wakeAtMs: undefined, more: true };
    const hasSteps = stack.releases.commands.some(({ steps }) => steps.length > 0);
    const atMs = earlier(next, hasSteps ? now.clusterMs + commandPollMs : undefined);
    return { ...noDecision, wakeAtMs: atMs && now.nowMs + Math.max(1, atMs - now.clusterMs) };
  }

  #next(view: StoreView, stack: StackRow, now: DecideTime): Next {
    const nowMs = now.clusterMs;
    const { lock } = stack.releases;
    const step = nextCommandStep(view, stack, nowMs);
    if (step !== undefined) return step;
    if (lock !== undefined) return nowMs < lock.untilMs ? lock.untilMs : unlock(stack);
    const release = activeRelease(stack);
    if (release === undefined) {
      const chore =
        nextCovering(view, stack) ??
        nextRecord(view, stack) ??
        nextCleanup(view, stack, nowMs) ??
        nextExpiry(view, stack, nowMs);
      if (typeof chore === 'object') return chore;
      const probing = this.#probeAgain(view, stack, now);
      return typeof probing === 'object' ? probing : earlier(chore, probing);
    }
    const scope = { view, stack, release, nowMs, checks: this.#checks };
    const first =
      nextGuarding(scope, loginsInUse(view, stack.id)) ??
      nextReturn(scope) ??
      nextExtension(scope, this.#images);
    if (first !== undefined) return first;
    const probes = this.#probesOf(stack, release);
    if (release.state !== ReleaseState.releaseRunning) return rollBack(scope, now, probes);
    if (release.isCheckpointOnly)
      return firstOpen(scope, [takeTurn, awaitCheckpoint]) ?? succeed(scope);
    // A requested rollback is not judged by the routes, because the user may know that both versions fail.
    if (release.rollbackTo === 0 && !this.#routes.has(stack.id))
      this.#routes.set(stack.id, new RouteWatch(this.#traffic, { view, release, now }));
    const routes = this.#routes.get(stack.id);
    const stages: readonly Stage[] = [
      () => awaitImages(scope, this.#images),
      () => checkFetched(scope, this.#images),
      takeTurn,
      () => awaitProbes(scope, now, routes),
      awaitCheckpoint,
      awaitData,
      fillCopy,
      awaitUpgrade,
    ];
    const logins = this.#logins.getOrInsertComputed(
      stack.id,
      () => new LoginTrials(release.id, this.#traffic.startProbe),
    );
    return firstOpen(scope, stages) ?? advance(scope, now, { probes, logins, routes });
  }

  #probesOf({ id }: StackRow, release: Release): RollbackProbes {
    const { startProbe } = this.#traffic;
    return this.#rollbacks.getOrInsertComputed(id, () => new RollbackProbes(release, startProbe));
  }

  /** Stores that a route has recovered after a rollback, which ends its problem on every manager. */
  #probeAgain(view: StoreView, stack: StackRow, now: DecideTime): Next {
    const failing = failedProbes(view, stack);
    for (const failed of failing) {
      const { release, stored } = failed;
      const after = this.#probesOf(stack, release).repeat(view, failed, now.nowMs);
      if (after === undefined) continue;
      const probed = release.probed.map((one) => (one === stored ? { ...one, after } : one));
      const ops = [putRelease(stack, { ...release, probed })];
      return { reason: 'release staging', reads: [readReleases(stack)], claims: [], ops };
    }
    return failing.length > 0 ? now.clusterMs + reprobeMs : undefined;
  }
}

function unlock(stack: StackRow): Draft {
  const reason = reasonAs('stackRequestExpired', stack.id);
  const ops = [putReleases(stack, { lock: undefined })];
  return { reason, reads: [readReleases(stack)], claims: [], ops };
}

function nextExtension(scope: Scope, images?: ImageFetches): Draft | undefined {
  const { view, release, nowMs } = scope;
  if (!release.isExtensible || nowMs < release.startedAtMs + extensionStepMs) return undefined;
  const fetches = needsOfRelease(view, release);
  const isWaiting = awaitedByRelease(view, scope.stack, release, nowMs) !== undefined;
  for (const part of partsOf(view, release)) {
    const needs = fetches.find((one) => one.part.id === part.id)?.needs ?? [];
    const written = part.step && serviceOfPart(view, part);
    const image = written ? images?.ofUpdate(view, written) : images?.missing(view, needs);
    const draft = extensionFor(scope, part, image, isWaiting);
    if (draft !== undefined) return draft;
  }
  return undefined;
}

/** Holds the first step until the nodes have every new image, so that a failed pull leaves all services untouched. */
function awaitImages({ view, release, nowMs }: Scope, images?: ImageFetches): ReturnType<Stage> {
  const deadlineMs = deadlineOf(view, release, [], nowMs).atMs();
  return needsOfRelease(view, release).flatMap(({ part, needs }): ReleaseEvidence[] => {
    const { name } = part.spec;
    const image = images?.missing(view, needs);
    if (image === undefined) return [];
    if (image.hasFailed)
      return [
        { kind: 'fatal', fault: faultWith(name, `${name} cannot be released: ${image.text}`) },
      ];
    const cause = `${name} is not ready after ${release.timeoutMs / 1000} s: waiting for ${image.text}${image.progress ? ` (${image.progress})` : ''}`;
    return [{ kind: 'unready', deadlineMs, fault: { ...faultWith(name, cause), timedOut: true } }];
  });
}

/** Holds the first step until the store says which quiet routes work, and later stores which of them fail. */
function awaitProbes(
  { view, stack, release }: Scope,
  now: DecideTime,
  routes?: RouteWatch,
): ReturnType<Stage> {
  const moment = { view, release, now };
  const probed = routes?.probesToStore(moment) ?? routes?.probeBefore(moment) ?? [];
  if (probed === 'wait') return unfinished('its routes were being probed');
  if (probed.length === 0) return [];
  const ops = [putRelease(stack, { ...release, probed })];
  return { reason: 'release staging', reads: [readReleases(stack)], claims: [], ops };
}

interface Watches {
  readonly probes: RollbackProbes;
  readonly logins: LoginTrials;
  readonly routes: RouteWatch | undefined;
}

function advance(scope: Scope, now: DecideTime, { probes, logins, routes }: Watches): Next {
  const { view, stack, release, nowMs } = scope;

  const all = progressOf(view, release, nowMs);
  const open = all.filter((progress) => !isSettled(progress));
  const deadline = deadlineOf(view, release, all, nowMs);
  const deadlineMs = Math.min(deadline.atMs(), ...open.map(deadline.atMs));
  const untried = logins.poll(scope, all, now);
  const switching = nextGuarding(scope, (login) => hasPassed(untried, login));
  if (switching !== undefined) return switching;
  const ofRoutes =
    untried.length > 0
      ? untried.map(({ evidence }) => evidence)
      : (routes?.evidence({ view, release, now }, all) ?? []);
  const verdict = verdictOf(
    [
      ...evidenceOf(open, deadline),
      ...ofRoutes.map((one) => ({ ...one, deadlineMs })),
      ...frozenEvidence(view, stack, deadlineMs),
    ],
    nowMs,
  );
  if (verdict.outcome === 'fail') return failing(scope, verdict.cause, all);
  if (verdict.outcome === 'succeed') {
    const opening = nextOpening(scope);
    if (opening !== undefined) return opening;
    const results = routes ? { probed: routes.probed(release) } : probes.poll(view, now.nowMs);
    if (results === undefined) return nowMs + routePollMs;
    const tally = releaseTally(all);
    return succeed({ ...scope, release: { ...release, tally, ...results } });
  }
  if (verdict.cause.kind !== 'unready') return nowMs + routePollMs;
  const due = inUpgradeOrder(scope, withoutWaitingSites(scope, open, untried));
  const { draft, refused } = firstAdmitted(due, (part) => forwardStep(scope, part));
  if (draft !== undefined) return nextSharedHomes(view, release, nowMs) ?? draft;
  // A service that is written later may give up the port or route that this one needs.
  const mayResolve =
    due.length < open.length ||
    (open.some(({ condition, awaits }) => !condition && awaits) && isStarting(open));
  if (refused === undefined || (mayResolve && isCollision(refused.error)))
    return wakeAtMs(open, untried.length > 0 ? nowMs + routePollMs : deadlineMs, nowMs);
  const { name } = refused.part.spec;
  return judge(scope, fatal(`${name} cannot be released: ${errorText(refused.error)}`, name), all);
}

/** A site waits for its login, unless the login service cannot start first: it depends on the site, or needs a port or a route of it. */
function withoutWaitingSites(
  scope: Scope,
  open: readonly PartProgress[],
  untried: readonly OpenLogin[],
): readonly PartProgress[] {
  const waits = ({ site, needed }: OpenLogin): boolean => {
    const first = open.filter(({ part }) => needed.includes(part));
    const { draft, refused } = firstAdmitted(first, (part) => forwardStep(scope, part));
    return !needed.includes(site) && (draft !== undefined || refused === undefined);
  };
  const waiting = untried.filter(waits).map(({ site }) => site);
  return open.filter(({ part }) => !waiting.includes(part));
}

function isStarting(all: readonly PartProgress[]): boolean {
  return all.some(({ condition }) => condition?.state === 'starting');
}

function isCollision({ code }: ShoalError): boolean {
  return code === 'portConflict' || code === 'invalidSpec';
}

/** Returns the step of the first service that is due and admitted, or else the first refusal. */
function firstAdmitted(
  all: readonly PartProgress[],
  stepOf: (part: PartRow) => Draft,
): { readonly draft?: Draft; readonly refused?: { part: PartRow; error: ShoalError } | undefined } {
  let refused;
  for (const { part, condition, awaits } of all) {
    if (condition !== undefined || awaits !== undefined) continue;
    const draft = attempt(() => stepOf(part));
    if (!isShoalError(draft)) return { draft };
    refused ??= { part, error: draft };
  }
  return { refused };
}

function wakeAtMs(all: readonly PartProgress[], deadlineMs: number, nowMs: number): number {
  return Math.min(
    deadlineMs,
    nowMs + extensionStepMs,
    ...all.flatMap(({ condition }) => condition?.readyAtMs ?? []),
  );
}

function succeed(scope: Scope): Draft {
  const { view, release, nowMs } = scope;
  const ended = endRelease(view, release, ReleaseState.releaseSucceeded, nowMs);
  return conclude(scope, ended, partsOf(view, release));
}

/** Stores the verdict, and prunes those of `parts` that the release removes in the same change set, so that the verdict is never ahead of the cluster. */
function conclude(
  { view, stack, release }: Scope,
  ended: Release,
  parts: readonly PartRow[],
): Draft {
  const pruned = parts.flatMap((part) => {
    const row = part.spec.action === PartAction.partRemove ? serviceOfPart(view, part) : undefined;
    return row?.id === part.spec.serviceId ? { part, ...removeServiceChange(view, row.id) } : [];
  });
  const verdict = stateChangeDraft(
    stack,
    ended,
    pruned.map(({ part }) => part.spec.name),
  );
  const outgoing = new Set(pruned.map(({ part }) => part.spec.serviceId));
  const all = [verdict, ...pruned, ...routeHandovers(view, release, outgoing)];
  return {
    reason: verdict.reason,
    reads: [...all.flatMap(({ reads }) => reads), ...partsOf(view, release).map(readStep)],
    claims: all.flatMap(({ claims }) => claims),
    ops: all.flatMap(({ ops }) => ops),
  };
}

/** Restores the changed services in the order of their dependencies. The added ones go last, because new tasks may still use them. */
function rollBack(scope: Scope, now: DecideTime, probes: RollbackProbes): Next {
  const { view, stack, release, nowMs } = scope;
  const parts = partsOf(view, release);
  const keeping = nextKeeping(scope);
  if (keeping !== undefined) return keeping;
  // A renamed service gives back what it took over before its predecessor returns.
  const handBack = nextRemoval(scope, (part) => predecessorsOf(parts, part).length > 0);
  if (handBack !== undefined) return handBack;
  const judged = restorationOf(view, release, nowMs);
  const open = judged.filter((progress) => !isSettled(progress));
  const deadline = deadlineOf(view, release, judged, nowMs);
  const stopping = unexitedJobs(view, release).flatMap((task) =>
    unfinished(
      `job ${task.revision.spec.name} has not exited, and may still write`,
      Math.max(deadline.atMs(), release.failedAtMs + stopMsMax(task)),
    ),
  );
  const evidence = evidenceOf(open, deadline);
  // A service that has failed does not end the rollback of the others.
  const isWaiting = evidence.some((one) => verdictOf([one], nowMs).outcome === 'wait');
  const all = isWaiting ? judged : judged.map((progress) => ({ ...progress, awaits: undefined }));
  const { draft, refused } = firstAdmitted(all, (part) =>
    checkedStepBack(scope, part, restoringStep(scope, part)),
  );
  if (draft !== undefined) return draft;
  const removal = nextRemoval(scope);
  if (refused !== undefined) {
    // An added service, or one that is restored later, may hold a port or a route.
    if (removal !== undefined && isCollision(refused.error)) return removal;
    if (!isWaiting || !isStarting(all))
      return givingUpStep(scope, refused.part, errorText(refused.error));
  }
  if (isWaiting) return wakeAtMs(open, deadline.atMs(), nowMs);
  if (removal !== undefined) return removal;
  const result = verdictOf([...evidence, ...stopping], nowMs);
  if (result.outcome === 'wait')
    return Math.min(result.cause.deadlineMs ?? Infinity, nowMs + extensionStepMs);
  const results = result.outcome === 'fail' ? {} : probes.poll(view, now.nowMs);
  if (results === undefined) return nowMs + routePollMs;
  const last = { ...release, ...results, failure: withKeptGuards(view, stack, release) };
  const ended =
    result.outcome === 'fail'
      ? endRelease(
          view,
          { ...last, rollbackFailure: result.cause.fault },
          ReleaseState.releaseRollbackFailed,
          nowMs,
        )
      : endRelease(view, last, ReleaseState.releaseRolledBack, nowMs);
  return conclude(scope, withFinalTally(ended, all), replacedLogins(view, stack.id, release));
}

/** Removes the next service that the release has added, dependents first. */
function nextRemoval(scope: Scope, isDue: (part: PartRow) => boolean = () => true): Next {
  const { view, release, nowMs } = scope;
  const part = partsOf(view, release).findLast(
    (one) => one.before === undefined && one.step?.state === StepState.stepWritten && isDue(one),
  );
  if (part === undefined) return undefined;
  const atMs = part.spec.name === release.failure?.service ? release.failedAtMs + logGraceMs : 0;
  return nowMs < atMs ? atMs : checkedStepBack(scope, part, undoingStep(scope, part));
}
