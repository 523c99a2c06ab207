// Computes the plan of a release. Nothing here writes to the store.
import type { Project } from '../../../proto/ports/stack-api.ts';
import { attempt, isShoalError, type ShoalError } from '../../../common/pure/errors.ts';
import { forLastRelease } from '../../../common/pure/cluster/last-release.ts';
import type { FileKind } from '../../../common/pure/docker/file-references.ts';
import { renameRouteSecrets } from '../../../common/pure/routes/route-secret-name.ts';
import {
  type UpdateSettings,
  Table,
  type Checkpoint,
  type DataRollback,
} from '../../../proto/gen/objects.ts';
import type { FileReference, ServiceSpec } from '../../../proto/gen/specs.ts';
import type { PlannedService, StackPlan } from '../../../proto/http/stacks.ts';
import { conditionOf } from '../release/rules/condition.ts';
import type { PathSurvey } from './rules/path-survey.ts';
import { activeRelease, currentRelease, servicesOfStack, shortName } from '../rules/stack.ts';
import { trySchedule, type TrialOutcome } from './rules/trial.ts';
import { isJobSpec } from '../../store/job.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { checkImageTrusted } from '../../controlapi/services/image.ts';
import { errorText, type PlanDraft } from './draft.ts';
import { Handovers } from './handovers.ts';
import { inDependencyOrder } from './order.ts';
import { checkOrigin } from './origin.ts';
import { planData, askAboutHold, askAboutLogs } from './data.ts';
import { checkDependencies } from './dependencies.ts';
import { checkGuards } from './guards.ts';
import type { ImageChoice } from './images.ts';
import {
  hashOfText,
  planExternalVolumes,
  planFiles,
  planNetworks,
  type Naming,
  type StoredFiles,
} from './objects.ts';
import { planPaths } from './paths.ts';
import {
  isRestorable,
  type ServiceContext,
  type ServicePlan,
  type WantedService,
} from './service.ts';
import { askEmptyStarts, type Losses } from '../../volumes/api/empty-start.ts';
import { warnOfIdleLabels } from './labels.ts';
import { warnOfSleepers } from './sleep.ts';
import { warnOfCutRequests, warnOfFailingVisits, warnOfUntriedRemovals } from './visitors.ts';
import { emptyVolumes } from './empty-volumes.ts';
import { withLinks } from './links.ts';
import { planGroups, type GroupPlan } from './groups.ts';
import { isSettledStandby, planStandbys, withConversionStop, withOwnStandbys } from './standbys.ts';
import { checkVariableChanges, variableRecorder } from '../variables/plan-variables.ts';
import { nodeHold } from '../../lifecycle/update-hold.ts';
import { isSameCopy } from './copy.ts';
import { portsOf } from '../../specs/ports/port-addresses.ts';
import { whyPrivate } from '../../specs/ports/private-ports.ts';
import { withPlannedPorts } from './ports.ts';
import { checkHeirs, checkPasswords, withMovedRoutes } from './routes.ts';
import { recordedDependencies } from '../rules/compose-dependencies.ts';
import { checkLoginPages, checkLoginServices, hasTriedLogins, withLoginWaits } from './logins.ts';

/** The change set of a release's verdict also prunes. */
const removalsMax = 200;

export interface PlanContext extends Omit<ServiceContext, 'planned'>, Naming {
  /** The store without the plan's changes. */
  readonly stored: StoreView;
  /** Absent unless the nodes were asked about host paths. */
  readonly survey?: PathSurvey | undefined;
  readonly losses?: Losses | undefined;
}

/** What a stack is to run. */
export interface Goal {
  readonly services: readonly WantedService[];
  /** The names of the services in the cluster that must stay although they are not planned. */
  readonly spared: readonly string[];
  readonly prune: boolean;
  /** The services of the whole project, also if only some are planned. */
  readonly declared?: readonly string[] | undefined;
  /** True for a one-off, whose plan does not concern the stack's services. */
  readonly isAlone?: boolean;
  readonly expires?: boolean;
  readonly data?: DataRollback;
  /** Says which guards a rollback keeps. */
  readonly keptGuards?: string | undefined;
}

/** A plan with what is needed to stage its release. */
export interface Planned {
  readonly plan: StackPlan;
  readonly services: readonly ServicePlan[];
  readonly creations: PlanDraft['creations'];
  readonly checkpoint?: Checkpoint | undefined;
  /** A sentence for each database that cannot save before the checkpoint. */
  readonly notSaved?: readonly string[];
  readonly copy?: PlanDraft['copy'];
  /** These two are present if the deploy changes them. */
  readonly updates?: UpdateSettings | undefined;
  readonly names?: readonly string[] | undefined;
  /** The value of `--expires`. */
  readonly lifetimeMs?: number | undefined;
}

/** Changes with every release that a person starts, and with every change to a spec of its services. */
export function basisOf(view: StoreView, stack: string, naming: Pick<Naming, 'sha256'>): string {
  const versions = servicesOfStack(view, stack).map(({ id, current }) => [id, current.version]);
  const latest = view
    .row(Table.stacks, stack)
    ?.releases.history.findLast(
      (one) => !one.isScheduled && (!one.isCheckpointOnly || one.endedAtMs === 0),
    );
  return hashOfText(naming, JSON.stringify([stack, latest?.id, versions]));
}

/** Plans a project's networks and files, and points its services at them. */
export function goalOfProject(
  context: PlanContext,
  project: Project,
  images: ReadonlyMap<string, ImageChoice>,
): Goal {
  const { draft } = context;
  draft.errors.push(...project.errors);
  checkOrigin(draft, context.stored, project);
  const unusable = planNetworks(draft, project, context);
  const files = planFiles(draft, project, context);
  planExternalVolumes(draft, project);
  const recordOf = variableRecorder(context, project);
  const services = project.services.map((service) => {
    const { spec = service.spec, doubt, pending } = images.get(service.name) ?? {};
    const notes = doubt?.kind === 'missing' ? draft.errors : draft.warnings;
    if (doubt?.message)
      notes.push({
        Service: service.name,
        Message: doubt.message,
        MissingImage: doubt.missingImage,
      });
    const stored = withRouteSecret(
      withStored(withOwnStandbys(draft, project, spec), files, unusable),
      files,
    );
    const bound = project.oneOff ? stored : withPlannedPorts(draft, service.name, stored);
    return {
      ...service,
      spec: withLinks(draft, bound, service),
      pendingImage: pending,
      variables: recordOf(service),
    };
  });
  const expires = project.lifetimeMs !== undefined;
  const prune = project.prune && project.errors.length === 0;
  return { services, spared: [], prune, expires, declared: project.updates?.Services };
}

/** A file or network with an error is left out, so that the service's other errors show in the same run. */
function withStored(spec: ServiceSpec, files: StoredFiles, unusable: Set<string>): ServiceSpec {
  const { task } = spec;
  if (task?.container === undefined) return spec;
  const stored = (kind: FileKind, references: readonly FileReference[]): FileReference[] =>
    references.flatMap((reference) => {
      const key = `${kind}/${reference.name}`;
      const file = files.get(key);
      return files.has(key) && file === undefined ? [] : { ...reference, ...file };
    });
  const secrets = stored('secret', task.container.secrets);
  const configs = stored('config', task.container.configs);
  const networks = task.networks.filter(({ target }) => !unusable.has(target));
  return {
    ...spec,
    task: { ...task, networks, container: { ...task.container, secrets, configs } },
  };
}

function withRouteSecret(spec: ServiceSpec, files: StoredFiles): ServiceSpec {
  const labels = renameRouteSecrets(spec.labels, (name) => files.get(`secret/${name}`)?.name);
  return { ...spec, labels };
}

export function planGoal(context: PlanContext, goal: Goal): Planned {
  const { draft, stored } = context;
  const { members, others } = planServices(context, goal);
  const services = [...members, ...others];
  const kind = context.runsJobs ? 'deploy' : 'rollback';
  const { expires, declared } = goal;
  const copied = draft.copy?.unfilled;
  planData(draft, { kind, view: stored, stack: draft.stack, services, declared, expires, copied });
  checkGuards(draft, services, kind);
  // A login service or a dependency that was refused has its own error.
  if (members.length === goal.services.length) {
    checkLoginServices(draft, services);
    if (kind === 'deploy') checkPasswords(draft, stored, members);
    if (kind === 'deploy' && !goal.isAlone) checkDependencies(draft, members, goal.declared ?? []);
  }
  if (!goal.isAlone) askAboutHold(draft, stored, goal.data);
  checkReplaced(context, services);
  if (others.filter(({ action }) => action === 'remove').length > removalsMax) {
    const Message = `a release may remove at most ${removalsMax} services: first remove some with "shoal service rm"`;
    draft.errors.push({ Message });
  }
  askEmptyStarts(draft, stored, members, context.losses);
  askAboutLogs(draft, stored, members);
  warnOfIdleLabels(draft, members);
  warnOfSleepers(draft, members);
  checkLoginPages(draft, stored, members, kind);
  warnOfCutRequests(draft, members);
  checkVariableChanges(context, members, expires);
  warnOfFailingVisits(draft, stored, members);
  warnOfUntriedRemovals(draft, services);
  const { outcomes, groups, complete } = planNodes(context, members, others);
  const placed = [...members.map(complete), ...others];
  const HostPaths = context.survey && planPaths(draft, context.survey, members, outcomes);
  const isWorking = checkUnchanged(context, members);
  const EmptyVolumes = emptyVolumes(context, members, outcomes, HostPaths);
  const Standbys = planStandbys(draft, members, outcomes);
  const { copy } = draft;
  const isSame = services.every(({ action }) => action === 'unchanged' || action === 'orphan');
  // A rollback that has nothing else to do must not look like a success.
  if (goal.keptGuards)
    (isSame && !goal.data ? draft.errors : draft.warnings).push({ Message: goal.keptGuards });
  const plan = {
    Stack: draft.stack,
    Basis: basisOf(stored, draft.stack, context),
    Unchanged:
      isWorking &&
      isSame &&
      goal.data === undefined &&
      Standbys.every(isSettledStandby) &&
      isRecorded(context, members),
    Services: placed.map((service) =>
      shown(withConversionStop(service, Standbys), outcomes.get(service.name)),
    ),
    ...(groups.length > 0 && { Groups: groups }),
    VolumeNodes: volumeNodes([...outcomes.values()]),
    Creates: draft.creates,
    HostPaths,
    EmptyVolumes,
    Standbys,
    Copy: copy && { From: copy.sources[0] ?? '', Volumes: [...copy.unfilled.keys()] },
    MayRestore: context.admission.role === 'admin',
    ...forLastRelease.releasePlan,
    Questions: draft.questions,
    Errors: draft.errors,
    Warnings: draft.warnings,
  };
  return { plan, services: placed, creations: draft.creations, copy };
}

/** Plans the services of the goal, and the others that the stack has. */
function planServices(
  context: PlanContext,
  goal: Goal,
): Record<'members' | 'others', readonly ServicePlan[]> {
  const { draft, stored } = context;
  const wanted = inDependencyOrder(goal.services, draft.errors);
  const names = new Set(wanted.map(({ spec }) => spec.name.toLowerCase()));
  const absent = servicesOfStack(stored, draft.stack)
    .filter(({ current }) => goal.isAlone !== true && !names.has(current.spec.name.toLowerCase()))
    .map((row) => planOther(draft.stack, row, goal));
  const handovers = new Handovers(draft, stored, absent);
  const members = withLoginWaits(withMovedRoutes(stored, planMembers(context, wanted, handovers)));
  const { others } = handovers;
  // A data rollback stops every service.
  handovers.passRoutes(
    draft,
    members,
    () =>
      goal.data === undefined &&
      trial(context, members, others)
        .values()
        .every(({ error }) => error === undefined),
  );
  checkHeirs(draft, stored, members, others);
  return { members, others };
}

/** True if the stack's current release has all that the plan would store besides the specs. */
function isRecorded(context: PlanContext, members: readonly ServicePlan[]): boolean {
  const { draft, stored } = context;
  return (
    hasRecordedOrder(context, members) &&
    hasTriedLogins(draft, stored, members) &&
    isSameCopy(draft, stored) &&
    draft.errors.length + draft.creates.length === 0 &&
    currentRelease(stored.row(Table.stacks, draft.stack)) !== undefined
  );
}

/** A new `depends_on` changes no spec, but the nodes learn of it only through a release. */
function hasRecordedOrder(
  { draft, stored }: PlanContext,
  members: readonly ServicePlan[],
): boolean {
  const names = new Map(members.map(({ name, spec }) => [name, spec.name]));
  return members.every((one) => {
    const recorded = recordedDependencies(
      stored,
      one.spec.name,
      stored.row(Table.stacks, draft.stack),
    );
    return one.dependsOn.every(({ Service, Condition }) =>
      recorded.some(
        ([{ name, condition }]) => name === names.get(Service) && condition === Condition,
      ),
    );
  });
}

/** An update waits for a stalled home, but a service that makes way for its successor would stop at once. */
function checkReplaced({ draft, stored }: PlanContext, services: readonly ServicePlan[]): void {
  for (const { name, action, before } of services.filter(isRestorable)) {
    const hold = before && ['remove', 'replace'].includes(action) && nodeHold(stored, before);
    if (hold)
      draft.errors.push({
        Service: name,
        Message: `its successor would be ${hold.reason}; fix what "shoal status" names, and try again`,
      });
  }
}

/** A first trial finds the data. If there are placement groups, a second one tries them on their nodes. */
function planNodes(
  context: PlanContext,
  members: readonly ServicePlan[],
  others: readonly ServicePlan[],
): GroupPlan & { readonly outcomes: ReadonlyMap<string, TrialOutcome> } {
  const { draft } = context;
  const first = trial(context, members, others);
  const grouped = planGroups(draft, members, first);
  const outcomes =
    grouped.nodes.size === 0 ? first : trial(context, members, others, grouped.nodes);
  for (const [Service, { error, warnings }] of outcomes) {
    if (error !== undefined) draft.errors.push({ Service, Message: error });
    draft.warnings.push(...warnings.map((Message) => ({ Service, Message })));
  }
  return { ...grouped, outcomes };
}

function trial(
  { draft, survey }: PlanContext,
  members: readonly ServicePlan[],
  others: readonly ServicePlan[],
  nodes?: GroupPlan['nodes'],
): ReadonlyMap<string, TrialOutcome> {
  const replacedIds = new Set(
    [...members, ...others].filter(isRestorable).flatMap(({ before }) => before?.id ?? []),
  );
  const services = members.map((one) => ({
    ...one,
    isChanged: one.action !== 'unchanged',
    groupNodeId: nodes?.get(one.id)?.id,
  }));
  return trySchedule(draft.view, services, replacedIds, survey);
}

function volumeNodes(outcomes: readonly TrialOutcome[]): Record<string, string> {
  return Object.fromEntries(
    outcomes.flatMap(({ volumes, home }) => (home ? volumes.map((name) => [name, home.id]) : [])),
  );
}

function planOther(stack: string, before: ServiceRow, { prune, spared }: Goal): ServicePlan {
  const { spec } = before.current;
  const action = prune && !spared.includes(spec.name) ? 'remove' : 'orphan';
  const { id } = before;
  const name = shortName(stack, spec);
  return {
    id,
    name,
    spec,
    before,
    action,
    dependsOn: [],
    changes: [],
    restarts: false,
    downtime: 'none',
  };
}

/** Plans each service after its dependencies. One that is refused is tried again, because a later one may give up a port or a route. */
function planMembers(
  context: PlanContext,
  wanted: readonly WantedService[],
  handovers: Handovers,
): readonly ServicePlan[] {
  const planned = new Map<string, ServicePlan>();
  const tryOne = (service: WantedService): ShoalError | undefined => {
    const plan = handovers.plan({ ...context, planned }, service);
    if (isShoalError(plan)) return plan;
    planned.set(service.name, plan);
    return undefined;
  };
  const isDue = ({ name, dependsOn }: WantedService): boolean =>
    !planned.has(name) && dependsOn.every(({ Service }) => planned.has(Service));
  for (let count = -1; count < planned.size;) {
    count = planned.size;
    for (const service of wanted) if (isDue(service)) tryOne(service);
  }
  for (const service of wanted.filter(({ name }) => !planned.has(name))) {
    const error = tryOne(service);
    if (error === undefined) continue;
    const Message =
      errorText(error) + adviceFor(error, service, { wanted, others: handovers.others });
    const { volume, volumeLabel, label } = error.fields;
    const Label = volumeLabel ? { Volume: String(volume), Name: String(volumeLabel) } : undefined;
    const ServiceLabel = typeof label === 'string' ? label : undefined;
    context.draft.errors.push({ Service: service.name, Message, Label, ServiceLabel });
  }
  for (const service of wanted) recheckImage(context, service, planned.get(service.name));
  return wanted.flatMap(({ name }) => planned.get(name) ?? []);
}

/** A privileged service that was planned later may share this service's volumes or namespaces. */
function recheckImage(
  { draft, admission }: PlanContext,
  asked: WantedService,
  plan?: ServicePlan,
): void {
  if (!plan || admission.role !== 'admin' || asked.pendingImage !== undefined) return;
  const error = attempt(() => checkImageTrusted(draft.view, asked.spec, plan.spec));
  if (isShoalError(error)) draft.errors.push({ Service: asked.name, Message: errorText(error) });
}

/** What to do about a published port or a route that is taken. */
function adviceFor(
  { code, fields }: ShoalError,
  { spec }: WantedService,
  stack: Record<'wanted' | 'others', readonly { readonly spec: ServiceSpec }[]>,
): string {
  const { routedPort, holder } = fields;
  if (stack.others.some((other) => other.spec.name === holder))
    return '. If you have renamed that service, pass --prune';
  if (code !== 'portConflict' && routedPort === undefined) return '';
  const holds = (service: { readonly spec: ServiceSpec }): boolean =>
    service.spec.name === fields['service'];
  if (stack.others.some(holds)) return ', which is not in the project: pass --prune';
  if (stack.wanted.some(holds) || fields['protocol'] === 'udp') return '';
  if (portsOf(spec).some((port) => whyPrivate(spec, port)))
    return '. Publish another port, or none: other services need none';
  const published = Number(routedPort ?? fields['port']);
  const port = spec.endpoint?.ports.find(({ publishedPort }) => publishedPort === published);
  return `. To share an HTTP port, publish none and set x-shoal.route to { host: NAME, port: ${port?.targetPort} }`;
}

/** Warns about unchanged services that do not run. Returns false if there is one: a release must then give the verdict. */
function checkUnchanged(
  { draft, stored, nowMs }: PlanContext,
  members: readonly ServicePlan[],
): boolean {
  const down = members.flatMap(({ name, action, before }) => {
    if (action !== 'unchanged' || before === undefined || before.job !== undefined) return [];
    const watch = { sinceRevision: Infinity, needsEngine: true, nowMs };
    const { isUp, message } = conditionOf(stored, before, watch);
    const Message = `it is unchanged, but not ready: ${message}. The release may wait for it and fail: first fix what "shoal status" names`;
    return isUp ? [] : { Service: name, Message };
  });
  // A person's release that is in progress is still starting them, and the plan's error names it.
  const active = activeRelease(stored.row(Table.stacks, draft.stack));
  if (active === undefined || active.isScheduled) draft.warnings.push(...down);
  return down.length === 0;
}

function shown(service: ServicePlan, outcome: TrialOutcome | undefined): PlannedService {
  return {
    Name: service.name,
    Action: service.action,
    Job: isJobSpec(service.spec),
    Changes: service.changes,
    Node: outcome?.node,
    SharesNodeWith: outcome?.sharesNodeWith ?? [],
    Downtime: service.downtime,
    ...(service.downtime === 'brief' &&
      service.requestsWait === true && {
        RequestsWait: true,
        MayShareVolumes: service.mayShareVolumes,
      }),
    ...(service.isReadinessUnknown === true && { ReadinessUnknown: true }),
    ...(service.isFinished === true && { Finished: true }),
  };
}
