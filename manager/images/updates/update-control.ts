import type { RequestContext } from '../../../common/ports/api-call.ts';
import { invalid, refused, ShoalError } from '../../../common/pure/errors.ts';
import { formatRfc3339, parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { newSeenImage, Table } from '../../../proto/gen/objects.ts';
import type { ReleaseStart } from '../../../proto/http/stacks.ts';
import type { ServiceImage, UpdateRequest } from '../../../proto/http/updates.ts';
import type { ReleaseAuthor, ReleaseCaller } from '../../../proto/ports/stack-api.ts';
import type { UpdateApi } from '../../../proto/ports/update-api.ts';
import { onStack, rulingOn } from '../../operations/ruling.ts';
import { submitAnyway } from '../../proposer/submit.ts';
import { currentRelease } from '../../stacks/rules/stack.ts';
import {
  failedLookup,
  foundLookup,
  hasImage,
  isTried,
  lookupsDraft,
  nextCheck,
  triedText,
  type Lookup,
} from './rules/checks.ts';
import { tagGroups, updatedServices, type TagGroup, type TagMember } from './rules/tags.ts';
import { serviceImage } from './rules/views.ts';
import { stackDetails } from '../../stacks/release/rules/views.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { foreignNameMask } from '../../access/scope/masks.ts';
import type { LookedUpProject } from '../../access/stack-tokens/project.ts';
import { requireStack } from '../../access/scope/refusal.ts';
import { withErrors } from '../../stacks/plan/checked-plan.ts';
import { expectCheckpoint } from '../../stacks/checkpoints/expect-checkpoint.ts';
import { planCheckpoint } from '../../stacks/checkpoints/plan-checkpoint.ts';
import { PlanLookups } from '../../stacks/plan/lookups.ts';
import type { Planned } from '../../stacks/plan/plan.ts';
import { Planner, type StackParts } from '../../stacks/plan/planner.ts';
import { startRelease } from '../../stacks/release/staging.ts';
import { RunningBuilds } from './compare-images.ts';
import { findNewerTags } from './list-tags.ts';
import {
  goalOfUpdate,
  projectOfUpdate,
  stagedUpdate,
  stoppedErrors,
  whyUnattended,
  withScheduledLimits,
  type Move,
} from './plan-update.ts';
import { planQuestion } from '../../../proto/http/plan-questions.ts';
import { freshView } from '../../controlapi/fresh-view.ts';
import { nodesOf } from '../../controlapi/control-parts.ts';
import { jobPartsOf } from '../../backups/repository/node-jobs.ts';
import { withVersionQuestions } from '../../stacks/plan/versions.ts';

/** `nodeId` is this manager's node, which lists tags. */

/** Implements the API for image updates, and starts the releases of `UpdateScheduler`. */
export class UpdateControl implements UpdateApi {
  readonly #parts: StackParts;
  readonly #planner: Planner;
  readonly #builds = new RunningBuilds();

  constructor(parts: StackParts) {
    this.#parts = parts;
    this.#planner = new Planner(parts);
  }

  async list(context: RequestContext, stack: string): Promise<readonly ServiceImage[]> {
    return await this.#images(context, await this.#groups(context, stack));
  }

  async check(caller: ReleaseCaller, stack: string): Promise<readonly ServiceImage[]> {
    const groups = await this.#groups(caller.context, stack);
    const nodes = nodesOf(this.#parts, caller.context);
    const { nodeId = '' } = this.#parts;
    const [lookups, newer] = await Promise.all([
      this.#lookUp(groups, (image, auth) => caller.lookUpImage(image, auth, true)),
      Promise.all(groups.map((group) => findNewerTags(nodes, nodeId, group))),
    ]);
    const found = lookups.map((one, at) => ({ ...one, newer: newer[at] }));
    return await this.#images(caller.context, await this.#record(caller.context, stack, found));
  }

  async update(caller: ReleaseCaller, name: string, request: UpdateRequest): Promise<ReleaseStart> {
    const { context } = caller;
    const { view } = this.#parts.proposer;
    const groups = chosenGroups(
      view,
      name,
      await this.#groups(context, name),
      request.Services ?? [],
    );
    const staging = await this.#planner.staging(context, name);
    const stack = updatableStack(view, name);
    const lookups = new PlanLookups(staging, name, request.Lookups);
    const found = await this.#lookUp(groups, (image, auth) =>
      lookups.ask(caller, image, auth, true),
    );
    if (!request.Lookups) await this.#record(context, name, found);
    const moves = found.filter(({ group: { check, members }, digest }) => {
      const image = check?.images.find((one) => one.digest === digest) ?? newSeenImage({ digest });
      return digest !== '' && !members.every((one) => hasImage(one, image));
    });
    const errors = found
      .filter(({ error }) => error)
      .map(({ group, error }) => ({ Service: group.members[0]?.name, Message: error }));
    const project = projectOfUpdate(stack, request.Checkpoint);
    const bare = await this.#plan(caller, stack, moves, project);
    const nodes = nodesOf(this.#parts, context);
    const plan = withErrors(
      {
        ...bare.plan,
        Lookups: lookups.sealed,
        Unchanged: moves.length + bare.plan.Errors.length === 0,
      },
      errors,
    );
    const jobs = jobPartsOf(this.#parts);
    const { plan: asked } = await withVersionQuestions({ ...nodes, jobs }, { ...bare, plan }, {});
    const repeats = moves
      .filter(({ group, digest }) => isTried(view, group, digest))
      .map(({ group }) =>
        planQuestion(
          `repeat/${group.members.at(-1)?.name}`,
          `${group.tag}: ${triedText}. Name services to update only those.`,
        ),
      );
    const Questions = [...asked.Questions, ...repeats];
    const nothing = { Services: [], Questions: [], Warnings: [] };
    const planned = plan.Unchanged
      ? { ...bare, plan: { ...plan, ...nothing } }
      : planCheckpoint(view, { ...bare, plan: { ...asked, Questions } }, project);
    if (request.PlanOnly) {
      const expected = await expectCheckpoint(nodes, this.#parts.streams, planned);
      return { Plan: this.#planner.shown(expected, request.TimeoutSeconds) };
    }
    if (plan.Unchanged && !this.#planner.busyText(name)) return { Plan: planned.plan };
    await this.#planner.admit(context, planned, request);
    const Release = plan.Unchanged
      ? undefined
      : await startRelease(staging, context, stagedUpdate(planned, stack, request));
    return { Plan: planned.plan, Release };
  }

  /** Starts a schedule's release, or says why it may not. @throws ShoalError `conflict` if the stack has changed */
  async apply(
    caller: ReleaseAuthor,
    stack: StackRow,
    moves: readonly Move[],
    confirm: (view: StoreView) => void,
  ): Promise<string | undefined> {
    const { context } = caller;
    const { proposer, streams } = this.#parts;
    const project = projectOfUpdate(stack, stack.memory.updates?.checkpoint ? undefined : 'auto');
    const bare = await this.#plan(caller, stack, moves, project);
    const planned = await expectCheckpoint(
      nodesOf(this.#parts, context),
      streams,
      withScheduledLimits(planCheckpoint(proposer.view, bare, project), stack),
    );
    confirm(proposer.view);
    const obstacle = whyUnattended(proposer.view, planned);
    if (obstacle !== undefined) return obstacle;
    const staging = await this.#planner.staging(context, stack.id);
    await startRelease(staging, context, { ...stagedUpdate(planned, stack, {}, true), confirm });
    return undefined;
  }

  async #plan(
    caller: ReleaseAuthor,
    stack: StackRow,
    moves: readonly Move[],
    project: LookedUpProject,
  ): Promise<Planned> {
    const staging = await this.#planner.staging(caller.context, stack.id);
    const options = { stack: stack.id, runsJobs: true, project };
    const planned = await this.#planner.plan(staging, caller, options, (context) =>
      goalOfUpdate(context, moves),
    );
    return {
      ...planned,
      plan: withErrors(planned.plan, stoppedErrors(staging.proposer.view, planned)),
    };
  }

  async #groups(context: RequestContext, stack: string): Promise<readonly TagGroup[]> {
    requireStack(context.scope, stack);
    const view = await freshView(this.#parts, context);
    if (stackDetails(view, stack) === undefined)
      throw new ShoalError('notFound', `stack ${stack} not found`);
    return tagGroups(view, stack);
  }

  #lookUp(
    groups: readonly TagGroup[],
    ask: ReleaseCaller['lookUpImage'],
  ): Promise<readonly (Move & Lookup)[]> {
    const lookUp = async (group: TagGroup): Promise<Move & Lookup> => {
      const answer = await ask(group.tag, group.spec.task?.container?.registryAuth ?? '');
      if (answer.kind !== 'found') return { group, ...failedLookup(answer.message) };
      const architectures = answer.platforms.map(({ architecture }) => architecture);
      return {
        group,
        ...foundLookup(this.#parts.proposer.view, group, answer.digest, architectures),
      };
    };
    return Promise.all(groups.map(lookUp));
  }

  /** Returns the groups with their new checks, and stores those if the stack has a row. */
  async #record(
    context: RequestContext,
    stack: string,
    found: readonly (Move & Lookup)[],
  ): Promise<readonly TagGroup[]> {
    const { view } = this.#parts.proposer;
    const nowMs = Math.floor(this.#planner.nowMs());
    if (found.length > 0 && view.row(Table.stacks, stack))
      await submitAnyway(this.#parts, context, (now) => ({
        ...lookupsDraft(now, stack, found, nowMs),
        result: undefined,
      }));
    return found.map((one) => ({ ...one.group, check: nextCheck(view, one.group, one, nowMs) }));
  }

  #images(context: RequestContext, groups: readonly TagGroup[]): Promise<readonly ServiceImage[]> {
    const nodes = nodesOf(this.#parts, context);
    const mask = context.scope && foreignNameMask({ view: nodes.view, scope: context.scope });
    const describe = async (group: TagGroup, member: TagMember): Promise<ServiceImage> => {
      const builtMs = parseRfc3339((await this.#builds.of(nodes, member))?.created ?? '') ?? 0;
      // A reproducible build has a fixed date, such as 1970 or 1980.
      const BuiltAt = builtMs > 1e12 ? formatRfc3339(builtMs) : undefined;
      const { Reason, ...image } = serviceImage(nodes.view, group, member);
      return { ...image, BuiltAt, Reason: Reason && (mask?.(Reason) ?? Reason) };
    };
    return Promise.all(
      groups.flatMap((group) => group.members.map((member) => describe(group, member))),
    );
  }
}

/** @throws ShoalError */
function updatableStack(view: StoreView, name: string): StackRow {
  const stack = view.row(Table.stacks, name);
  if (stack === undefined || currentRelease(stack) === undefined)
    throw refused(
      `stack ${name} does not run a release that has succeeded: use "shoal deploy --pull"`,
    );
  if (rulingOn(view, onStack('update', name)).awaited.some(({ kind }) => kind === 'command'))
    throw new ShoalError(
      'conflict',
      `a compose command is still changing the stack ${name}: wait for it`,
    );
  return stack;
}

/** @throws ShoalError if a name is of no service that follows a tag */
function chosenGroups(
  view: StoreView,
  stack: string,
  groups: readonly TagGroup[],
  names: readonly string[],
): readonly TagGroup[] {
  const chosen = names.map((name) => {
    const isMeant = (one: TagMember): boolean =>
      one.name === name || one.row.current.spec.name === name;
    const group = groups.find(({ members }) => members.some(isMeant));
    const all = updatedServices(view, stack);
    if (group) return group;
    throw all.some(isMeant)
      ? invalid(
          `the image of ${name} is built, pushed, local or given by its digest: change it with "shoal deploy"`,
        )
      : new ShoalError(
          'notFound',
          `the stack ${stack} has no service ${JSON.stringify(name)}; it has ${all.map((one) => one.name).join(', ')}`,
        );
  });
  return names.length === 0 ? groups : [...new Set(chosen)];
}
