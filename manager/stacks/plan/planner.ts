import type { RequestContext } from '../../../common/ports/api-call.ts';
import { labelWord, VerbLabel } from '../../../common/pure/labels/labels.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { StackPlan } from '../../../proto/http/stacks.ts';
import type {
  Project,
  ReleaseAuthor,
  ReleaseCaller,
  ProjectService,
} from '../../../proto/ports/stack-api.ts';
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type * as http from '../../../proto/http/stacks.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import type { RouteCertificates } from '../../https/route-certificates.ts';
import { submitChange } from '../../proposer/submit.ts';
import { isJobSpec } from '../../store/job.ts';
import type { StoreView } from '../../store/view.ts';
import { activeRelease, checkStackName } from '../rules/stack.ts';
import type { OutageSources } from '../release/rules/outage.ts';
import type { PendingView } from '../../store/pending-view.ts';
import { yieldChange, yieldingRelease } from '../../images/updates/give-way.ts';
import { planSettings } from '../../images/updates/plan-settings.ts';
import { askNodes } from '../../volumes/api/survey.ts';
import { PlanDraft } from './draft.ts';
import { unreportedLosses } from '../../volumes/api/empty-start.ts';
import { clusterLookup } from './local-images.ts';
import { goalOfOneOff } from '../one-offs/plan-one-off.ts';
import { chooseImages } from './images.ts';
import { checkAcceptedPaths, newPathsOf } from './paths.ts';
import { goalOfProject, planGoal, type Goal, type PlanContext, type Planned } from './plan.ts';
import { stalePlan, type StagingParts } from '../release/staging.ts';
import { planPreferredHomes, preferredPaths } from './homes.ts';
import { withOwnPreferences, type LookedUpProject } from '../../access/stack-tokens/project.ts';
import { requireStack } from '../../access/scope/refusal.ts';
import { checkedPlan, refusedProject, withErrors } from './checked-plan.ts';
import { planWithPreview } from '../previews/plan-preview.ts';
import { oversizedVolumes } from '../../standby/api/standby-fit.ts';
import { convertedSizes } from './standbys.ts';
import { planCheckpoint, withRerunWarning } from '../checkpoints/plan-checkpoint.ts';
import { planCopy, withoutExternal } from './copy.ts';
import { findCopySources } from './copy-sources.ts';
import type { StreamOpener } from '../../../common/ports/streams.ts';
import { onStack, rulingOn } from '../../operations/ruling.ts';
import type { OperationKind } from '../../operations/table.ts';
import { freshView } from '../../controlapi/fresh-view.ts';
import { busyText, requestObstacle, withTurnWarnings } from '../busy.ts';
import { withVersionQuestions } from './versions.ts';
import { planNames } from './names.ts';
import { PlanLookups } from './lookups.ts';
import { nodesOf, nowMsOf, type ControlParts } from '../../controlapi/control-parts.ts';
import { jobPartsOf } from '../../backups/repository/node-jobs.ts';

const keyBytes = 32;

export interface StackParts extends ControlParts {
  readonly calendar: Calendar;
  readonly certificates?: RouteCertificates | undefined;
  readonly streams?: StreamOpener;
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

/** Makes the plan of a deploy, a rollback or an update: it asks the registries and the nodes, and applies the caller's rights. */
export class Planner {
  readonly #parts: StackParts;

  constructor(parts: StackParts) {
    this.#parts = parts;
  }

  nowMs(): number {
    return nowMsOf(this.#parts);
  }

  /** Checks that the stack can have releases, and gathers what a request needs to store one. */
  async staging(context: RequestContext, stack: string): Promise<StagingParts> {
    const { ca, newServiceId: newId } = this.#parts;
    checkStackName(stack);
    requireStack(context.scope, stack);
    const view = await freshView(this.#parts, context);
    const key = view.row(Table.stacks, stack)?.memory.nameKey ?? ca.entropy.bytes(keyBytes);
    const sha256 = (bytes: Uint8Array): Uint8Array => ca.signer.sha256(bytes);
    return { ...this.#parts, newId, key, sha256, nowMs: () => this.nowMs() };
  }

  async planProject(
    staging: StagingParts,
    caller: ReleaseCaller,
    { stack, accepted }: Pick<PlanOptions, 'stack' | 'accepted'>,
    given: Project,
  ): Promise<Planned> {
    const { view } = staging.proposer;
    const { role, scope } = caller.context;
    const nodes = nodesOf(this.#parts, caller.context);
    const refused = await refusedProject(nodes, caller, stack, given);
    if (refused !== undefined) return refused;
    const own = scope ? withOwnPreferences({ view, scope, stack }, given) : given;
    const project = withoutExternal(view, stack, own);
    const sources = await findCopySources(this.#parts, caller.context, stack, project);
    const lookups = new PlanLookups(staging, stack, project.lookups);
    const images = await chooseImages(view, clusterLookup(nodes, lookups, caller), {
      stack,
      scope,
      isAdmin: role === 'admin',
      project: withPulls(view, project),
    });
    const goalOf = (context: PlanContext): Goal => {
      planCopy(context.draft, project, sources);
      planPreferredHomes(context.draft, project);
      const goal = goalOfProject(context, project, images);
      return project.oneOff ? goalOfOneOff(context, goal, project.oneOff) : goal;
    };
    const planned = await this.plan(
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
    const asked = await withVersionQuestions(
      { ...nodes, jobs: jobPartsOf(this.#parts) },
      planned,
      project,
    );
    const whole = project.oneOff ? asked : planCheckpoint(view, asked, project);
    const names = planNames(view, stack, project);
    const sealed = { ...whole, names, plan: { ...whole.plan, Lookups: lookups.sealed } };
    return planSettings({ ...this.#parts, view, actor: caller.context.actor }, sealed, project);
  }

  /** Plans a second time if the nodes must be asked about host paths, or have lost data. Only a caller who may mount them learns the answers. */
  async plan(
    staging: StagingParts,
    caller: ReleaseAuthor,
    options: PlanOptions,
    goalOf: (context: PlanContext) => Goal,
  ): Promise<Planned> {
    const { view } = staging.proposer;
    const first = await this.#planOnce(staging, caller, options, goalOf);
    const names = [...new Set(first.services.flatMap((service) => newPathsOf(view, service)))];
    if (first.plan.Denied === true) return first;
    const { signal } = caller.context;
    const specs = first.services.map(({ spec }) => spec);
    const losses = await unreportedLosses(this.#parts, view, specs, signal);
    if (names.length === 0)
      return losses.size === 0
        ? first
        : await this.#planOnce(staging, caller, { ...options, losses }, goalOf);
    const query = { names, measure: false, digest: true };
    const answers = await askNodes(this.#parts, view.nodes(), query, signal);
    const survey = { answers, accepted: options.accepted ?? [] };
    return await this.#planOnce(staging, caller, { ...options, survey, losses }, goalOf);
  }

  async #planOnce(
    staging: StagingParts,
    caller: ReleaseAuthor,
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
        nowMs: this.nowMs(),
      };
      planned = planGoal(context, goalOf(context));
    } finally {
      scratch.close();
    }
    if (project?.oneOff === undefined) {
      const deploy = { ...planned, lifetimeMs: project?.lifetimeMs };
      planned = { ...deploy, plan: planWithPreview(proposer.view, deploy, this.nowMs()) };
      if (project) planned = withRerunWarning(proposer.view, planned);
    }
    const nodes = nodesOf(this.#parts, caller.context);
    const oversized = await oversizedVolumes(nodes, convertedSizes(planned.plan));
    const plan = withErrors(
      planned.plan,
      oversized.map((Message) => ({ Message })),
    );
    return await checkedPlan(nodes, caller, { ...planned, plan }, project);
  }

  busyText(stack: string, kind: OperationKind = 'deploy'): string | undefined {
    const { view } = this.#parts.proposer;
    const obstacle = requestObstacle(rulingOn(view, onStack(kind, stack)));
    return obstacle && busyText(view, obstacle, this.nowMs());
  }

  /** A plan also says that the stack is busy, which a release reports as a conflict. */
  shown(planned: Planned, timeoutSeconds = 0, kind: OperationKind = 'deploy'): http.StackPlan {
    const { view } = this.#parts.proposer;
    const plan = withTurnWarnings(
      view,
      { ...planned, plan: withTimeoutWarnings(planned, timeoutSeconds) },
      kind,
    );
    const isOneOff = planned.services.some(({ spec }) => spec.oneOff);
    const Message = this.busyText(plan.Stack, isOneOff ? 'one-off' : kind);
    if (Message === undefined || (!isOneOff && yieldingRelease(view, plan.Stack))) return plan;
    const active = activeRelease(view.row(Table.stacks, plan.Stack));
    return {
      ...withErrors(plan, [{ Message }]),
      AwaitedRelease: active?.isScheduled ? active.number : undefined,
    };
  }

  /** Checks that a person's release can start, and ends a schedule's that is in its way. @throws ShoalError */
  async admit(
    context: RequestContext,
    planned: Planned,
    options: http.ReleaseOptions,
    kind: OperationKind = 'deploy',
  ): Promise<void> {
    const { Stack } = planned.plan;
    const yielding = yieldingRelease(this.#parts.proposer.view, Stack);
    const busy = yielding ? undefined : this.busyText(Stack, kind);
    if (busy !== undefined) throw new ShoalError('conflict', busy);
    checkAccepted(planned, options);
    checkAcceptedPaths(planned.plan, options.HostPaths);
    if (yielding)
      await submitChange(this.#parts, context, (view) => yieldChange(view, Stack, this.nowMs()));
  }
}

/** @throws ShoalError unless the plan is the one that the client saw, has no error and no open question */
export function checkAccepted(
  { plan }: Planned,
  { Basis, Answers = [] }: http.ReleaseOptions,
): void {
  const isDenied = plan.Denied === true;
  if (Basis && Basis !== plan.Basis && !isDenied) throw stalePlan(plan.Stack);
  const errors = plan.Errors.map(({ Service, Message }) =>
    Service ? `${Service}: ${Message}` : Message,
  );
  if (errors.length > 0)
    throw new ShoalError(isDenied ? 'permissionDenied' : 'invalidArgument', errors.join('\n'));
  const open = plan.Questions.filter(({ ID }) => !Answers.includes(ID)).map(
    ({ ID, Text }) => `${Text} [--accept ${shellQuote(ID)}]`,
  );
  if (open.length > 0) throw invalid(`the release needs an answer: ${open.join(' ')}`);
}

/**
 * Looks up again the tags that `shoal compose pull` has marked. A job cannot carry the mark, because
 * a new spec runs it, so it follows a marked service with the same image.
 */
function withPulls(view: StoreView, project: Project): Project {
  const imageOf = ({ spec }: ProjectService): string | undefined => spec.task?.container?.image;
  const marked = project.services.filter(({ spec }) => {
    const labels = serviceNamed(view, spec.name)?.current.spec.labels;
    return labels !== undefined && labelWord(labels, VerbLabel.pull) === 'true';
  });
  const images = new Set(marked.map(imageOf));
  const services = project.services.map((one) =>
    marked.includes(one) || (isJobSpec(one.spec) && images.has(imageOf(one)))
      ? { ...one, pull: true }
      : one,
  );
  return { ...project, services };
}

/** Warns of each service whose old task may take longer to stop than an explicit timeout allows. */
function withTimeoutWarnings({ plan, services }: Planned, seconds: number): StackPlan {
  const warnings = services.flatMap(({ name, before, downtime }) => {
    const grace = (before?.current.spec.task?.container?.stopGracePeriodNs ?? 0) / 1e9;
    if (seconds <= 0 || grace < seconds || downtime === 'none') return [];
    const Message = `its old task may take ${grace} s to stop (stop_grace_period), but the release fails after ${seconds} s. Without a timeout, the release waits for the stop`;
    return { Service: name, Message };
  });
  return { ...plan, Warnings: [...plan.Warnings, ...warnings] };
}
