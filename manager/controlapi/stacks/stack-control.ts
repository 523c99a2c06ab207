import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import { actorName } from '../../../common/ports/identity.ts';
import type {
  Project,
  ReleaseCaller,
  RemovalOptions,
  SpecComparison,
  SpecRange,
  StackApi,
} from '../../../proto/ports/stack-api.ts';
import type { Calendar } from '../../../common/pure/calendar.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { reasonAs } from '../../../common/pure/reason-formats.ts';
import { ReleaseState, Table } from '../../../proto/gen/objects.ts';
import type { OneOffCreated, OneOffStatus } from '../../../proto/http/one-offs.ts';
import type * as http from '../../../proto/http/stacks.ts';
import type { RouteCertificates } from '../../https/route-certificates.ts';
import { afterFailure, faultWith } from '../../releases/progress.ts';
import {
  activeRelease,
  checkStackName,
  readReleases,
  releaseTitle,
  keptCheckpoints,
} from '../../releases/stack.ts';
import { verdictDraft } from '../../releases/verdict.ts';
import { listStacks, releaseStatus, stackDetails } from '../../releases/views.ts';
import type { OutageSources } from '../../releases/outage.ts';
import { hasFeature } from '../../store/levels.ts';
import type { PendingView } from '../../store/pending-view.ts';
import type { StoreView } from '../../store/view.ts';
import type { CaParts } from '../cluster/ca-update.ts';
import { releaseStatusFor, stackFor } from '../scope/scoped-releases.ts';
import { viewFor } from '../scope/scoped-view.ts';
import { findService } from '../services/service.ts';
import { submitAnyway, submitChange, type SubmitParts } from '../../proposer/submit.ts';
import { askNodes } from '../volumes/survey.ts';
import { authorizeStop } from './authorize.ts';
import { compareSpecs } from './compare.ts';
import { contentsOf } from './contents.ts';
import { PlanDraft } from './draft.ts';
import { unreportedLosses } from '../volumes/empty-start.ts';
import { withLocalCopies, type Nodes } from './local-images.ts';
import { followOneOff, startChange } from './one-off-client.ts';
import { checkpointRelease } from './one-off-checkpoint.ts';
import { storeOneOff } from './one-off-staging.ts';
import { goalOfOneOff } from './plan-one-off.ts';
import { nextOrigin } from './origin.ts';
import { chooseImages } from './plan-images.ts';
import { checkAcceptedPaths, newPathsOf } from './plan-paths.ts';
import {
  basisOf,
  goalOfProject,
  planGoal,
  type Goal,
  type PlanContext,
  type Planned,
} from './plan.ts';
import { withPulls } from './pulls.ts';
import { removeStack, withoutClient } from './removal.ts';
import { rollbackTarget, stopPlan, withTarget } from './rollback.ts';
import {
  busyText,
  knowsPaths,
  putMemory,
  stagingChange,
  stalePlan,
  startRelease,
  type Staged,
  type StagingParts,
} from './staging.ts';
import { planPreferredHomes, preferredPaths } from './plan-homes.ts';
import { withOwnPreferences, type LookedUpProject } from '../limits/project.ts';
import { requireStack } from '../limits/refusal.ts';
import { checkedPlan, refusedProject, withErrors } from './checked-plan.ts';
import { keepChange, planWithPreview, renewChange } from '../previews/plan-preview.ts';
import { oversizedVolumes } from '../volumes/standby-fit.ts';
import { convertedSizes } from './plan-standbys.ts';
import { withTimeoutWarnings } from './plan-timeout.ts';
import { withdrawFailures } from './withdraw.ts';
import { storeCommand } from './command.ts';
import { commandStatus } from '../../releases/commands.ts';
import type { CommandRequest } from '../../../proto/http/stack-commands.ts';
import { recordOps } from '../variables/plan-variables.ts';
import { isEnforced } from '../../../proto/http/stacks.ts';
import { planCheckpoint, withRerunWarning } from './plan-checkpoint.ts';
import { chooseInstant, goalWithData, goalWithoutData } from './plan-data-rollback.ts';
import { planCopy, withoutExternal } from './plan-copy.ts';
import type { StreamOpener } from '../../../common/ports/streams.ts';
import { expectCheckpoint } from './expect-checkpoint.ts';
import { whyUnstoppable, lastCommitted } from '../../releases/data-rollback.ts';
import { PlanLookups } from './plan-lookups.ts';
import { deletionDraft } from '../../releases/checkpoints/retention.ts';
import { releaseActivities } from './activities.ts';
import { foreignNameMask } from '../limits/masks.ts';

const keyBytes = 32;
const nothingPending: Pick<Project, 'pendingImages' | 'pendingTrees'> = {
  pendingImages: new Map(),
  pendingTrees: [],
};
/** One-offs that start together wait for each other's lock. */
const oneOffAttempts = 20;
const oneOffRetryMs = 100;

export interface StackParts extends SubmitParts {
  readonly ca: CaParts;
  readonly calendar: Calendar;
  readonly certificates?: RouteCertificates | undefined;
  readonly streams?: StreamOpener;
  readonly wallMs: () => number;
  readonly newServiceId: () => string;
  readonly failingRoutes?: () => OutageSources['failingRoutes'];
  /** Returns a private view on which a plan tries its changes. If absent, plans throw. */
  readonly pendingView?: () => PendingView;
}

interface PlanOptions extends Pick<PlanContext, 'runsJobs' | 'survey' | 'losses'> {
  readonly stack: string;
  /** Absent from a rollback. */
  readonly project?: LookedUpProject;
  readonly accepted?: http.ReleaseOptions['HostPaths'];
}

/** Implements the API for stacks on a manager. `ReleaseDecider` carries out the releases that it starts. */
export class StackControl implements StackApi {
  readonly #parts: StackParts;
  readonly #cluster: Pick<ClusterApi, 'volumes' | 'images' | 'channelTo'>;

  constructor(parts: StackParts, cluster: Pick<ClusterApi, 'volumes' | 'images' | 'channelTo'>) {
    this.#parts = parts;
    this.#cluster = cluster;
  }

  async list(context: RequestContext): Promise<readonly http.StackSummary[]> {
    const view = await this.#fresh(context);
    return listStacks(viewFor(view, context)).map((one) => stackFor(view, context, one));
  }

  async get(context: RequestContext, stack: string): Promise<http.Stack> {
    const view = await this.#fresh(context);
    const details = stackDetails(view, stack);
    if (details === undefined) throw new ShoalError('notFound', `stack ${stack} not found`);
    const commands = view.row(Table.stacks, stack)?.releases.commands ?? [];
    const Commands = hasFeature(view, 'stackCommands')
      ? commands.map((one) => commandStatus(view, one, this.#nowMs()))
      : undefined;
    return { ...stackFor(view, context, details), Commands, Contents: contentsOf(view, stack) };
  }

  async status(context: RequestContext, name: string, number: number): Promise<http.ReleaseStatus> {
    const view = await this.#fresh(context);
    const stack = view.row(Table.stacks, name);
    const release = stack?.releases.history.find((one) => one.number === number);
    if (stack === undefined || release === undefined)
      throw new ShoalError('notFound', `stack ${name} has no release ${number}`);
    const sources = { view, nowMs: this.#nowMs(), failingRoutes: this.#parts.failingRoutes?.() };
    return releaseStatusFor(view, context, releaseStatus(sources, stack, release));
  }

  async activities(context: RequestContext, name: string): Promise<readonly string[]> {
    const [{ view }, { scope, signal }] = [this.#parts.proposer, context];
    const lines = await releaseActivities(this.#cluster, view, name, signal);
    return scope ? lines.map(foreignNameMask({ view, scope })) : lines;
  }

  async compare(context: RequestContext, ref: string, range: SpecRange): Promise<SpecComparison> {
    const view = viewFor(await this.#fresh(context), context);
    return compareSpecs(view, findService(view, ref), range);
  }

  async plan(caller: ReleaseCaller, stack: string, project: Project): Promise<http.StackPlan> {
    const staging = await this.#staging(caller.context, stack);
    const planned = await this.#planProject(staging, caller, { stack }, project);
    return this.#shown(
      await expectCheckpoint(this.#nodes(caller.context), this.#parts.streams, planned),
      project.timeoutSeconds,
    );
  }

  async deploy(
    caller: ReleaseCaller,
    stack: string,
    project: Project,
    options: http.ReleaseOptions,
  ): Promise<http.ReleaseStart> {
    const staging = await this.#staging(caller.context, stack);
    const checked = await this.#planProject(
      staging,
      caller,
      { stack, accepted: options.HostPaths },
      { ...project, ...nothingPending, oneOff: undefined },
    );
    const { pathClasses, pathStates, isForOneOff } = project;
    const given = hasFeature(staging.proposer.view, 'stackOrigins') ? project.origin : undefined;
    const hasNotes = hasFeature(staging.proposer.view, 'deployNotes');
    const origin = given && { ...given, isDirty: hasNotes && given.isDirty };
    const noteDigests = hasNotes ? project.noteDigests : undefined;
    return await this.#start(
      staging,
      caller,
      { ...checked, pathClasses, pathStates, origin, noteDigests, isForOneOff, rollbackTo: 0 },
      options,
    );
  }

  async createOneOff(
    caller: ReleaseCaller,
    stack: string,
    project: Project,
    { Answers, HostPaths }: http.ReleaseOptions,
  ): Promise<OneOffCreated> {
    for (let attempt = 1; ; attempt += 1) {
      const staging = await this.#staging(caller.context, stack);
      const stored = { ...project, ...nothingPending };
      const checked = await this.#planProject(
        staging,
        caller,
        { stack, accepted: HostPaths },
        stored,
      );
      checkAccepted(checked, { Answers });
      checkAcceptedPaths(checked.plan, HostPaths);
      try {
        return await storeOneOff({ ...this.#parts, ...staging }, caller.context, checked, project);
      } catch (error) {
        if (!isShoalError(error, 'conflict') || attempt === oneOffAttempts) throw error;
      }
      await this.#parts.ca.clock.sleep(oneOffRetryMs, caller.context.signal);
    }
  }

  async checkpoint(
    caller: ReleaseCaller,
    stack: string,
    project: Project,
    { Answers, HostPaths: accepted }: http.ReleaseOptions,
  ): Promise<http.ReleaseStart> {
    const staging = await this.#staging(caller.context, stack);
    const stored = { ...project, ...nothingPending };
    const checked = await this.#planProject(staging, caller, { stack, accepted }, stored);
    checkAccepted(checked, { Answers });
    checkAcceptedPaths(checked.plan, accepted);
    const staged = checkpointRelease(staging.proposer.view, checked, project);
    const Release = staged && (await startRelease(staging, caller.context, staged));
    return { Plan: checked.plan, Release };
  }

  async followOneOff(context: RequestContext, ref: string): Promise<AsyncIterable<OneOffStatus>> {
    const { id, current } = findService(await this.#fresh(context), ref);
    const { oneOff, name } = current.spec;
    if (oneOff === undefined) throw new ShoalError('invalidArgument', `${name} is no one-off`);
    return followOneOff({ ...this.#parts, clock: this.#parts.ca.clock }, context, id, oneOff);
  }

  startOneOff(context: RequestContext, taskId: string): Promise<void> {
    return submitChange(this.#parts, context, (view) => startChange(view, taskId));
  }

  async rollBack(
    caller: ReleaseCaller,
    stack: string,
    request: http.RollbackRequest,
  ): Promise<http.ReleaseStart> {
    const staging = await this.#staging(caller.context, stack);
    await this.get(caller.context, stack);
    const row = staging.proposer.view.row(Table.stacks, stack);
    if (activeRelease(row) !== undefined && request.To === undefined && !request.Data)
      return await this.#stop(caller, stack, request);
    const { to = request.To, data } = request.Data
      ? chooseInstant(staging.proposer.view, stack, request, this.#nowMs())
      : {};
    // A plain rollback completes an undo that has failed after its swap.
    const mayBeHeld = !!data || (!!row?.releases.hold && caller.context.role === 'admin');
    const target = rollbackTarget(staging.proposer.view, stack, row, { to, mayBeHeld });
    const goalOf = (context: PlanContext): Goal =>
      data ? goalWithData(context, target, data, request) : goalWithoutData(context, target);
    const checked = await this.#plan(
      staging,
      caller,
      { stack, runsJobs: false, accepted: request.HostPaths },
      goalOf,
    );
    if (request.PlanOnly === true)
      return { Plan: withTarget(this.#shown(checked, request.TimeoutSeconds), target, data) };
    const staged = {
      ...checked,
      pathClasses: new Map(),
      pathStates: new Map(),
      origin: target.origin,
      isForOneOff: target.isForOneOff,
      rollbackTo: target.number,
      data,
    };
    return await this.#start(staging, caller, staged, request);
  }

  async remove(
    caller: ReleaseCaller,
    stack: string,
    withVolumes: boolean,
    { resumed, spared = [] }: RemovalOptions = {},
  ): Promise<http.StackRemoval> {
    const staging = await this.#staging(caller.context, stack);
    if (resumed === undefined) await this.get(caller.context, stack);
    const parts = { ...staging, volumes: this.#cluster.volumes, clock: this.#parts.ca.clock };
    return await withoutClient(parts.clock, caller.context, async (context) => {
      const removal = await removeStack(
        parts,
        { ...caller, context },
        { stack, withVolumes, spared, resumed },
      );
      await this.#cluster.images.removeConfined(context, stack);
      return removal;
    });
  }

  async command(caller: ReleaseCaller, stack: string, request: CommandRequest): Promise<string> {
    const staging = await this.#staging(caller.context, stack);
    return await storeCommand(
      { ...staging, nodes: this.#nodes(caller.context) },
      caller,
      stack,
      request,
    );
  }

  async keep(context: RequestContext, stack: string): Promise<void> {
    if ((await this.get(context, stack)).Preview === undefined) return;
    await submitAnyway(this.#parts, context, (view) => keepChange(view, stack));
  }

  async removeCheckpoint(context: RequestContext, name: string, number: number): Promise<void> {
    await this.#staging(context, name);
    await submitAnyway(this.#parts, context, (view) => {
      const stack = view.row(Table.stacks, name);
      const release = stack && keptCheckpoints(stack.releases).find((one) => one.number === number);
      if (!release)
        throw new ShoalError('notFound', `release ${number} of stack ${name} has no checkpoint`);
      const isNeeded = stack.releases.hold && lastCommitted(stack)?.data?.before === number;
      const why = isNeeded
        ? 'an unfinished rollback needs it: see "shoal status"'
        : this.#busyText(name);
      if (why) throw new ShoalError('conflict', `cannot delete the checkpoint: ${why}`);
      return {
        ...deletionDraft(stack, release, `${actorName(context.actor)} deleted it`),
        result: undefined,
      };
    });
  }

  async #fresh({ signal }: RequestContext): Promise<StoreView> {
    await this.#parts.proposer.barrier(signal);
    return this.#parts.proposer.view;
  }

  #nodes({ signal }: RequestContext): Nodes {
    const { proposer, ca } = this.#parts;
    return {
      view: proposer.view,
      signal,
      clock: ca.clock,
      channelTo: (id) => this.#cluster.channelTo(id),
    };
  }

  #nowMs(): number {
    return Math.max(this.#parts.proposer.view.clusterMs, this.#parts.wallMs());
  }

  /** Checks that the stack can have releases, and gathers what a request needs to store one. */
  async #staging(context: RequestContext, stack: string): Promise<StagingParts> {
    const { ca, newServiceId: newId } = this.#parts;
    checkStackName(stack);
    requireStack(context.scope, stack);
    const view = await this.#fresh(context);
    if (!hasFeature(view, 'releases')) {
      const message =
        'releases need a newer version of Shoal on every manager: upgrade all managers';
      throw new ShoalError('levelTooLow', message);
    }
    const key = view.row(Table.stacks, stack)?.memory.nameKey ?? ca.entropy.bytes(keyBytes);
    const sha256 = (bytes: Uint8Array): Uint8Array => ca.signer.sha256(bytes);
    return { ...this.#parts, newId, key, sha256, nowMs: () => this.#nowMs() };
  }

  async #planProject(
    staging: StagingParts,
    caller: ReleaseCaller,
    { stack, accepted }: Pick<PlanOptions, 'stack' | 'accepted'>,
    given: Project,
  ): Promise<Planned> {
    const { view } = staging.proposer;
    const { scope } = caller.context;
    const nodes = this.#nodes(caller.context);
    const refused = await refusedProject(nodes, caller, stack, given);
    if (refused !== undefined) return refused;
    const own = scope ? withOwnPreferences({ view, scope, stack }, given) : given;
    const project = withoutExternal(view, stack, own);
    const lookups = new PlanLookups(staging, stack, project.lookups);
    const lookUp: ReleaseCaller['lookUpImage'] = async (image, auth, isPull) =>
      await withLocalCopies(nodes, image, await lookups.ask(caller, image, auth, isPull));
    const images = await chooseImages(view, lookUp, {
      stack,
      scope,
      project: withPulls(view, project),
    });
    const goalOf = (context: PlanContext): Goal => {
      planCopy(context.draft, project);
      planPreferredHomes(context.draft, project);
      const goal = goalOfProject(context, project, images);
      return project.oneOff ? goalOfOneOff(context, goal, project.oneOff) : goal;
    };
    const planned = await this.#plan(
      staging,
      caller,
      {
        stack,
        accepted: accepted ?? preferredPaths(view, project),
        runsJobs: true,
        project: { ...project, images },
      },
      goalOf,
    );
    if (planned.plan.Denied === true) return planned;
    return { ...planned, plan: { ...planned.plan, Lookups: lookups.sealed } };
  }

  /** Plans a second time if the nodes must be asked about host paths, or have lost data. Only a caller who may mount them learns the answers. */
  async #plan(
    staging: StagingParts,
    caller: ReleaseCaller,
    options: PlanOptions,
    goalOf: (context: PlanContext) => Goal,
  ): Promise<Planned> {
    const { view } = staging.proposer;
    const first = await this.#planOnce(staging, caller, options, goalOf);
    const names = [...new Set(first.services.flatMap((service) => newPathsOf(view, service)))];
    if (first.plan.Denied === true) return first;
    const channelTo: ClusterApi['channelTo'] = (id) => this.#cluster.channelTo(id);
    const [{ signal }, specs] = [caller.context, first.services.map(({ spec }) => spec)];
    const losses = await unreportedLosses({ channelTo }, view, specs, signal);
    if (names.length === 0)
      return losses.size === 0
        ? first
        : await this.#planOnce(staging, caller, { ...options, losses }, goalOf);
    const query = { names, measure: false, digest: true };
    const answers = await askNodes({ channelTo }, view.nodes(), query, signal);
    const survey = { answers, accepted: options.accepted ?? [] };
    return await this.#planOnce(staging, caller, { ...options, survey, losses }, goalOf);
  }

  async #planOnce(
    staging: StagingParts,
    caller: ReleaseCaller,
    { stack, runsJobs, project, survey, losses }: PlanOptions,
    goalOf: (context: PlanContext) => Goal,
  ): Promise<Planned> {
    const { calendar, certificates, pendingView, proposer } = this.#parts;
    if (pendingView === undefined) throw new ShoalError('unavailable', 'this manager cannot plan');
    const admission = {
      calendar,
      role: caller.context.role,
      scope: caller.context.scope,
      secrets: certificates?.secrets,
      pendingTrees: project?.pendingTrees,
    };
    const scratch = pendingView();
    let planned;
    try {
      const draft = new PlanDraft(stack, scratch);
      const context = {
        ...staging,
        draft,
        admission,
        runsJobs,
        survey,
        losses,
        stored: proposer.view,
        nowMs: this.#nowMs(),
      };
      planned = planGoal(context, goalOf(context));
    } finally {
      scratch.close();
    }
    if (project?.oneOff === undefined) {
      const deploy = { ...planned, lifetimeMs: project?.lifetimeMs };
      planned = { ...deploy, plan: planWithPreview(proposer.view, deploy, this.#nowMs()) };
      if (project)
        planned = planCheckpoint(proposer.view, withRerunWarning(proposer.view, planned), project);
    }
    const nodes = this.#nodes(caller.context);
    const oversized = await oversizedVolumes(nodes, convertedSizes(planned.plan));
    const plan = withErrors(
      planned.plan,
      oversized.map((Message) => ({ Message })),
    );
    return await checkedPlan(nodes, caller, { ...planned, plan }, project);
  }

  #busyText(stack: string): string | undefined {
    const { view } = this.#parts.proposer;
    return busyText(view, view.row(Table.stacks, stack), this.#nowMs());
  }

  /** A plan also says that the stack is busy, which a release reports as a conflict. */
  #shown(planned: Planned, timeoutSeconds = 0): http.StackPlan {
    const plan = withTimeoutWarnings(planned, timeoutSeconds);
    const Message = this.#busyText(plan.Stack);
    return withErrors(plan, Message === undefined ? [] : [{ Message }]);
  }

  async #start(
    staging: StagingParts,
    { context }: ReleaseCaller,
    checked: Planned & Omit<Staged, 'timeoutMs' | 'answers'>,
    options: http.ReleaseOptions,
  ): Promise<http.ReleaseStart> {
    const { plan } = checked;
    const busy = this.#busyText(plan.Stack);
    if (busy !== undefined) throw new ShoalError('conflict', busy);
    checkAccepted(checked, options);
    checkAcceptedPaths(plan, options.HostPaths);
    if (plan.Unchanged) {
      if (plan.Preview)
        await submitChange(this.#parts, context, (view) =>
          renewChange(view, checked, this.#nowMs()),
        );
      await this.#remember(context, plan.Stack, checked);
      await withdrawFailures(this.#parts, context, checked);
      await recordVariables(staging, context, checked);
      return { Plan: plan };
    }
    const timeoutMs = Math.ceil(1000 * (options.TimeoutSeconds ?? 0));
    const staged = { ...checked, answers: options.Answers ?? [], timeoutMs };
    return { Plan: plan, Release: await startRelease(staging, context, staged) };
  }

  /** Stores the path classes and the origin of a deploy that changes no spec. */
  async #remember(
    context: RequestContext,
    name: string,
    { pathClasses, pathStates, origin }: Pick<Staged, 'pathClasses' | 'pathStates' | 'origin'>,
  ): Promise<void> {
    const known = this.#parts.proposer.view.row(Table.stacks, name)?.memory;
    const hasClasses = knowsPaths(known, { pathClasses, pathStates });
    if (hasClasses && nextOrigin(known?.origin, origin) === known?.origin) return;
    await submitChange(this.#parts, context, (view) => {
      const stack = view.row(Table.stacks, name);
      if (stack === undefined) throw stalePlan(name);
      const reason = reasonAs(hasClasses ? 'stackOrigin' : 'stackPaths', name);
      const ops = [putMemory(stack, { pathClasses, pathStates, origin })];
      return { reason, reads: [readReleases(stack)], claims: [], ops, result: undefined };
    });
  }

  /** Makes the release in progress fail. */
  async #stop(
    caller: ReleaseCaller,
    name: string,
    request: http.RollbackRequest,
  ): Promise<http.ReleaseStart> {
    const { view } = this.#parts.proposer;
    const active = activeRelease(view.row(Table.stacks, name));
    if (active === undefined) throw stalePlan(name);
    await authorizeStop(view, caller, active);
    const checkStoppable = (now: StoreView): void => {
      const why = whyUnstoppable(now, now.row(Table.stacks, name), this.#nowMs());
      if (why) throw new ShoalError('conflict', `${releaseTitle(name, active)} ${why}`);
    };
    checkStoppable(view);
    const Plan = stopPlan(view, name, active);
    if (request.PlanOnly === true) return { Plan };
    if (request.Basis && request.Basis !== active.id) throw stalePlan(name);
    if (active.state !== ReleaseState.releaseRunning) return { Plan, Release: active.number };
    const fault = faultWith('', `${actorName(caller.context.actor)} stopped it`);
    await submitAnyway(this.#parts, caller.context, (now) => {
      const stack = now.row(Table.stacks, name);
      const release = activeRelease(stack);
      if (stack === undefined || release?.id !== active.id) throw stalePlan(name);
      checkStoppable(now);
      const stopped = release.failure ? release : afterFailure(release, fault, this.#nowMs());
      return { ...verdictDraft(stack, stopped), result: undefined };
    });
    return { Plan, Release: active.number };
  }
}

/** Stores what the services of a deploy that changes no spec were made from. */
async function recordVariables(
  parts: StagingParts,
  context: RequestContext,
  { plan, services }: Planned,
): Promise<void> {
  const { Stack: name, Basis } = plan;
  for (const service of services.filter(
    (one) => recordOps(parts.proposer.view, name, one).length > 0,
  ))
    await submitAnyway(parts, context, (view) => {
      const stack = view.row(Table.stacks, name);
      if (stack === undefined || basisOf(view, name, parts) !== Basis) throw stalePlan(name);
      return { ...stagingChange(recordOps(view, name, service)), reads: [readReleases(stack)] };
    });
}

/** @throws ShoalError unless the plan is the one that the client saw, has no error and no open question */
function checkAccepted({ plan }: Planned, { Basis, Answers = [] }: http.ReleaseOptions): void {
  const isDenied = plan.Denied === true;
  if (Basis && Basis !== plan.Basis && !isDenied) throw stalePlan(plan.Stack);
  const errors = plan.Errors.map(({ Service, Message }) =>
    Service ? `${Service}: ${Message}` : Message,
  );
  if (errors.length > 0)
    throw new ShoalError(isDenied ? 'permissionDenied' : 'invalidArgument', errors.join('\n'));
  const open = plan.Questions.filter(
    ({ ID, Consent }) => isEnforced(Consent) && !Answers.includes(ID),
  ).map(({ Text }) => Text);
  if (open.length > 0)
    throw new ShoalError('invalidArgument', `the release needs an answer: ${open.join(' ')}`);
}
