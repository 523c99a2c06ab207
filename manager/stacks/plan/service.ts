// Decides what a release does with one service, by admitting its spec on the plan's view.
import { isStopped, replicasUnder } from '../../store/replicas.ts';
import type { ProjectService } from '../../../proto/ports/stack-api.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { UpdateOrder, UpdateFailureAction } from '../../../proto/gen/specs.ts';
import type { ServiceSpec, UpdateConfig } from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { PlannedService } from '../../../proto/http/stacks.ts';
import { settingsOf } from '../../orchestrator/update/update-config.ts';
import { conditionOf } from '../release/rules/condition.ts';
import { stackOf } from '../rules/stack.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import { isSameContainer, routePorts } from '../../specs/tasks/same-container.ts';
import { retargetsPort, servedTargets } from '../../specs/tasks/readiness.ts';
import { hasHealthCheck } from '../../specs/tasks/serving.ts';
import { isJobSpec } from '../../store/job.ts';
import { hasFeature } from '../../store/levels.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { policyLabel } from '../../volumes/rules/policy.ts';
import { isSameSpec } from '../../store/earlier-spec.ts';
import {
  derivedChange,
  serviceChanges,
  serviceOutline,
} from '../../reports/timeline/spec-changes.ts';
import { admitService, type AdmissionParts } from '../../controlapi/services/admission.ts';
import { scheduledJobWarning } from '../../../common/pure/labels/label-warnings.ts';
import { modeName, removeServiceChange, serviceNamed } from '../../controlapi/services/service.ts';
import type { PlanDraft } from './draft.ts';
import { declaresPolicy, mayShare, withSharedCopies, withSharedOrder } from './policy.ts';
import { isOfStopped } from '../rules/stopped.ts';
import { unbuiltId } from './images.ts';
import { isSameButIdleLinks } from './links.ts';
import type { ServiceChange } from '../../volumes/transition/transition.ts';
import { nodeHold } from '../../lifecycle/update-hold.ts';
import { appliedLabels } from './labels.ts';
import { withoutLinkAliases } from './names.ts';
import { rerunCauses } from './reruns.ts';
import type { VariableRecord } from '../../../proto/gen/objects.ts';

const unwatchedWarning =
  'without a health check or a route, Shoal does not notice a version that answers with errors';

/** A service whose spec refers to stored objects, and has the image that it is to run. */
export interface WantedService extends ProjectService {
  readonly pendingImage?: string | undefined;
  /** An image update does not repeat it because it has failed. */
  readonly isBystander?: boolean;
  readonly variables?: VariableRecord | undefined;
}

export interface ServicePlan
  extends
    ServiceChange,
    Pick<
      WantedService,
      'dependsOn' | 'groupFacts' | 'variableFacts' | 'variables' | 'pendingImage'
    > {
  readonly changes: readonly string[];
  readonly downtime: PlannedService['Downtime'];
  /** The requests of its routes wait during a `brief` downtime. */
  readonly requestsWait?: boolean;
  readonly mayShareVolumes?: boolean;
  readonly isReadinessUnknown?: boolean;
  readonly isFinished?: boolean;
  /** The services that get this pruned service's route with the verdict. */
  readonly heirs?: readonly string[];
}

/** True if a failed release gives the service its old spec again. The `dependsOn` of a pruned service are its successors. */
export function isRestorable({ action, dependsOn }: ServicePlan): boolean {
  return action === 'remove' ? dependsOn.length > 0 : action !== 'unchanged' && action !== 'orphan';
}

export interface ServiceContext {
  readonly draft: PlanDraft;
  readonly admission: AdmissionParts;
  readonly newId: () => string;
  readonly nowMs: number;
  /** False for a rollback. */
  readonly runsJobs: boolean;
  /** The services that are planned so far. */
  readonly planned: ReadonlyMap<string, ServicePlan>;
}

/** Plans a service, and applies its change to the plan's view. @throws ShoalError if it is not admitted */
export function planService(given: ServiceContext, wanted: WantedService): ServicePlan {
  const { draft } = given;
  const before = serviceNamed(draft.view, wanted.spec.name);
  const admission = {
    ...given.admission,
    // A rollback restores stored labels, and a one-off has those of its service.
    labelledLike: !given.runsJobs || wanted.spec.oneOff ? wanted.spec : before?.current.spec,
    declaresPolicy: declaresPolicy(draft.view, wanted),
    isBuilt: wanted.isBuilt,
    outgoingIds: new Set<string>(),
    appliesDormant: wanted.recreate === true && given.runsJobs,
    isImagePending: wanted.pendingImage !== undefined,
  };
  const context = { ...given, admission };
  const ordered = withSharedOrder(draft.view, wanted);
  const spec = ownedSpec(
    draft.stack,
    withoutLinkAliases(draft.view, withSharedCopies(draft.view, ordered), wanted),
  );
  if (before === undefined) return planCreation(context, { ...wanted, spec });
  if (stackOf(before.current.spec) !== draft.stack) {
    const message = `the service ${spec.name} exists outside this stack: remove it, or choose another name`;
    throw new ShoalError('conflict', message);
  }
  const was = modeName(before.current.spec);
  const is = modeName(spec);
  if (was === is) return planUpdate(context, { ...wanted, spec }, before);
  const downtime = hasLiveTasks(draft.view, before) ? 'brief' : 'none';
  draft.apply(removeServiceChange(draft.view, before.id));
  const created = planCreation(context, { ...wanted, spec });
  return { ...created, action: 'replace', before, downtime, changes: [`mode ${was} → ${is}`] };
}

/** Gives a spec the stack's label. Its updates pause on a failure, because the release rolls everything back itself. */
function ownedSpec(stack: string, spec: ServiceSpec): ServiceSpec {
  const pausing = (config: UpdateConfig | undefined): UpdateConfig | undefined =>
    config && { ...config, failureAction: UpdateFailureAction.updatePause };
  const labels = new Map([...spec.labels, [stackNamespaceLabel, stack]]);
  return { ...spec, labels, update: pausing(spec.update), rollback: pausing(spec.rollback) };
}

function planCreation(context: ServiceContext, wanted: WantedService): ServicePlan {
  const { draft, admission } = context;
  const id = asId<'service'>(context.newId());
  const change = admitService(draft.view, { kind: 'create', id, spec: wanted.spec }, admission);
  accept(draft, wanted, change);
  const { spec } = change;
  const changes = serviceOutline(spec);
  return {
    ...wanted,
    id,
    spec,
    action: 'create',
    before: undefined,
    changes,
    restarts: true,
    downtime: 'none',
  };
}

function planUpdate(
  context: ServiceContext,
  wanted: WantedService,
  before: ServiceRow,
): ServicePlan {
  const { draft, admission } = context;
  const { id, current } = before;
  const admit = (forced: number): ReturnType<typeof admitService> => {
    const spec = withForce(wanted.spec, current.spec, forced);
    return admitService(
      draft.view,
      { kind: 'update', ref: id, version: current.version, spec },
      admission,
    );
  };
  const plain = admit(0);
  const pending = wanted.pendingImage === undefined ? [] : [wanted.pendingImage];
  const differs = pending.length > 0 || !isSameButIdleLinks(draft.view, current.spec, plain.spec);
  const rolls =
    pending.length > 0 ||
    replacesTasks(current.spec, plain.spec) ||
    (differs && before.job !== undefined);
  const causes = rolls ? [] : restartCauses(context, wanted, before);
  const requestsWait = holdsRequests(context, wanted, [current.spec, plain.spec]);
  const base = { ...wanted, id, before, requestsWait };
  if (!differs && causes.length === 0)
    return {
      ...base,
      spec: current.spec,
      action: 'unchanged',
      isFinished: isFinished(context, before),
      changes: [],
      restarts: false,
      downtime: 'none',
    };
  const change = causes.length > 0 && before.job === undefined ? admit(1) : plain;
  const restarts = rolls || causes.length > 0;
  const usual = restarts ? downtimeOf(draft.view, before, change.spec) : 'none';
  const downtime = isDataRollback(context, wanted) ? 'brief' : usual;
  const isReadinessUnknown =
    restarts && downtime === 'none' && !awaitsReadiness(draft.view, before, change.spec);
  const hold = restarts ? nodeHold(draft.view, before) : undefined;
  if (hold !== undefined)
    draft.warnings.push({ Service: wanted.name, Message: `its update will be ${hold.reason}` });
  accept(draft, wanted, change);
  if (
    restarts &&
    downtime === 'none' &&
    !isReadinessUnknown &&
    isUnwatched(draft.view, before, change.spec)
  )
    draft.warnings.push({ Service: wanted.name, Message: unwatchedWarning });
  const changes = [
    ...pending,
    ...shownChanges(current.spec, plain.spec),
    ...appliedLabels(current.spec, plain.spec),
    ...causes,
  ];
  return {
    ...base,
    spec: change.spec,
    action: differs ? 'update' : 'restart',
    changes: changes.length > 0 ? changes : [derivedChange(current.spec, plain.spec)],
    restarts,
    downtime,
    mayShareVolumes: usual === 'brief' && mayShare(draft.view, wanted),
    isReadinessUnknown,
  };
}

/** Only a data rollback recreates without running jobs. It stops the whole stack. */
function isDataRollback({ runsJobs }: ServiceContext, { recreate }: WantedService): boolean {
  return recreate === true && !runsJobs;
}

/** True if the proxies would hold the service's requests while it restarts. */
function holdsRequests(
  context: ServiceContext,
  wanted: WantedService,
  specs: readonly ServiceSpec[],
): boolean {
  const { view } = context.draft;
  if (!hasFeature(view, 'plannedRestarts') || isDataRollback(context, wanted)) return false;
  return specs.every((spec) => spec.route !== undefined && !isStopped(spec));
}

function accept(
  draft: PlanDraft,
  { name }: WantedService,
  change: ReturnType<typeof admitService>,
): void {
  draft.apply(change);
  const shown = change.result.filter((text) => text !== scheduledJobWarning);
  draft.warnings.push(...shown.map((Message) => ({ Service: name, Message })));
}

/** Keeps the count of forced updates, so that an earlier `service update --force` is no difference. */
function withForce(spec: ServiceSpec, { task }: ServiceSpec, added: number): ServiceSpec {
  const forceUpdate = ((task?.forceUpdate ?? 0) % Number.MAX_SAFE_INTEGER) + added;
  const force = added === 0 ? task : { forceUpdate, forceUpdateDigits: '' };
  const { forceUpdate: count = 0, forceUpdateDigits = '' } = force ?? {};
  return { ...spec, task: spec.task && { ...spec.task, forceUpdate: count, forceUpdateDigits } };
}

function replacesTasks(before: ServiceSpec, after: ServiceSpec): boolean {
  const rest = { ...before, endpoint: after.endpoint };
  return (
    !isSameContainer(before.task, after.task) ||
    routePorts(before).join() !== routePorts(after).join() ||
    !isSameSpec(before, rest)
  );
}

/** Names a secret or config as the Compose file does, without its hash. */
export function shownChanges(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  const plain = (spec: ServiceSpec): ServiceSpec => {
    const container = spec.task?.container;
    if (spec.task === undefined || container === undefined) return spec;
    const [secrets = [], configs = []] = [container.secrets, container.configs].map((files) =>
      files.map((file) => ({ ...file, name: file.name.replace(/-[\da-f]{16}$/, '') })),
    );
    const labels = new Map([...spec.labels].filter(([key]) => key !== 'com.docker.stack.image'));
    const { image } = (container.image.endsWith(unbuiltId) && before.task?.container) || container;
    return {
      ...spec,
      labels,
      task: { ...spec.task, container: { ...container, image, secrets, configs } },
    };
  };
  // A policy that the service had by default changes no label when the project declares it.
  const isChosen =
    after.volumes?.isDeclared === true &&
    before.volumes?.isDeclared === false &&
    before.labels.get(policyLabel) === after.labels.get(policyLabel);
  return [...serviceChanges(plain(before), plain(after)), ...(isChosen ? ['x-shoal.volumes'] : [])];
}

/** Why a service gets new tasks, or a job a new run, although its containers stay the same. */
function restartCauses(
  { draft, planned, nowMs, runsJobs }: ServiceContext,
  { dependsOn, recreate, isBystander }: WantedService,
  service: ServiceRow,
): readonly string[] {
  if (service.job !== undefined && (!runsJobs || isScheduled(service.current.spec))) return [];
  if (recreate === true && service.job === undefined)
    return [runsJobs ? '--force-recreate' : 'the data changes'];
  const restarting = dependsOn
    .filter(({ Service, Restart }) => Restart && planned.get(Service)?.restarts === true)
    .map(({ Service }) => `${Service} changes`);
  const { state, message } = conditionOf(draft.view, service, { sinceRevision: Infinity, nowMs });
  const dependencies = dependsOn.flatMap(({ Service }) => planned.get(Service) ?? []);
  return state === 'failed' && !isBystander
    ? [...restarting, message]
    : [...restarting, ...rerunCauses(draft, service, dependencies)];
}

function isFinished({ draft, nowMs }: ServiceContext, service: ServiceRow): boolean {
  if (isScheduled(service.current.spec)) return false;
  return conditionOf(draft.view, service, { sinceRevision: Infinity, nowMs }).state === 'done';
}

function hasLiveTasks(view: StoreView, { id, job }: ServiceRow): boolean {
  return (
    job === undefined &&
    view.tasksOfService(id).some((task) => isLive(task) && !isOfStopped(view, task))
  );
}

function downtimeOf(
  view: StoreView,
  before: ServiceRow,
  spec: ServiceSpec,
): ServicePlan['downtime'] {
  const { order, parallelism } = settingsOf(view, spec, undefined);
  if (isJobSpec(spec) || !hasLiveTasks(view, before)) return 'none';
  if (retargetsPort(before.current.spec, spec)) return 'brief';
  if (order === UpdateOrder.startFirst) return 'none';
  const live = view.tasksOfService(before.id).filter(isLive).length;
  return Math.min(live, replicasUnder(spec, before) ?? live) > parallelism ? 'rolling' : 'brief';
}

/** True if the update relies on an open port alone. */
function isUnwatched(view: StoreView, before: ServiceRow, spec: ServiceSpec): boolean {
  return hasLiveTasks(view, before) && !hasHealthCheck(spec) && spec.route === undefined;
}

/** False if an old task may stop as soon as the new container has started, whether or not that can serve. */
function awaitsReadiness(view: StoreView, before: ServiceRow, spec: ServiceSpec): boolean {
  if (!hasLiveTasks(view, before) || hasHealthCheck(spec)) return true;
  const old = view.tasksOfService(before.id).filter(isLive);
  return spec.route !== undefined || old.every((one) => servedTargets(one, spec).length > 0);
}
