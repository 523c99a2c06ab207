// Stacks and releases as the API shows them. No spec leaves the store here.
import { shortList } from '../../../../common/pure/text/phrases.ts';
import { formatRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import {
  PartAction,
  ReleaseState,
  Table,
  type Release,
  type ReleaseFault,
  type StackOrigin,
  DataPhase,
} from '../../../../proto/gen/objects.ts';
import type * as http from '../../../../proto/http/stacks.ts';
import { publishedTargets } from '../../../specs/tasks/readiness.ts';
import { hasHealthCheck, isServing } from '../../../specs/tasks/serving.ts';
import { compareText } from '../../../store/order.ts';
import type { ServiceRow, TaskRow } from '../../../store/rows.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { tallyText } from '../../../traffic/rollout-words.ts';
import { conflictWarning } from '../../files/rules/file-conflicts.ts';
import { strandedTasks } from './impaired-nodes.ts';
import { mayMigrate } from '../../../lifecycle/tie.ts';
import { homedRows } from '../../../volumes/rules/gate.ts';
import { boundUses } from '../../../volumes/rules/mounts.ts';
import { awaitedByRelease } from '../../../operations/turns.ts';
import { needsOfRelease } from '../../../images/placement/rules/needed-fetches.ts';
import { outagesOf, type OutageSources } from './outage.ts';
import { messageOf, progressOf, restorationOf, type PartProgress } from './progress.ts';
import {
  activeRelease,
  currentRelease,
  isMember,
  keptReleases,
  latestRelease,
  partsOf,
  servicesOfStack,
  shortName,
  stackOf,
  allReleases,
} from '../../rules/stack.ts';
import { seededByStack, volumesOfStack } from '../../data/rules/stack-volumes.ts';
import { pathWarning } from '../../../specs/nodes/path-warning.ts';
import { isVisiblePreview, previewView } from '../../previews/rules/previews.ts';
import { probedOf, probeWarning } from './route-probes.ts';
import { checkpointView } from '../../checkpoints/rules/views.ts';
import { dataProgress, isUndoable } from '../../rollback/rules/data-rollback.ts';
import { unsavedDataWarning } from '../../../backups/rules/unsaved-data.ts';
import { failureAdvice } from '../../checkpoints/rules/advice.ts';
import { awaitedNodeText } from '../../checkpoints/rules/scope.ts';
import { isStopped } from '../../../store/replicas.ts';
import { isFinishedOneShot } from './current-condition.ts';
import { unexitedJobs } from './waiting.ts';
import { servicesDuringUpgrade, upgradeReports } from '../../postgres-upgrade/rules/progress.ts';
import { isUpgrading } from '../../rules/data-hold.ts';

const stateNames: Readonly<Record<ReleaseState, http.ReleaseStateName>> = {
  [ReleaseState.releaseRunning]: 'running',
  [ReleaseState.releaseRollingBack]: 'rolling-back',
  [ReleaseState.releaseSucceeded]: 'succeeded',
  [ReleaseState.releaseFailed]: 'failed',
  [ReleaseState.releaseRolledBack]: 'rolled-back',
  [ReleaseState.releaseRollbackFailed]: 'rollback-failed',
};

export function listStacks(view: StoreView): readonly http.StackSummary[] {
  const lasting = view.services().filter(({ current }) => current.spec.oneOff === undefined);
  const services = Map.groupBy(lasting, ({ current }) => stackOf(current.spec));
  const releasing = view
    .rows(Table.stacks)
    .filter((stack) => activeRelease(stack) ?? isVisiblePreview(view, stack));
  return [...new Set([...services.keys(), ...releasing.map(({ id }) => id)])]
    .filter(Boolean)
    .toSorted(compareText)
    .map((name) => stackSummary(view, name, services.get(name) ?? []));
}

/** Undefined if the cluster knows no such stack. */
export function stackDetails(
  view: StoreView,
  name: string,
): Omit<http.Stack, 'Commands' | 'Contents'> | undefined {
  const stack = view.row(Table.stacks, name);
  const services = servicesOfStack(view, name);
  const seeded = seededByStack(view, name);
  if (stack === undefined && services.length + seeded.length === 0) return undefined;
  const releases = allReleases(stack?.releases);
  return {
    ...stackSummary(view, name, services),
    Releases: stack ? releases.map((one) => releaseSummary(view, stack, one)).toReversed() : [],
    Origin: originOf(stack?.memory.origin),
    NoteDigests: stack?.memory.noteDigests,
    PathClasses: Object.fromEntries(stack?.memory.pathClasses ?? []),
    Volumes: [...new Set([...volumesOfStack(view, name), ...seeded])].toSorted(compareText),
  };
}

function stackSummary(
  view: StoreView,
  name: string,
  services: readonly ServiceRow[],
): http.StackSummary {
  const stack = view.row(Table.stacks, name);
  const latest = latestRelease(stack);
  const parts = stack?.releases.history.flatMap((release) => partsOf(view, release)) ?? [];
  const names = new Map(parts.map(({ spec }) => [spec.service?.name, spec.name]));
  const dependencies = new Map(
    parts
      .filter(isMember)
      .map(({ spec: { service, dependsOn } }) => [
        service?.name,
        dependsOn.length > 0 ? dependsOn.map((on) => on.name) : undefined,
      ]),
  );
  const listed = services.map(({ id, current: { spec } }) => ({
    Name: names.get(spec.name) ?? shortName(name, spec),
    ID: id,
    ServiceName: spec.name,
    DependsOn: dependencies.get(spec.name),
  }));
  return {
    Name: name,
    Services: listed.toSorted((left, right) => compareText(left.Name, right.Name)),
    Release: stack && latest && releaseSummary(view, stack, latest),
    Preview: stack?.releases.preview && previewView(view, stack.releases.preview),
    Offline: whyOffline(view, name, services),
  };
}

function whyOffline(
  view: StoreView,
  name: string,
  services: readonly ServiceRow[],
): http.StackSummary['Offline'] {
  const others = services.filter(({ current }) => !isStopped(current.spec));
  const hasStopped = others.length < services.length;
  if (hasStopped && others.every((one) => one.job ?? isFinishedOneShot(view, one, view.clusterMs)))
    return 'stopped';
  if (view.row(Table.maintenances, name) && services.some(({ current }) => current.spec.route))
    return 'maintenance';
  return hasStopped ? 'partly stopped' : undefined;
}

function releaseSummary(view: StoreView, stack: StackRow, release: Release): http.ReleaseSummary {
  const swapped = release.data?.phase === DataPhase.dataSwapped ? release.data : undefined;
  return {
    Number: release.number,
    State: stateNames[release.state],
    Actor: release.actor,
    Scheduled: release.isScheduled || undefined,
    Summary: release.summary,
    Origin: originOf(release.origin),
    StartedAt: formatRfc3339(release.startedAtMs),
    EndedAt: release.endedAtMs === 0 ? undefined : formatRfc3339(release.endedAtMs),
    RollbackTo: release.rollbackTo || undefined,
    DataBefore: swapped?.before,
    DataUndoable: swapped && isUndoable(stack, swapped),
    DataReplaced: swapped?.keepAs,
    DataAdvice: failureAdvice(view, stack, release) || (release.failure && ''),
    SiteFailure: release.siteFailure || undefined,
    Current: release === currentRelease(stack),
    Kept: keptReleases(stack.releases).includes(release),
    Checkpoint: checkpointView(view, release.checkpoint, release.failure !== undefined),
    // The tally covers only the updates of routed services, and would hide the requests that an upgrade has cost.
    Traffic: (release.upgrades.length === 0 && tallyText(release.tally)) || undefined,
    Failure: release.failure && failureOf(release.failure),
    RollbackFailure: release.rollbackFailure && failureOf(release.rollbackFailure),
  };
}

function originOf(origin: StackOrigin | undefined): http.StackOrigin | undefined {
  if (origin === undefined) return undefined;
  const { remote, path, commit, isDirty } = origin;
  return { Remote: remote, Path: path, Commit: commit || undefined, Dirty: isDirty || undefined };
}

function failureOf(fault: ReleaseFault): http.ReleaseFailure {
  return {
    Service: fault.service,
    Cause: fault.cause,
    TimedOut: fault.timedOut,
    TaskIDs: fault.taskIds,
    Removed: fault.isRemoval || undefined,
  };
}

export function releaseStatus(
  sources: OutageSources,
  stack: StackRow,
  release: Release,
): http.ReleaseStatus {
  const { view, nowMs } = sources;
  const copied = release.checkpoint?.id ? release.checkpoint.volumes : [];
  const Unsaved = copied.flatMap((one) => unsavedDataWarning(view, one) ?? []);
  const Upgrades = upgradeReports(view, release);
  const summary = {
    ...releaseSummary(view, stack, release),
    ...(Unsaved[0] && { Unsaved }),
    ...(Upgrades[0] && { Upgrades }),
  };
  if (release.state === ReleaseState.releaseRollingBack) {
    const [task] = unexitedJobs(view, release);
    const Awaits = task && `job ${task.revision.spec.name} to exit`;
    return { ...summary, Services: restorationOf(view, release, nowMs).map(restoring), Awaits };
  }
  if (release.state === ReleaseState.releaseRunning) {
    const upgrading = release.returns.find(isUpgrading);
    if (upgrading) return { ...summary, Services: servicesDuringUpgrade(view, release, upgrading) };
    const Awaits =
      awaitedByRelease(view, stack, release, nowMs)?.title ??
      awaitedNodeText(view, stack.id, release);
    const fetching = Awaits
      ? []
      : needsOfRelease(view, release).filter(({ needs }) => needs.length > 0);
    const names = new Map(fetching.map(({ part, needs }) => [part.spec.name, needs[0]?.filesOf]));
    const isTaking = summary.Checkpoint?.State === 'taking';
    const awaited = (name: string): string =>
      isTaking ? 'taking a checkpoint' : `fetching its ${names.get(name) ? 'files' : 'image'}`;
    const outages = new Map(
      outagesOf(sources, stack).map(({ progress, cause, remedy, taskId }) => [
        progress.part.spec.name,
        { Outage: { Cause: cause, Remedy: remedy, TaskID: taskId } },
      ]),
    );
    const Services = progressOf(view, release, nowMs)
      .map((one) => ({ ...advancing(one), ...outages.get(one.part.spec.name) }))
      .map((one) => ({ ...one, Message: (!Awaits && dataProgress(view, stack)) || one.Message }))
      .map((one) =>
        isTaking || names.has(one.Name)
          ? { ...one, Message: one.Message || awaited(one.Name) }
          : one,
      );
    return { ...summary, Services, Awaits };
  }
  const Services = summary.Kept
    ? progressOf(view, release, nowMs).map((one) => concluded(view, release, one))
    : [];
  return { ...summary, Services };
}

function concluded(
  view: StoreView,
  release: Release,
  progress: PartProgress,
): http.ServiceProgress {
  const shown = {
    ...untriedWarning(release, progress),
    ...closedPortWarning(view, progress),
    ...succeeded(progress),
  };
  const conflict = shown.Changed ? conflictWarning(view, progress.service) : undefined;
  const warnings = [
    pathWarning(view, progress.service),
    conflict,
    ...strandedWarnings(view, progress),
    probeWarning(release, progress.part),
    shown.Warning,
  ].filter(Boolean);
  return warnings.length === 0 ? shown : { ...shown, Warning: warnings.join('. ') };
}

/** A service that has moved to other data does not wait for a lost node, where clients may still reach its old task. */
function strandedWarnings(view: StoreView, { part, service }: PartProgress): readonly string[] {
  if (!service || !part.step) return [];
  if (!view.tasksOfService(service.id).some((task) => mayMigrate(view, task))) return [];
  return strandedTasks(view, service, (task) => !isGivenUp(view, task)).map(
    (text) => `${part.spec.name}: ${text}, and what it writes stays there`,
  );
}

/** True if all the task's volumes have got another home, as by `volume recover`, which has given this warning. */
function isGivenUp(view: StoreView, task: TaskRow): boolean {
  const rows = homedRows(view, boundUses(view, task));
  return rows.length > 0 && rows.every(({ home }) => home.nodeId !== task.nodeId);
}

function advancing(progress: PartProgress): http.ServiceProgress {
  const { name, action } = progress.part.spec;
  return {
    Name: name,
    Changed: action !== PartAction.partUnchanged,
    State: progress.condition?.state ?? 'waiting',
    Message: messageOf(progress),
    ...(progress.condition?.cause === 'run-active' && { Running: true }),
    ...(progress.condition?.isRepeating && {
      Warning: `${name} exits with code 0 and is restarted. If it should stay up, run its program in the foreground`,
    }),
    ...(progress.isExempt && {
      Warning: `${name} is unchanged and was failing before this release: see "shoal service logs ${progress.service?.current.spec.name}"`,
    }),
  };
}

/** What has happened to a service since the release ended is not the release's outcome. */
function succeeded(progress: PartProgress): http.ServiceProgress {
  if (!progress.isNeeded) return advancing(progress);
  const State = progress.condition?.state === 'done' ? 'done' : 'ready';
  return { ...advancing(progress), State, Message: '' };
}

/** Without a health check, only clients and probes show whether a routed service works. */
function untriedWarning(release: Release, { part, service }: PartProgress): { Warning?: string } {
  const { traffic } = service?.lifecycle ?? {};
  if (release.state !== ReleaseState.releaseSucceeded || !service || !traffic) return {};
  const { served = 0, failed = 0, unanswered = 0 } = traffic.tally ?? {};
  const isUntried =
    traffic.startedAtMs >= release.startedAtMs && served + failed + unanswered === 0;
  const isProbed = probedOf(release, part).some(({ after }) => after > 0);
  if (!isUntried || isProbed || hasHealthCheck(service.current.spec)) return {};
  return {
    Warning: `${part.spec.name} had no request during its update and has no health check, so only its port was checked`,
  };
}

/** A release cannot fail for this, because a port may be published for a debugger that is not running. */
function closedPortWarning(view: StoreView, { part, service }: PartProgress): { Warning?: string } {
  if (service === undefined || part.step === undefined) return {};
  const { spec } = service.current;
  const isClosed = (task: TaskRow): boolean =>
    isServing(view, task) && (task.readiness?.openPorts.length ?? 0) === 0;
  const ports = spec.route === undefined ? publishedTargets(spec) : [];
  if (ports.length === 0 || !view.tasksOfService(service.id).some(isClosed)) return {};
  const port = shortList(ports.map(String));
  return {
    Warning: `${part.spec.name} does not listen on a published port yet (container port ${port}); "shoal status" names it if that lasts`,
  };
}

function restoring(progress: PartProgress): http.ServiceProgress {
  const states = {
    starting: 'restoring',
    ready: 'restored',
    done: 'restored',
    failed: 'failed',
  } as const;
  return { ...advancing(progress), State: states[progress.condition?.state ?? 'starting'] };
}
