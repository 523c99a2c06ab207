import type { RequestContext } from '../../common/ports/api-call.ts';
import type { ClusterApi } from '../../proto/ports/cluster-api.ts';
import { actorName } from '../../common/ports/identity.ts';
import type {
  Project,
  ReleaseCaller,
  RemovalOptions,
  SpecComparison,
  SpecRange,
  StackApi,
} from '../../proto/ports/stack-api.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { reasonAs } from '../../common/pure/cluster/reason-formats.ts';
import { ReleaseState, Table } from '../../proto/gen/objects.ts';
import type { OneOffCreated, OneOffStatus } from '../../proto/http/one-offs.ts';
import type * as http from '../../proto/http/stacks.ts';
import { afterFailure, faultWith } from './release/rules/progress.ts';
import {
  partsOf,
  activeRelease,
  readReleases,
  releaseTitle,
  keptCheckpoints,
  allReleases,
} from './rules/stack.ts';
import { withTried } from '../images/updates/rules/checks.ts';
import { stateChangeDraft } from './release/rules/state-change.ts';
import { listStacks, releaseStatus, stackDetails } from './release/rules/views.ts';
import type { StoreView } from '../store/view.ts';
import { releaseStatusFor, stackFor, withMasked } from '../access/stack-tokens/scoped-releases.ts';
import { viewFor } from '../access/scope/scoped-view.ts';
import { findService } from '../controlapi/services/service.ts';
import { submitAnyway, submitChange } from '../proposer/submit.ts';
import { authorizeStop } from './authorize.ts';
import { compareSpecs } from './compare.ts';
import { contentsOf } from './plan/contents.ts';
import { followOneOff, startChange } from './one-offs/one-off-client.ts';
import { whyRollbackIsRefused } from './busy.ts';
import { checkpointRelease } from './checkpoints/one-off-checkpoint.ts';
import { storeOneOff } from './one-offs/one-off-staging.ts';
import { nextOrigin } from './plan/origin.ts';
import { checkAcceptedPaths } from './plan/paths.ts';
import { basisOf, type Planned } from './plan/plan.ts';
import { checkAccepted, Planner, type StackParts } from './plan/planner.ts';
import { removeStack, withoutClient } from './commands/removal.ts';
import { rollbackTarget, stopPlan, undoingQuestions, withTarget } from './rollback/rollback.ts';
import {
  knowsPaths,
  putMemory,
  stagingChange,
  stalePlan,
  startRelease,
  type Staged,
  type StagingParts,
} from './release/staging.ts';
import { keepChange, renewChange } from './previews/plan-preview.ts';
import { withdrawFailures } from './release/withdraw.ts';
import { storeCommand } from './commands/store-command.ts';
import { commandStatus } from './commands/rules/commands.ts';
import type { CommandRequest, CommandStart } from '../../proto/http/stack-commands.ts';
import { releaseKind } from '../operations/turns.ts';
import { recordOps } from './variables/plan-variables.ts';
import { lacksApplication } from './checkpoints/rules/held.ts';
import {
  chooseInstant,
  goalWithData,
  goalWithoutData,
  replacedDataWarnings,
} from './rollback/plan-data-rollback.ts';
import { expectCheckpoint } from './checkpoints/expect-checkpoint.ts';
import { lastCommitted } from './rollback/rules/data-rollback.ts';
import { deletionDraft } from './checkpoints/rules/retention.ts';
import { freshView } from '../controlapi/fresh-view.ts';
import { releaseActivities } from './release-activities.ts';
import { withPresentGuards } from './rollback/rollback-guards.ts';
import { renewalChange } from './plan/renewal.ts';
import { withVersionQuestions } from './plan/versions.ts';
import { foreignNameMask } from '../access/scope/masks.ts';
import { nodesOf } from '../controlapi/control-parts.ts';
import { jobPartsOf } from '../backups/repository/node-jobs.ts';

const nothingPending: Pick<Project, 'pendingImages' | 'pendingTrees'> = {
  pendingImages: new Map(),
  pendingTrees: [],
};
/** One-offs that start together wait for each other's lock. */
const oneOffAttempts = 20;
const oneOffRetryMs = 100;

/** Implements the API for stacks on a manager. `ReleaseDecider` carries out the releases that it starts. */
export class StackControl implements StackApi {
  readonly #parts: StackParts;
  readonly #planner: Planner;
  readonly #cluster: Pick<ClusterApi, 'volumes' | 'images'>;

  constructor(parts: StackParts, cluster: Pick<ClusterApi, 'volumes' | 'images'>) {
    this.#parts = parts;
    this.#cluster = cluster;
    this.#planner = new Planner(parts);
  }

  async list(context: RequestContext): Promise<readonly http.StackSummary[]> {
    const view = await freshView(this.#parts, context);
    return listStacks(viewFor(view, context)).map((one) => stackFor(view, context, one));
  }

  async get(context: RequestContext, stack: string): Promise<http.Stack> {
    const view = await freshView(this.#parts, context);
    const details = stackDetails(view, stack);
    if (details === undefined) throw new ShoalError('notFound', `stack ${stack} not found`);
    const commands = view.row(Table.stacks, stack)?.releases.commands ?? [];
    const Commands = commands.map((one) =>
      withMasked(
        view,
        context,
        commandStatus(view, one, this.#planner.nowMs()),
        'Message',
        'Awaits',
      ),
    );
    return { ...stackFor(view, context, details), Commands, Contents: contentsOf(view, stack) };
  }

  async status(context: RequestContext, name: string, number: number): Promise<http.ReleaseStatus> {
    const view = await freshView(this.#parts, context);
    const stack = view.row(Table.stacks, name);
    const release = allReleases(stack?.releases).find(
      (one) => one.number === number && (!one.isRemoved || one.failure),
    );
    if (stack === undefined || release === undefined)
      throw new ShoalError('notFound', `stack ${name} has no release ${number}`);
    const sources = {
      view,
      nowMs: this.#planner.nowMs(),
      failingRoutes: this.#parts.failingRoutes?.(),
    };
    return releaseStatusFor(view, context, releaseStatus(sources, stack, release));
  }

  async activities(context: RequestContext, name: string): Promise<readonly string[]> {
    const { view } = this.#parts.proposer;
    const { scope, signal } = context;
    const lines = await releaseActivities(this.#parts, view, name, signal);
    return scope ? lines.map(foreignNameMask({ view, scope })) : lines;
  }

  async compare(context: RequestContext, ref: string, range: SpecRange): Promise<SpecComparison> {
    const view = viewFor(await freshView(this.#parts, context), context);
    return compareSpecs(view, findService(view, ref), range);
  }

  async plan(caller: ReleaseCaller, stack: string, project: Project): Promise<http.StackPlan> {
    const staging = await this.#planner.staging(caller.context, stack);
    const planned = await this.#planner.planProject(staging, caller, { stack }, project);
    const renewal = (view: StoreView): ReturnType<typeof renewalChange> =>
      project.isPull && !planned.plan.Denied ? renewalChange(view, stack, project) : undefined;
    if (renewal(staging.proposer.view))
      await submitAnyway(this.#parts, caller.context, (view) => renewal(view) ?? stagingChange([]));
    return this.#planner.shown(
      await expectCheckpoint(nodesOf(this.#parts, caller.context), this.#parts.streams, planned),
      project.timeoutSeconds,
    );
  }

  async deploy(
    caller: ReleaseCaller,
    stack: string,
    project: Project,
    options: http.ReleaseOptions,
  ): Promise<http.ReleaseStart> {
    const staging = await this.#planner.staging(caller.context, stack);
    const checked = await this.#planner.planProject(
      staging,
      caller,
      { stack, accepted: options.HostPaths },
      { ...project, ...nothingPending, oneOff: undefined },
    );
    const { pathClasses, pathStates, origin, noteDigests, isForOneOff } = project;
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
    { Answers, HostPaths: accepted }: http.ReleaseOptions,
  ): Promise<OneOffCreated> {
    for (let attempt = 1; ; attempt += 1) {
      const staging = await this.#planner.staging(caller.context, stack);
      const stored = { ...project, ...nothingPending };
      const checked = await this.#planner.planProject(staging, caller, { stack, accepted }, stored);
      checkAccepted(checked, { Answers });
      checkAcceptedPaths(checked.plan, accepted);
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
    const staging = await this.#planner.staging(caller.context, stack);
    const stored = { ...project, ...nothingPending };
    const checked = await this.#planner.planProject(staging, caller, { stack, accepted }, stored);
    checkAccepted(checked, { Answers });
    checkAcceptedPaths(checked.plan, accepted);
    const staged = checkpointRelease(staging.proposer.view, checked, project);
    const Release = staged && (await startRelease(staging, caller.context, staged));
    return { Plan: checked.plan, Release };
  }

  async followOneOff(context: RequestContext, ref: string): Promise<AsyncIterable<OneOffStatus>> {
    const { id, current } = findService(await freshView(this.#parts, context), ref);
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
    const staging = await this.#planner.staging(caller.context, stack);
    await this.get(caller.context, stack);
    const row = staging.proposer.view.row(Table.stacks, stack);
    if (activeRelease(row) !== undefined && request.To === undefined && !request.Data)
      return await this.#stop(caller, stack, request);
    const { to = request.To, data } = request.Data
      ? chooseInstant(staging.proposer.view, stack, request, this.#planner.nowMs())
      : {};
    // A plain rollback completes an undo that has failed after its swap.
    const mayBeHeld = !!data || (!!row?.releases.hold && caller.context.role === 'admin');
    const target = rollbackTarget(staging.proposer.view, stack, row, { to, mayBeHeld });
    const nodes = nodesOf(this.#parts, caller.context);
    const options = { stack, runsJobs: false, accepted: request.HostPaths };
    const planWith = (answers: readonly string[]): Promise<Planned> =>
      this.#planner.plan(staging, caller, options, (context) => {
        const goal = data
          ? goalWithData(context, target, data, request)
          : goalWithoutData(context, target);
        return withPresentGuards(context, goal, target, answers);
      });
    const { Answers = [] } = request;
    const first = await planWith(Answers);
    // A yes to `open/SERVICE` also gives up the guards that the service would keep, so the plan must show that.
    const asked = first.plan.Questions.map(({ ID }) => ID).filter(
      (id) => id.startsWith('open/') && !Answers.includes(id),
    );
    const planned = asked.length === 0 ? first : await planWith([...Answers, ...asked]);
    const versioned = await withVersionQuestions(
      { ...nodes, jobs: jobPartsOf(this.#parts) },
      planned,
      { returning: data?.volumes },
    );
    const undoing = to || data ? [] : undoingQuestions(row, target);
    const Questions = [...versioned.plan.Questions, ...undoing];
    const checked = { ...versioned, plan: { ...versioned.plan, Questions } };
    const kind = data ? 'data-rollback' : 'rollback';
    if (request.PlanOnly === true) {
      const plan = withTarget(
        this.#planner.shown(checked, request.TimeoutSeconds, kind),
        target,
        data,
      );
      const gone = data ? await replacedDataWarnings(nodes, data) : [];
      return { Plan: { ...plan, Warnings: [...plan.Warnings, ...gone] } };
    }
    const staged = {
      ...checked,
      pathClasses: new Map(),
      pathStates: new Map(),
      origin: target.origin,
      isForOneOff: data ? lacksApplication(staging.proposer.view, row, target) : target.isForOneOff,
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
    const staging = await this.#planner.staging(caller.context, stack);
    if (resumed === undefined) await this.get(caller.context, stack);
    const parts = { ...staging, volumes: this.#cluster.volumes, clock: this.#parts.ca.clock };
    return await withoutClient(parts.clock, caller.context, async (context) => {
      const removal = await removeStack(
        parts,
        { ...caller, context },
        { stack, withVolumes, spared, resumed },
      );
      await this.#cluster.images.removeConfined(context, stack);
      return withMasked(staging.proposer.view, context, removal, 'Interrupted');
    });
  }

  async command(
    caller: ReleaseCaller,
    stack: string,
    request: CommandRequest,
  ): Promise<CommandStart> {
    const staging = await this.#planner.staging(caller.context, stack);
    const parts = { ...staging, nodes: nodesOf(this.#parts, caller.context) };
    const started = await storeCommand(parts, caller, stack, request);
    return withMasked(staging.proposer.view, caller.context, started, 'Interrupted');
  }

  async keep(context: RequestContext, stack: string): Promise<void> {
    if ((await this.get(context, stack)).Preview === undefined) return;
    await submitAnyway(this.#parts, context, (view) => keepChange(view, stack));
  }

  async removeCheckpoint(context: RequestContext, name: string, number: number): Promise<void> {
    await this.#planner.staging(context, name);
    await submitAnyway(this.#parts, context, (view) => {
      const stack = view.row(Table.stacks, name);
      const release = stack && keptCheckpoints(stack.releases).find((one) => one.number === number);
      if (!release)
        throw new ShoalError('notFound', `release ${number} of stack ${name} has no checkpoint`);
      const isNeeded = stack.releases.hold && lastCommitted(stack)?.data?.before === number;
      const why = isNeeded
        ? 'an unfinished rollback needs it: see "shoal status"'
        : this.#planner.busyText(name);
      if (why) throw new ShoalError('conflict', `cannot delete the checkpoint: ${why}`);
      return {
        ...deletionDraft(stack, release, `${actorName(context.actor)} deleted it`),
        result: undefined,
      };
    });
  }

  async #start(
    staging: StagingParts,
    { context }: ReleaseCaller,
    checked: Planned & Omit<Staged, 'timeoutMs' | 'answers'>,
    options: http.ReleaseOptions,
  ): Promise<http.ReleaseStart> {
    const { plan } = checked;
    const kind = releaseKind({ data: checked.data, rollbackTo: checked.rollbackTo });
    await this.#planner.admit(context, checked, options, kind);
    if (plan.Unchanged) {
      if (plan.Preview)
        await submitChange(this.#parts, context, (view) =>
          renewChange(view, checked, this.#planner.nowMs()),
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

  /** Stores the path classes, the origin, the update settings and the names of a deploy that changes no spec. */
  async #remember(
    context: RequestContext,
    name: string,
    memory: Pick<Staged, 'pathClasses' | 'pathStates' | 'origin' | 'updates' | 'names'>,
  ): Promise<void> {
    const { pathClasses, pathStates, origin, updates, names } = memory;
    const known = this.#parts.proposer.view.row(Table.stacks, name)?.memory;
    const hasClasses = knowsPaths(known, { pathClasses, pathStates });
    const isKnown = hasClasses && nextOrigin(known?.origin, origin) === known?.origin;
    if (isKnown && !updates && !names) return;
    await submitChange(this.#parts, context, (view) => {
      const stack = view.row(Table.stacks, name);
      if (stack === undefined) throw stalePlan(name);
      const reason = isKnown
        ? 'release staging'
        : reasonAs(hasClasses ? 'stackOrigin' : 'stackPaths', name);
      const ops = [putMemory(stack, { pathClasses, pathStates, origin, updates, names })];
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
      const row = now.row(Table.stacks, name);
      const why = row && whyRollbackIsRefused(now, row, this.#planner.nowMs());
      if (why) throw new ShoalError('conflict', `${releaseTitle(name, active)} ${why}`);
    };
    checkStoppable(view);
    const Plan = stopPlan(view, name, active, this.#planner.nowMs());
    if (request.PlanOnly === true) return { Plan };
    if (request.Basis && request.Basis !== active.id) throw stalePlan(name);
    if (active.state !== ReleaseState.releaseRunning) return { Plan, Release: active.number };
    const fault = faultWith('', `${actorName(caller.context.actor)} stopped it`);
    await submitAnyway(this.#parts, caller.context, (now) => {
      const stack = now.row(Table.stacks, name);
      const release = activeRelease(stack);
      if (stack === undefined || release?.id !== active.id) throw stalePlan(name);
      checkStoppable(now);
      const stopped = release.failure
        ? release
        : afterFailure(now, release, fault, this.#planner.nowMs());
      const refused = release.isScheduled ? partsOf(now, release) : [];
      return {
        ...withTried(now, stack, refused, stateChangeDraft(stack, stopped)),
        result: undefined,
      };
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
